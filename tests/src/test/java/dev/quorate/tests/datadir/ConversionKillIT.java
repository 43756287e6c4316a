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
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills {@code quoratectl storage convert} at random moments. The member must then start with either the old or the new
 * store, without a difference. For longer runs use {@code dev/test/crash --convert --rounds 50 --megabytes 2000}.
 */
class ConversionKillIT {
    private static final List<String> ENGINES = List.of("bbolt", "rocksdb");
    private static final int VALUE_BYTES = 10_000;
    private static final int PENDING_MAX = 200;
    private static final long QUOTA_BYTES = 1L << 40;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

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

    private Process convert(String engine) throws IOException {
        return new ProcessBuilder(
                        TestPrograms.quorate()
                                .resolveSibling("../bin/quoratectl")
                                .toString(),
                        "storage",
                        "convert",
                        "--data-dir=" + work.resolve("data"),
                        "--to=" + engine)
                .redirectErrorStream(true)
                .redirectOutput(work.resolve("log").toFile())
                .start();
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
            Conditions.await("the first write", () -> Files.exists(writing) || !process.isAlive());
            try (WatchService changes = writing.getFileSystem().newWatchService()) {
                work.resolve("data/member").register(changes, StandardWatchEventKinds.ENTRY_DELETE);
                while (Files.exists(writing) && process.isAlive()) {
                    changes.poll(100, TimeUnit.MILLISECONDS); // returns at the rename
                }
            }
            process.waitFor(random.nextInt(20), TimeUnit.MILLISECONDS);
        } else {
            process.waitFor(random.nextLong(millisMax), TimeUnit.MILLISECONDS);
        }
        process.destroyForcibly().waitFor();
    }

    @Test
    void keepsTheOldOrTheNewStore() throws IOException, InterruptedException {
        long seed = TestSeed.VALUE;
        int rounds = Integer.getInteger("quorate.crash.rounds", 6);
        int megabytes = Integer.getInteger("quorate.crash.megabytes", 4);
        Random random = new Random(seed);
        fill(megabytes, random);
        HashKvResponse expected = hash(ENGINES.get(0));
        Map<String, Integer> outcomes = new HashMap<>();
        long millisMax = 0;
        int round = 0;
        try {
            for (; round < rounds + ENGINES.size(); round++) {
                String old = engine();
                String other = ENGINES.get(1 - ENGINES.indexOf(old));
                Process process = convert(other);
                if (round < ENGINES.size()) { // undisturbed, to measure the time
                    long start = System.nanoTime();
                    assertThat(process.waitFor())
                            .as(Files.readString(work.resolve("log")))
                            .isZero();
                    millisMax = Math.max(millisMax, (System.nanoTime() - start) / 1_000_000);
                    assertThat(engine()).isEqualTo(other);
                } else {
                    kill(process, other, round % 2 == 0, millisMax, random);
                    outcomes.merge(engine().equals(old) ? "old" : "new", 1, Integer::sum);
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
                "conversion, seed %d: %d MB, %d ms, stores after a kill %s%n", seed, megabytes, millisMax, outcomes);
    }
}
