/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What each {@link BackupStore} does. The backups have the format {@link TextSnapshots}. */
abstract class BackupStoreContract {
    static final String ROWS = TextSnapshots.rows(List.of(1L), List.of(), 5, false, false);

    /** Returns a member's view of the location of this test, which does not exist at first. */
    abstract BackupStore store(long memberId);

    /** Makes the location unavailable. */
    abstract void disconnect() throws IOException;

    static String put(BackupStore store, String text) throws IOException {
        return store.put(BackupName.from(0), out -> out.write(TextSnapshots.bytes(text)));
    }

    @Test
    void listsReadsAndDeletesWhatWasPut() throws IOException {
        assertThat(store(1).list()).isEmpty();
        assertThat(store(1).findAny()).isEmpty();
        String name = put(store(1), ROWS + "good");
        String record = BackupName.recordOf(name);
        assertThat(store(2).getRecord(record)).isEmpty();
        store(1).putRecord(record, Bytes.utf8("of an earlier backup"));
        store(1).putRecord(record, Bytes.utf8("record"));
        assertThat(store(2).getRecord(record)).contains(TextSnapshots.bytes("record"));
        assertThat(BackupName.millisOf(name)).isZero();
        assertThat(store(2).list()).extracting(Item::name).containsExactlyInAnyOrder(name, record);
        assertThat(store(2).get(name)).hasContent(ROWS + "good");
        assertThat(store(2).findAny()).isPresent();
        store(2).delete(name);
        store(2).delete(name);
        assertThat(store(1).list()).extracting(Item::name).containsExactly(record);
        assertThatThrownBy(() -> store(1).get(name)).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void neverOverwritesAnObjectThatAppearsDuringAPut() throws IOException {
        List<String> first = new ArrayList<>();
        String second = store(1).put(BackupName.from(0), out -> {
            out.write(TextSnapshots.bytes(ROWS + "second good"));
            assertThat(store(2).list()).isEmpty();
            first.add(put(store(2), ROWS + "first good"));
        });
        assertThat(store(1).get(first.get(0))).hasContent(ROWS + "first good");
        assertThat(store(1).get(second)).hasContent(ROWS + "second good");
    }

    @Test
    void listsTheArchiveFromAnyEntryOnAndApartFromTheBackups() throws IOException {
        List<String> names = new ArrayList<>();
        String backup = store(1).put(BackupName.from(0), out -> {
            for (long last : List.of(9L, 10L, 11L)) { // one member writes both at the same time
                String name = SegmentName.before(new TimelineId(7), last) + "-1-1-1-1.log";
                names.add(store(1).put(List.of(name).iterator(), segment -> segment.write(7)));
            }
            store(1).put(
                            List.of(SegmentName.before(new TimelineId(8), 12) + "-1-1-1-1.log")
                                    .iterator(),
                            segment -> segment.write(8));
            out.write(TextSnapshots.bytes(ROWS + "good"));
        });
        assertThat(store(2).listArchive(
                                SegmentName.prefix(new TimelineId(7)), SegmentName.before(new TimelineId(7), 10)))
                .isEqualTo(names.subList(1, 3));
        assertThat(store(2).listArchive(SegmentName.FOLDER, ""))
                .hasSize(4)
                .allMatch(name -> SegmentName.parse(name) != null);
        assertThat(store(2).nextInArchive(names.get(0))).contains(names.get(1));
        assertThat(store(2).nextInArchive(SegmentName.prefix(new TimelineId(8)) + "~"))
                .isEmpty();
        assertThat(store(2).get(names.get(0))).hasBinaryContent(new byte[] {7});
        assertThat(store(2).list()).extracting(Item::name).containsExactly(backup);
        store(2).delete(backup);
        assertThat(store(2).findAny()).isPresent();
    }

    @Test
    void opensABackupWithoutARecordUnlessRecordsAreRequired() throws IOException {
        String name = put(store(1), ROWS + "good");
        store(2).checkKey(name);
        assertThat(store(2).openWithoutRecord(name, true).isPresent()).isNotEqualTo(store(2).requiresRecords());
    }

    @Test
    void failsToVerifyABackupThatItsRecordDoesNotDescribe() throws IOException {
        String name = put(store(1), ROWS + "good");
        assertThatThrownBy(() -> store(2).verify(name, Bytes.utf8("another checksum"), bytes -> {}))
                .isInstanceOf(BackupStore.DamagedException.class);
    }

    @Test
    void leavesNothingOfAFailedPut() throws IOException {
        assertThatThrownBy(() -> store(1).put(BackupName.from(0), out -> {
                    out.write(1);
                    throw new IOException("cancelled");
                }))
                .hasMessage("cancelled");
        assertThat(store(1).list()).isEmpty();
    }

    @Test
    void failsToListAnUnavailableLocation() throws IOException {
        put(store(1), ROWS + "good");
        disconnect();
        assertThatThrownBy(store(1)::list).isInstanceOf(IOException.class);
        assertThatThrownBy(store(1)::findAny).isInstanceOf(IOException.class);
    }
}
