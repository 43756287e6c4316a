/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.durability;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.dist.harness.ClusterProcess;
import dev.quorate.dist.harness.NamespaceNetwork;
import dev.quorate.dist.harness.Network;
import dev.quorate.dist.harness.Rpc;
import dev.quorate.dist.harness.TestPrograms;
import dev.quorate.wire.etcdserverpb.HashKVRequest;
import dev.quorate.wire.etcdserverpb.HashKVResponse;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.PutResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects one {@link Fault} after another into a cluster while clients write through all members. After each fault, the
 * data of a random member must agree with every response that clients received ({@link RecoveryCheck}), and all members
 * must hold the same data.
 *
 * <p>Connections are cut only if the machine permits network namespaces; otherwise members are only killed and
 * suspended. For longer runs use {@code dev/crash --members 3 --rounds 100}.
 */
class FaultIT {
    private static final int CLIENTS = 9;

    /** Causes snapshots to lagging members, and several log segments. */
    private static final List<String> FLAGS =
            List.of("--snapshot-count=300", "--snapshot-catchup-entries=50", "--compaction-batch-limit=50");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    private final History history = new History();
    private final Set<Long> leases = new HashSet<>();
    private final AtomicLong knownRevision = new AtomicLong(1);
    private final List<ManagedChannel> channels = new ArrayList<>();
    /** Requests since the last check, and earlier ones whose outcome is still unknown. */
    private List<RecordedRequest> recorded = new ArrayList<>();

