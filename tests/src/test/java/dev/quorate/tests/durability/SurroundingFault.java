/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Disk;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.wire.etcdserverpb.DefragmentRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import dev.quorate.wire.mvccpb.KeyValue;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Faults of the surroundings of one member, the victim. It goes on, or it ends with a message that names the cause and
 * the remedy. The fault then applies that remedy, so all members run again when {@link #inject} returns.
 */
enum SurroundingFault {
    /** Kills or suspends members, which may still have the limits of an earlier fault. */
    KILL_OR_PAUSE {
        @Override
        void inject(Surroundings all, int victim, Random random) throws IOException, InterruptedException {
            Member member = all.member(victim);
            Duration time = Duration.ofMillis(random.nextInt(3000));
            switch (random.nextInt(3)) {
                case 0 -> {
                    member.process().kill();
                    Conditions.pause(time);
                    member.restart();
                }
                case 1 -> {
                    all.cluster()
                            .members()
                            .forEach(one -> one.process().handle().destroyForcibly());
                    all.cluster().members().forEach(Member::close);
                    all.cluster().restartAll();
                }
                default -> {
                    member.process().signal("STOP");
                    Conditions.pause(time);
                    member.process().signal("CONT");
                }
            }
        }
    },
    /** The victim returns with an empty directory while its peers run. */
    WIPED {
        @Override
        void inject(Surroundings all, int victim, Random random) throws IOException, InterruptedException {
            all.member(victim).process().kill();
            all.wipe(victim);
            all.member(victim).spawn();
            assertThat(all.runsUntil(victim, Surroundings.READY))
                    .as("admission of a member that has lost its directory")
                    .isFalse();
            all.assertRefused(victim, BOOTSTRAPPED);
            all.replace(victim);
        }
    },
    /** The victim loses one of the two copies of a write with its directory, and starts before its peers. */
    WIPED_BEFORE_PEERS {
        @Override
        void inject(Surroundings all, int victim, Random random) throws IOException, InterruptedException {
            ByteString value = stopAllWithTwoCopies(all, victim);
            all.wipe(victim);
            // A member that was added has the state "existing", with which it does not wait for its peers.
            startWithoutOtherCopy(all, victim, value, all.isFounder(victim) ? BOOTSTRAPPED : NO_PEER);
        }
    },
    /** The victim runs inside an application, without client ports, and then loses its directory. */
    NO_CLIENT_PORTS {
        @Override
        void inject(Surroundings all, int victim, Random random) throws IOException, InterruptedException {
            all.restart(victim, command -> command.process(EmbeddingProgram::replaceServer));
            all.workload().write(lagging(victim), "settled", 0); // it has applied the publication of the victim
            (random.nextBoolean() ? WIPED : WIPED_BEFORE_PEERS).inject(all, victim, random);
        }
    },
    /** The log of the victim loses its end, with one of the two copies of a write. */
    CUT_LOG {
        @Override
        void inject(Surroundings all, int victim, Random random) throws IOException, InterruptedException {
            ByteString value = stopAllWithTwoCopies(all, victim);
            Path file = lastLogFile(all, victim);
            String content = Files.readString(file, StandardCharsets.ISO_8859_1);
            int write = Math.max(1, content.lastIndexOf(value.toStringUtf8())); // or the file has just begun
            try (FileChannel log = FileChannel.open(file, StandardOpenOption.WRITE)) {
                log.truncate(Math.max(1, write - random.nextInt(20_000)));
            }
            startWithoutOtherCopy(all, victim, value, "cut short.*Replace this member");
        }
    },
    /** The disk of the victim becomes full. Its log is pre-written, so only a write to the store need fail. */
    FULL_DISK {
        @Override
        void inject(Surroundings all, int victim, Random random) throws IOException, InterruptedException {
            Member member = all.member(victim);
            Disk disk = all.disk(victim);
            // A member without room for a snapshot stays up, and catches up when there is room again.
            // It refuses the snapshot because of its announced size, or fails while it writes the file.
            String waitsForRoom = "failed to save incoming database snapshot.*"
                    + "(does not fit on the disk.*enlarge the volume|" + disk.failure() + ")";
            disk.fill(member);
            all.workload().write(lagging(victim), "large", 100_000);
            if (random.nextBoolean()) {
                all.tryCall(victim, DefragmentRequest.getDefaultInstance());
            }
            all.workload().awaitMore(SNAPSHOT_REVISIONS);
            Conditions.await(
                    "a write through " + member.name() + ", or its end",
                    () -> !member.isRunning()
                            || all.hasLogged(victim, waitsForRoom)
                            || all.workload().tryWrite(victim, "large", 0).isPresent());
            if (!member.isRunning()) {
                all.assertRefused(victim, disk.failure());
            }
            member.process().kill();
            if (random.nextBoolean()) { // as a supervisor does
                member.spawn();
                if (!all.runsUntil(victim, Surroundings.READY + "|" + waitsForRoom)) {
                    all.assertRefused(victim, disk.failure());
                }
                member.process().kill();
            }
            disk.free();
            member.restart();
        }
    },
    /** The victim runs with the smallest heap until its log has a file that is larger, and is killed. */
    SMALLEST_HEAP {
        @Override
        void inject(Surroundings all, int victim, Random random) throws IOException, InterruptedException {
            Consumer<ServerCommand> heap = command -> command.javaOptions("-Xmx" + MemoryBudget.BYTES_MIN);
            all.restart(victim, heap);
            do {
                all.workload().write(victim, "large", 100_000);
            } while (lastLogFile(all, victim).endsWith("0000000000000000-0000000000000000.wal"));
            all.workload().write(victim, "large", 0);
            all.restart(victim, heap);
        }
    },
    /** The victim has few file descriptors, and a client leaks more connections than that. */
    FEW_DESCRIPTORS {
        @Override
        void inject(Surroundings all, int victim, Random random) throws IOException, InterruptedException {
            List<String> limit = List.of("prlimit", "--nofile=" + DESCRIPTORS);
            all.restart(
                    victim,
                    command -> command.process(builder -> builder.command().addAll(0, limit)));
            URI url = URI.create("http://" + all.member(victim).endpoint());
            List<Socket> leaked = new ArrayList<>();
            try {
                for (int i = 0; i < DESCRIPTORS + 50; i++) {
                    Socket socket = new Socket();
                    leaked.add(socket);
                    socket.connect(new InetSocketAddress(url.getHost(), url.getPort()), 60_000);
                    socket.getOutputStream()
                            .write("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.UTF_8));
                }
                all.workload().awaitMore(SNAPSHOT_REVISIONS);
                all.workload().write(victim, "settled", 0);
            } finally {
                for (Socket socket : leaked) {
                    socket.close();
                }
            }
        }
    };

    private static final String BOOTSTRAPPED = "has already been bootstrapped.*remove the member.*existing";
    private static final String NO_PEER = "cannot fetch cluster info from peer urls.*start";
    private static final String TWO_COPIES = "two copies";
    private static final int DESCRIPTORS = 256;

    /** Each member takes a snapshot within this number of revisions, for which it creates files. */
    private static final int SNAPSHOT_REVISIONS = 55;

    abstract void inject(Surroundings all, int victim, Random random) throws IOException, InterruptedException;

    /** Returns whether the fault is harder on a member that can derive its id without asking a peer. */
    boolean prefersFounder() {
        return this == WIPED_BEFORE_PEERS || this == NO_CLIENT_PORTS;
    }

    private static int lagging(int victim) {
        return (victim + 1) % Surroundings.ENGINES.size();
    }

    private static int keeper(int victim) {
        return (victim + 2) % Surroundings.ENGINES.size();
    }

    /** Kills all members, and returns a confirmed value that only the victim and the keeper have. */
    private static ByteString stopAllWithTwoCopies(Surroundings all, int victim) {
        all.workload().write(lagging(victim), "settled", 0); // it then knows that the victim has started
        all.member(lagging(victim)).process().kill();
        ByteString value = all.workload().write(keeper(victim), TWO_COPIES, 0);
        all.member(victim).process().kill();
        all.member(keeper(victim)).process().kill();
        return value;
    }

    /** Starts the victim and then the lagging member. They are a majority, so they must not serve without the value. */
    private static void startWithoutOtherCopy(Surroundings all, int victim, ByteString value, String refusal)
            throws IOException, InterruptedException {
        all.member(victim).spawn();
        boolean waits = all.runsUntil(victim, Surroundings.LAUNCHED);
        all.member(lagging(victim)).spawn();
        if (waits && all.runsUntil(victim, Surroundings.READY)) {
            RangeRequest get = RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(TWO_COPIES))
                    .build();
            assertThat(((RangeResponse) all.call(lagging(victim), get)).getKvsList())
                    .as("confirmed write, after the member without its copy was admitted")
                    .extracting(KeyValue::getValue)
                    .containsExactly(value);
            throw new AssertionError("a member that has lost a confirmed write was admitted");
        }
        all.assertRefused(victim, refusal);
        all.member(keeper(victim)).restart();
        all.member(lagging(victim)).process().awaitReady();
        all.replace(victim);
    }

    private static Path lastLogFile(Surroundings all, int number) throws IOException {
        try (Stream<Path> files = Files.list(all.disk(number).files().resolve("member/wal"))) {
            return files.filter(file -> file.toString().endsWith(".wal"))
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
        }
    }
}
