/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.snapshot.ObjectStore;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.backup.BackupTimelines.Span;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.store.BackupBucket;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A real member whose uploads to a bucket hang or fail. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BucketMemberTest {
    private static final MemberConfig BUCKET =
            MemberConfig.DEFAULTS.with(Flags.BACKUP_URL, Optional.of("s3://bucket/prefix"));

    @TempDir
    Path folder;

    private final Semaphore hanging = new Semaphore(0);
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    private abstract static class Bucket extends MemoryBucket implements ObjectStore.Provider {
        Bucket() {
            super(10);
        }

        @Override
        public ObjectStore open(String url) {
            return this;
        }

        @Override
        public Encryption readKeys(Path file) {
            throw new IllegalArgumentException("no key");
        }
    }

    private static final class RefusingBucket extends Bucket {
        volatile boolean refusesSegments;
        volatile boolean storesOneRefused;
        volatile long refusedFrom; // the first entry of the last refused segment

        @Override
        public void put(String name, Content content) throws IOException {
            SegmentName segment = SegmentName.parse(name);
            if (refusesSegments && segment != null) {
                refusedFrom = segment.first();
                if (storesOneRefused) {
                    storesOneRefused = false;
                    super.put(name, content);
                }
                throw new IOException("the request has timed out");
            }
            super.put(name, content);
        }

        List<Span> spans() throws IOException {
            return new BackupTimelines(new BackupBucket(this, null, () -> 0)).spans();
        }
    }

    private final class HangingBucket extends Bucket {
        @Override
        public void put(String name, Content content) throws IOException {
            content.writeTo(new OutputStream() {
                private int bytes;

                @Override
                public void write(byte[] buffer, int offset, int length) {
                    for (int i = 0; i < length; i++) {
                        write(buffer[offset + i]);
                    }
                }

                @Override
                public void write(int ignored) {
                    if (++bytes == 11) { // after the header of gzip
                        hanging.release();
                        released.join();
                    }
                }
            });
        }
    }

    private MemberConfig with(MemberConfig backup) {
        return backup.with(Flags.STORAGE, "h2")
                .with(Flags.DATA_DIR, folder)
                .with(Flags.HEARTBEAT_INTERVAL, 10)
                .with(Flags.ELECTION_TIMEOUT, 100);
    }

    private MemberConfig restoring(String url) {
        return with(BUCKET).with(Flags.INITIAL_SNAPSHOT, Optional.of(url));
    }

    private RunningMember launch(MemberConfig config) {
        return launch(config, new HangingBucket());
    }

    private RunningMember launch(MemberConfig config, Bucket bucket) {
        Adapters adapters = Adapters.INSTALLED
                .with(ObjectStore.Provider.class, bucket)
                .with(SnapshotFormat.class, ArchiveModel.FORMAT);
        return RunningMember.launch(LaunchSettings.of(config), Metrics.NONE, adapters, new StartWaits());
    }

    @Test
    @Tag("slow")
    void servesWritesAndStopsWhileABackupAndASegmentHang() throws InterruptedException {
        try (RunningMember member = launch(with(BUCKET.with(Flags.BACKUP_LOG_INTERVAL, Duration.ofSeconds(1))))
                .awaitReady()) {
            for (int upload = 0; upload < 2; upload++) {
                hanging.acquire();
                write(member);
            }
            assertThat(member.failure()).isNotDone();
        } finally {
            released.complete(null);
        }
    }

    @Test
    @Tag("slow")
    void archivesTheEntriesThatSeveralBackupsHavePassed() throws IOException {
        RefusingBucket bucket = new RefusingBucket();
        Duration second = Duration.ofSeconds(1);
        MemberConfig often = BUCKET.with(Flags.BACKUP_LOG_INTERVAL, second)
                .with(Flags.BACKUP_INTERVAL, second)
                .with(Flags.BACKUP_RETENTION, 999);
        try (RunningMember member = launch(with(often), bucket).awaitReady()) {
            Conditions.await("a backup with segments", () -> {
                write(member);
                return bucket.spans().stream().anyMatch(span -> span.segments() > 0);
            });
            bucket.refusesSegments = true;
            for (int i = 0; i < 5; i++) { // more than one segment holds
                write(member, "v".repeat(1 << 20));
            }
            int spans = bucket.spans().size();
            Conditions.await("three backups without segments", () -> {
                write(member);
                return bucket.spans().size() >= spans + 3;
            });
            long first = bucket.refusedFrom;
            bucket.storesOneRefused = true; // so the location is ahead of what the leader knows
            Conditions.await("an upload that skips the stored entries", () -> {
                write(member);
                return bucket.refusedFrom > first;
            });

            bucket.refusesSegments = false;

            Conditions.await("an archive without gaps", () -> bucket.spans().size() == 1);
        }
    }

    private static void write(RunningMember member) {
        write(member, "value");
    }

    private static void write(RunningMember member, String value) {
        member.services()
                .kv()
                .put(PutRequest.of(Bytes.utf8("key"), Bytes.utf8(value)))
                .join();
    }

    private void assertRefused(MemberConfig config, String message) {
        assertThatThrownBy(() -> launch(config).close())
                .isInstanceOf(BootException.class)
                .hasMessageContaining(message);
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void refusesWrongSettingsBeforeItWritesAnything() {
        MemberConfig none = MemberConfig.DEFAULTS;
        Optional<Path> path = Optional.of(folder.resolve("other"));
        Duration second = Duration.ofSeconds(1);
        assertRefused(with(BUCKET.with(Flags.BACKUP_DIR, path)), "choose --backup-dir or --backup-url");
        assertRefused(
                with(none.with(Flags.BACKUP_DIR, Optional.of(Path.of("s3://bucket")))),
                "use --backup-url for a bucket");
        assertRefused(
                with(none.with(Flags.BACKUP_URL, Optional.of("s3://bucket/a.db?region=x"))),
                "--backup-url names a file");
        assertRefused(
                with(none.with(Flags.BACKUP_DIR, path).with(Flags.BACKUP_KEY_FILE, path)),
                "--backup-key-file needs --backup-url");
        assertRefused(with(BUCKET.with(Flags.BACKUP_RETENTION, 0)), "--backup-retention must be >0");
        assertRefused(with(BUCKET.with(Flags.BACKUP_LOG_INTERVAL, Duration.ofMillis(999))), "must be 0 or at least 1s");
        assertRefused(with(BUCKET.with(Flags.BACKUP_LOG_INTERVAL, second.negated())), "must be 0 or at least 1s");
        assertRefused(with(none.with(Flags.BACKUP_LOG_INTERVAL, second)), "needs --backup-url or --backup-dir");
        assertRefused(
                with(BUCKET.with(Flags.BACKUP_LOG_INTERVAL, second)).with(Flags.STORAGE, "memory"),
                "--backup-log-interval needs a WAL");
        assertRefused(restoring("s3://bucket/backup.db.gz.age"), "--initial-snapshot names a file");
        assertRefused(restoring("s3://bucket.db"), "--initial-snapshot needs --autopilot");
    }
}