    @Test
    void keepsAcknowledgedWrites() throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        long seed = Long.getLong("quorate.crash.seed", new Random().nextInt(1 << 30));
        int rounds = Integer.getInteger("quorate.crash.rounds", 9);
        int members = Integer.getInteger("quorate.crash.members", 3);
        Random random = new Random(seed);
        Network network = Network.cuttableIfPermitted(members);
        List<Fault> faults = new ArrayList<>();
        long checkedResponses = 0;
        String round = "start";
        try (ClusterProcess cluster = new ClusterProcess(work, network, FLAGS)) {
            cluster.bootstrap(Collections.nCopies(members, TestPrograms.quorate()));
            cluster.members().forEach(member -> channels.add(Rpc.channel(member.endpoint())));
            for (int i = 0; i < rounds; i++) {
                if (faults.isEmpty()) {
                    faults.addAll(faultsFor(network));
                    Collections.shuffle(faults, random);
                }
                Fault fault = faults.remove(faults.size() - 1);
                round = i + " " + fault;
                load(cluster, "r" + i, fault, random);
                writeThroughEachMember("r" + i);
                ManagedChannel one = channels.get(random.nextInt(members));
                checkedResponses +=
                        new RecoveryCheck(one, history, leases, random).check(recorded, knownRevision.get());
                assertSameHash();
                recorded = new ArrayList<>(
                        recorded.stream().filter(each -> !each.hasResponse()).toList());
            }
        } catch (AssertionError | RuntimeException | IOException e) {
            String call = "dev/crash --members " + members + " --seed " + seed;
            throw new AssertionError(call + ", round " + round + ", files in " + work + ": " + oneLine(e), e);
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
        }
        assertThat(checkedResponses).as("number of checked responses").isGreaterThan(rounds * 20L);
        System.out.printf(
                "%d members, seed %d: %d rounds, %d responses checked, revision %d, compacted %d, network faults: %s%n",
                members,
                seed,
                rounds,
                checkedResponses,
                history.revision(),
                history.compactRevision(),
                canCut(network));
    }

    /** Returns the failure on one line, because the summary of a test run shows only the first line. */
    private static String oneLine(Throwable failure) {
        String text = failure.toString().replaceAll("\\s+", " ");
        return text.substring(0, Math.min(text.length(), 1000));
    }

    private static boolean canCut(Network network) {
        return network instanceof NamespaceNetwork;
    }

    private static List<Fault> faultsFor(Network network) {
        String only = System.getProperty("quorate.crash.fault", "");
        return List.of(Fault.values()).stream()
                .filter(fault -> canCut(network) || !fault.cutsConnections())
                .filter(fault -> only.isEmpty() || only.equals(fault.name()))
                .toList();
    }

    /** Runs clients against the cluster and injects the fault while they are active. */
    private void load(ClusterProcess cluster, String name, Fault fault, Random random)
            throws IOException, InterruptedException {
        AtomicBoolean open = new AtomicBoolean(true);
        List<Long> remainingLeases = leases.stream().sorted().toList();
        List<Client> clients = new ArrayList<>();
        List<Thread> threads = new ArrayList<>();
        ConcurrentLinkedQueue<Throwable> failures = new ConcurrentLinkedQueue<>();
        for (int i = 0; i < CLIENTS; i++) {
            List<Long> ownLeases = List.copyOf(remainingLeases.subList(
                    i * remainingLeases.size() / CLIENTS, (i + 1) * remainingLeases.size() / CLIENTS));
            ClusterConnection connection = new ClusterConnection(channels, i, open::get);
            Random own = new Random(random.nextLong());
            Client client = new Client(connection, name + "c" + i, own, knownRevision, history, ownLeases, false);
            Thread thread = new Thread(client::run, name + "c" + i);
            thread.setUncaughtExceptionHandler((which, failure) -> failures.add(failure));
            clients.add(client);
            threads.add(thread);
        }
        threads.forEach(Thread::start);
        try {
            awaitMore(100);
            fault.inject(cluster, random);
            if (fault.cutsConnections()) {
                Fault.heal(cluster);
            }
            awaitMore(100);
        } finally {
            open.set(false);
            for (Thread thread : threads) {
                thread.join();
            }
        }
        assertThat(failures).as("failures of clients").isEmpty();
        clients.forEach(client -> recorded.addAll(client.recorded()));
    }

    private void awaitMore(int revisions) throws InterruptedException {
        long target = knownRevision.get() + revisions;
        Conditions.await(revisions + " more revisions", () -> knownRevision.get() >= target);
    }

    /** Writes through each member, so that all proposals forwarded earlier are applied first. */
    private void writeThroughEachMember(String name) throws InterruptedException {
        for (int member = 0; member < channels.size(); member++) {
            int through = member;
            AtomicInteger attempt = new AtomicInteger();
            Conditions.retry(
                    "a write through member " + member,
                    () -> tryWrite(through, name + "s" + through + "i" + attempt.getAndIncrement()),
                    written -> written);
        }
    }

    private boolean tryWrite(int member, String value) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("settled"))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
        long revisionMin = knownRevision.get();
        try {
            PutResponse response = (PutResponse) Rpc.call(channels.get(member), put, 10_000);
            knownRevision.accumulateAndGet(response.getHeader().getRevision(), Math::max);
            recorded.add(new RecordedRequest(put, response, revisionMin));
            return true;
        } catch (StatusRuntimeException e) {
            channels.get(member).resetConnectBackoff();
            recorded.add(new RecordedRequest(put, null, revisionMin));
            return false;
        }
    }

    private void assertSameHash() throws InterruptedException {
        HashKVRequest request =
                HashKVRequest.newBuilder().setRevision(history.revision()).build();
        for (ManagedChannel channel : channels) {
            int hash = hash(channel, request);
            assertThat(hash)
                    .as("key-value hash of member %d", channels.indexOf(channel))
                    .isEqualTo(history.hash(history.revision()));
        }
    }

    /** Retries the request, because a lagging member rejects a revision that it has not applied yet. */
    private static int hash(ManagedChannel channel, HashKVRequest request) throws InterruptedException {
        return Conditions.retry("a hash", () -> tryHash(channel, request), OptionalInt::isPresent)
                .orElseThrow();
    }

    private static OptionalInt tryHash(ManagedChannel channel, HashKVRequest request) {
        try {
            return OptionalInt.of(((HashKVResponse) Rpc.call(channel, request)).getHash());
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.OUT_OF_RANGE) {
                throw e;
            }
            return OptionalInt.empty();
        }
    }
}
