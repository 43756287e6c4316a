/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StoreFolders;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Extent;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchService;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Kills {@code quoratectl storage convert}, and a server that converts at its startup, at random moments. The member
 * must then start with either the old or the new store, without a difference. For longer runs use {@code dev/test/crash
 * --convert --rounds 50 --megabytes 2000}.
 */
class ConversionKillIT {
    private static final List<String> ENGINES = Members.ENGINES;
    private static final int UNDISTURBED_ROUNDS = 2; // they measure the time
    private static final int VALUE_BYTES = 10_000;
    private static final int PENDING_MAX = 200;
    private static final long QUOTA_BYTES = 1L << 40;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    enum Converter {
        COMMAND,
        SERVER
    }

    private EmbeddedMember start(String engine) {
        return EmbeddedMember.on(work.resolve("data"))
                .storage(engine)
                .quotaBytes(QUOTA_BYTES)
                .start();
    }

    /** Writes two revisions of most keys. */
    private void fill(int megabytes, Random random) {
        int count = megabytes * 1_000_000 / VALUE_BYTES;
        Deque<CompletableFuture<PutResponse>> pending = new ArrayDeque<>();
        try (EmbeddedMember member = start(ENGINES.get(0))) {
            for (int i = 0; i < count; i++) {
                byte[] value = new byte[VALUE_BYTES];
                random.nextBytes(value);
                pending.add(member.kv().put(PutRequest.of(Bytes.utf8("key" + i % (count / 2 + 1)), Bytes.wrap(value))));
                if (pending.size() == PENDING_MAX) {
                    pending.remove().join();
                }
            }
            pending.forEach(CompletableFuture::join);
        }
    }

    private HashKvResponse hash(String engine) {
        try (EmbeddedMember member = start(engine)) {
            return member.maintenance().hashKv(0).join();
        }
    }

    private String engine() {
        return DataDir.storedEngine(work.resolve("data")).orElseThrow();
    }

    private Process convert(Converter converter, String engine) throws IOException {
        List<String> command = converter == Converter.SERVER
                ? ServerCommand.quorate(work)
                        .flags("--storage=" + engine, "--quota-backend-bytes=" + QUOTA_BYTES)
                        .words()
                : List.of(
                        TestPrograms.quorate()
                                .resolveSibling("../bin/quoratectl")
                                .toString(),
                        "storage",
                        "convert",
                        "--data-dir=" + work.resolve("data"),
                        "--to=" + engine);
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(work.resolve("log").toFile())
                .start();
    }

    /** Returns whether the process has ended, or serves clients. */
    private boolean isDone(Process process) {
        try {
            return !process.isAlive()
                    || Files.readString(work.resolve("log"), StandardCharsets.ISO_8859_1)
                            .contains("ready to serve client requests");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Kills the process at a random moment. Every second time this is when the new store replaces the old one, which
     * takes only a few milliseconds.
     */
    private void kill(Process process, String engine, boolean whileReplacing, long millisMax, Random random)
            throws IOException, InterruptedException {
        if (whileReplacing) {
            Path writing = work.resolve(
                    engine.equals("bbolt")
                            ? "data/member/snap/converting.tmp/db"
                            : "data/member/discard-" + StoreFolders.latest(engine));
            Conditions.await("the first write", () -> Files.exists(writing) || isDone(process));
            try (WatchService changes = writing.getFileSystem().newWatchService()) {
                work.resolve("data/member").register(changes, StandardWatchEventKinds.ENTRY_DELETE);
                while (Files.exists(writing) && !isDone(process)) {
                    changes.poll(100, TimeUnit.MILLISECONDS); // returns at the rename
                }
            }
            process.waitFor(random.nextInt(20), TimeUnit.MILLISECONDS);
        } else {
            process.waitFor(random.nextLong(millisMax), TimeUnit.MILLISECONDS);
        }
        process.destroyForcibly().waitFor();
    }

    /** Lets a conversion finish, and returns its duration in milliseconds. A server is then killed. */
    private long finish(Converter converter, Process process) throws IOException, InterruptedException {
        long start = System.nanoTime();
        while (!isDone(process)) {
            process.waitFor(20, TimeUnit.MILLISECONDS);
        }
        String log = Files.readString(work.resolve("log"), StandardCharsets.ISO_8859_1);
        assertThat(converter == Converter.SERVER ? process.isAlive() : process.waitFor() == 0)
                .as(log)
                .isTrue();
        process.destroyForcibly().waitFor();
        return (System.nanoTime() - start) / 1_000_000;
    }

    @ParameterizedTest
    @EnumSource
    void keepsTheOldOrTheNewStore(Converter converter) throws IOException, InterruptedException {
        long seed = TestSeed.VALUE;
        int rounds = Integer.getInteger("quorate.crash.rounds", Extent.choose(4, 18));
        int megabytes = Integer.getInteger("quorate.crash.megabytes", 4);
        Random random = new Random(seed);
        fill(megabytes, random);
        HashKvResponse expected = hash(ENGINES.get(0));
        Map<String, Integer> outcomes = new HashMap<>();
        long millisMax = 0;
        int round = 0;
        try {
            for (; round < rounds + UNDISTURBED_ROUNDS; round++) {
                String old = engine();
                String other = ENGINES.get((ENGINES.indexOf(old) + 1 + random.nextInt(2)) % ENGINES.size());
                Process process = convert(converter, other);
                try {
                    if (round < UNDISTURBED_ROUNDS) {
                        millisMax = Math.max(millisMax, finish(converter, process));
                        assertThat(engine()).isEqualTo(other);
                    } else {
                        kill(process, other, round % 2 == 0, millisMax, random);
                        assertThat(engine()).isIn(old, other);
                        outcomes.merge(engine().equals(old) ? "old" : "new", 1, Integer::sum);
                    }
                } finally {
                    process.destroyForcibly();
                }
                HashKvResponse found = hash(engine());
                assertThat(found.hash()).isEqualTo(expected.hash());
                assertThat(found.hashRevision()).isEqualTo(expected.hashRevision());
                assertThat(work.resolve("data/member")).isDirectoryNotContaining("glob:**/discard-*");
                assertThat(work.resolve("data/member/snap/converting.tmp")).doesNotExist();
            }
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(
                    "dev/test/crash --convert --megabytes " + megabytes + " --seed " + seed + ", round " + round
                            + ", files in " + work,
                    e);
        }
        System.out.printf(
                "conversion by %s, seed %d: %d MB, %d ms, stores after a kill %s%n",
                converter, seed, megabytes, millisMax, outcomes);
    }
}
