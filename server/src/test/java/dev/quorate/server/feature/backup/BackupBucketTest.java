/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.state.BackupChoice;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.state.TimelineSelection;
import dev.quorate.server.feature.backup.store.BackupBucket;
import dev.quorate.server.feature.backup.store.BackupFolder;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupBucketTest extends BackupStoreContract {
    private final MemoryBucket bucket = new MemoryBucket(1);

    @Override
    BackupStore store(long memberId) {
        return withKeys(1);
    }

    private BackupStore withKeys(Integer... keys) {
        return new BackupBucket(
                bucket, keys.length == 0 ? null : new MemoryBucket.Keys(List.of(keys)), new SecureRandom()::nextLong);
    }

    @Override
    void disconnect() {
        bucket.missing = true;
    }

    @Test
    void readsWithAnOlderKeyButNotWithoutIt() throws IOException {
        String plain = put(withKeys(), "plain");
        String secret = put(withKeys(1), "secret");
        assertThat(withKeys(2, 1).get(plain)).hasContent("plain");
        assertThat(withKeys(2, 1).get(secret)).hasContent("secret");
        assertThatThrownBy(() -> withKeys(2).get(secret)).hasMessage("no key fits");
        assertThatThrownBy(() -> withKeys().get(secret)).hasMessageContaining("--backup-key-file");
    }

    /** No segment continues such a snapshot, so a restore that began there would end at its revision. */
    @Test
    void replaysARevisionFromAScheduledBackupAndNotFromALaterSnapshotOfRecover() throws IOException {
        addBackup(10, true);
        addBackup(15, false);
        addBackup(20, true);
        store(1).put(
                        List.of(SegmentName.before(new TimelineId(7), 20) + "-11-1-20-20.log")
                                .iterator(),
                        out -> {});
        RestorePoint point = new BackupTimelines(store(1)).atRevision(null, 17);
        assertThat(point.start().revision()).isEqualTo(10);
        assertThat(point.entriesMax()).isEqualTo(10);
    }

    @Test
    void seedsReadTheirOwnBucketAlsoIfOnlyItsEndpointDiffers() throws IOException {
        addBackup(10, true);
        BackupStore former = new BackupBucket(new MemoryBucket(10), null, new SecureRandom()::nextLong);
        assertThat(former.locate("")).isEqualTo(store(1).locate(""));
        assertThat(new InitialSnapshots(
                                null, former, store(1), Timelines.search(new TextSnapshots(), ArchiveModel.OWNER))
                        .find())
                .extracting(KnownSnapshot::revision)
                .containsExactly(10L);
    }

    @Test
    void downloadsAnObjectOnceForTwoReads(@TempDir Path work) throws IOException {
        String name = put(store(1), "content");
        BackupStore spooled = store(1).keepingDownloads(work.resolve("spool"));
        assertThat(spooled.get(name)).hasContent("content");
        disconnect();
        assertThat(spooled.get(name)).hasContent("content");
        assertThat(work.resolve("spool")).isEmptyDirectory();
    }

    @Test
    void reportsATruncatedObjectAsDamaged() throws IOException {
        String name = put(store(1), "content");
        byte[] bytes = Objects.requireNonNull(bucket.objects.get(name));
        bucket.objects.put(name, Arrays.copyOf(bytes, bytes.length - 9));
        assertThatThrownBy(() -> store(1).get(name).readAllBytes()).isInstanceOf(BackupStore.DamagedException.class);
    }

    @Test
    void seedsNameAMissingBackupWithAndWithoutItsLog(@TempDir Path folder) throws IOException {
        String name = "backup-2026-05-01T06-00-00Z.db";
        BackupContent content = new BackupContent(10, new Position(1, 10), false, Set.of(), Set.of(), Bytes.EMPTY);
        BackupOrigin origin = new BackupOrigin(Timelines.of(7), ArchiveModel.OWNER, 10, true);
        for (BackupStore store : List.of(store(1), new BackupFolder(folder, new TextSnapshots()))) {
            new BackupCatalog(store).addRecord(name, content, origin);
            if (store.requiresRecords()) {
                assertNamesTheMissing(store, name);
            }
            new BackupCatalog(store).addTimelineRecord(content, origin);
            assertNamesTheMissing(store, name);
        }
    }

    private static void assertNamesTheMissing(BackupStore store, String name) {
        List<KnownSnapshot> files = new InitialSnapshots(
                        null, store, null, Timelines.search(new TextSnapshots(), ArchiveModel.OWNER))
                .find();
        BackupChoice choice = BackupChoice.among(files, ArchiveModel.OWNER, TimelineSelection.parse("here"));
        assertThat(choice.obstacle())
                .startsWith("the full backup " + store.locate(name) + " is missing")
                .contains("put it back");
        assertThat(choice.choices()).isEqualTo("To start empty, use --initial-snapshot='here#timelines=-7'");
        assertThat(BackupChoice.among(files, ArchiveModel.OWNER, TimelineSelection.parse("here#timelines=-7"))
                        .obstacle())
                .isEmpty();
    }

    private void addBackup(long index, boolean scheduled) throws IOException {
        new BackupCatalog(store(1))
                .addRecord(
                        put(store(1), ""),
                        new BackupContent(index, new Position(1, index), false, Set.of(), Set.of(), Bytes.EMPTY),
                        new BackupOrigin(Timelines.of(7), ArchiveModel.OWNER, index, scheduled));
    }
}
