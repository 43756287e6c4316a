/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.server.config.BackupConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Three clusters share a directory with files of users. Their clocks jump, their members change, and they lose their
 * data or raise the alarm {@code CORRUPT}. Each must write a backup per interval, delete only its own ones, keep its
 * best one, and keep no more than it has a reason for.
 */
@Timeout(120)
class BackupRetentionModelTest {
    private static final Duration INTERVAL = Duration.ofHours(6);
    private static final long START = Instant.parse("2026-05-01T06:00:00Z").toEpochMilli();
    private static final long YEAR = Duration.ofDays(365).toMillis();

    @TempDir
    Path folder;

    /** The files that must exist, by name. */
    private final Map<String, Written> files = new HashMap<>();

    private long elapsedMillis;

    /** A file; {@code cluster} is 0 for one of a user. */
    private record Written(long cluster, long revision, boolean corrupt, String text) {}

    static LongStream seeds() {
        return TestSeed.range(4);
    }

    @Test
    void deletesOnlyOwnBackupsAndKeepsTheBestOneWithOneSeed() throws IOException {
        run(TestSeed.VALUE, 8);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("slow")
    void deletesOnlyOwnBackupsAndKeepsTheBestOne(long seed) throws IOException {
        run(seed, 30);
    }

    private void run(long seed, int rounds) throws IOException {
        Random random = new Random(seed);
        List<Cluster> clusters = List.of(new Cluster(1, 1), new Cluster(2, 2), new Cluster(3, 3));
        for (int round = 0; round < rounds; round++) {
            elapsedMillis += INTERVAL.toMillis() + 10_000;
            addFileOfUser(random);
            for (Cluster cluster : clusters) { // those with a right clock want the same name
                cluster.change(random);
                backUp(cluster, "seed " + seed + ", round " + round + ", cluster " + cluster.id);
            }
        }
    }

    private void addFileOfUser(Random random) throws IOException {
        String time = BackupName.of(
                START + elapsedMillis + List.of(-YEAR, -1000L, 0L, YEAR).get(random.nextInt(4)));
        String name =
                List.of(time, time + ".gz", "copy-" + time, "download.64.part").get(random.nextInt(4));
        if (random.nextInt(3) == 0 && !files.containsKey(name)) {
            String text = random.nextBoolean() ? "notes" : "members zz\nmembers 7a7a \n";
            Files.writeString(folder.resolve(name), text);
            files.put(name, new Written(0, 0, false, text));
        }
    }

    private void backUp(Cluster cluster, String step) throws IOException {
        long now = cluster.wallMillis();
        boolean due = files.entrySet().stream()
                .filter(file -> file.getValue().cluster == cluster.id)
                .map(file -> BackupName.millisOf(file.getKey()) - now)
                .noneMatch(ahead -> ahead > -INTERVAL.toMillis() && ahead <= 60_000);
        Written fresh = new Written(cluster.id, cluster.revision, cluster.corrupt, cluster.text());
        try (BackupSchedule schedule = new BackupSchedule(
                new BackupConfig(Optional.of(folder), INTERVAL, cluster.retention),
                cluster,
                cluster,
                new TextSnapshots(),
                new BackupSchedule.Platform(cluster, Metrics.NONE, Runnable::run, 0))) {
            schedule.tick();
        }
        Map<String, String> found = read();
        List<String> added =
                found.keySet().stream().filter(name -> !files.containsKey(name)).toList();
        assertThat(added).as(step).hasSize(due ? 1 : 0);
        added.forEach(name -> files.put(name, fresh));

        long best = best(cluster, false);
        long bestSound = best(cluster, true);
        int ownBefore = own(cluster).size();
        Map.copyOf(files).forEach((name, file) -> {
            if (found.containsKey(name)) {
                assertThat(found.get(name)).as(step + ": " + name).isEqualTo(file.text);
            } else {
                assertThat(file.cluster)
                        .as(step + ": writer of the deleted " + name)
                        .isEqualTo(cluster.id);
                files.remove(name);
            }
        });
        assertThat(best(cluster, false)).as(step + ": highest revision").isEqualTo(best);
        assertThat(best(cluster, true)).as(step + ": highest sound revision").isEqualTo(bestSound);
        assertThat(own(cluster)).as(step).hasSizeGreaterThanOrEqualTo(Math.min(ownBefore, cluster.retention));
        if (due) {
            assertThat(own(cluster).stream()
                            .filter(name -> BackupName.millisOf(name) <= now + 60_000)
                            .map(files::get)
                            .filter(file -> file.revision <= fresh.revision && (file.corrupt || !fresh.corrupt)))
                    .as(step + ": backups without a reason to keep them")
                    .hasSizeLessThanOrEqualTo(cluster.retention);
        }
    }

    private Map<String, String> read() throws IOException {
        Map<String, String> found = new HashMap<>();
        try (Stream<Path> list = Files.list(folder)) {
            for (Path file : list.filter(each -> Files.isRegularFile(each, LinkOption.NOFOLLOW_LINKS))
                    .toList()) {
                found.put(String.valueOf(file.getFileName()), Files.readString(file));
            }
        }
        return found;
    }

    private List<String> own(Cluster cluster) {
        return files.entrySet().stream()
                .filter(file -> file.getValue().cluster == cluster.id)
                .map(Map.Entry::getKey)
                .toList();
    }

    private long best(Cluster cluster, boolean sound) {
        return own(cluster).stream()
                .map(files::get)
                .filter(file -> !sound || !file.corrupt)
                .mapToLong(Written::revision)
                .max()
                .orElse(0);
    }

    /** A cluster as its leader sees it. */
    private final class Cluster implements BackedUpCluster, Clock, PeerCalls {
        private final long id;
        private final int retention;
        private final List<Long> removed = new ArrayList<>();
        private long follower;
        private long revision = 1;
        private boolean compacted;
        private boolean corrupt;
        private long clockErrorMillis;

        Cluster(long id, int retention) {
            this.id = id;
            this.retention = retention;
            this.follower = memberId() + 1;
        }

        void change(Random random) {
            revision += random.nextInt(50);
            compacted = random.nextInt(4) == 0;
            switch (random.nextInt(16)) {
                case 0 -> revision = 1; // starts empty
                case 1 -> corrupt = true;
                case 2, 3 -> corrupt = false;
                case 4 -> clockErrorMillis = (random.nextInt(100) - 50) * YEAR;
                case 5 -> clockErrorMillis = (random.nextInt(9) - 4) * INTERVAL.toMillis();
                case 6, 7, 8 -> clockErrorMillis = 0;
                case 9 -> removed.add(follower++);
                default -> {}
            }
        }

        String text() {
            return TextSnapshots.rows(List.of(memberId(), follower), removed, revision, compacted, corrupt) + "good";
        }

        @Override
        public long memberId() {
            return 100 * id;
        }

        @Override
        public long clusterId() {
            return id;
        }

        @Override
        public boolean hasSkipped(long revision) {
            return false;
        }

        @Override
        public boolean isLeader() {
            return true;
        }

        @Override
        public List<Long> otherMembers() {
            return List.of(follower);
        }

        @Override
        public SnapshotStream snapshot() {
            Iterator<SnapshotResponse> chunks =
                    List.of(new SnapshotResponse(0, Bytes.utf8(text()), "")).iterator();
            return new SnapshotStream() {
                @Override
                public @Nullable SnapshotResponse next() {
                    return chunks.hasNext() ? chunks.next() : null;
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public long monotonicNanos() {
            return elapsedMillis * 1_000_000;
        }

        @Override
        public long wallMillis() {
            return START + elapsedMillis + clockErrorMillis;
        }

        /** The follower has a backup from a time when its clock was wrong. */
        @Override
        public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
            return CompletableFuture.completedFuture(new BackupSchedule.Status(START + 200 * YEAR, false).encode());
        }

        @Override
        public void handle(String name, Handler handler) {}
    }
}
