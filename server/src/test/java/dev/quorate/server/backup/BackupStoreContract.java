/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.server.backup.BackupStore.Item;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What each {@link BackupStore} does. The backups have the format {@link TextSnapshots}. */
abstract class BackupStoreContract {
    static final String FIRST = BackupName.of(0);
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
        String record = BackupName.recordOf(put(store(1), ROWS + "good"));
        store(1).put(List.of(record).iterator(), out -> out.write(7));

        assertThat(store(2).list()).extracting(Item::name).containsExactlyInAnyOrder(FIRST, record);
        try (InputStream in = store(2).get(FIRST);
                SnapshotFile file = store(2).open(FIRST, true)) {
            assertThat(in).hasContent(ROWS + "good");
            assertThat(BackupContent.currentIds(file)).containsExactly(1L);
        }
        store(2).delete(FIRST);
        store(2).delete(FIRST);
        assertThat(store(1).list()).extracting(Item::name).containsExactly(record);
        assertThatThrownBy(() -> store(1).get(FIRST)).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void neverOverwritesAnObjectThatAppearsDuringAPut() throws IOException {
        String second = store(1).put(BackupName.from(0), out -> {
            out.write(TextSnapshots.bytes(ROWS + "second good"));
            assertThat(store(2).list()).isEmpty();
            put(store(2), ROWS + "first good");
        });
        assertThat(second).isEqualTo(BackupName.of(1000));
        assertThat(store(1).get(FIRST)).hasContent(ROWS + "first good");
    }

    @Test
    void leavesNothingOfAFailedOrDamagedPut() throws IOException {
        assertThatThrownBy(() -> store(1).put(BackupName.from(0), out -> {
                    out.write(1);
                    throw new IOException("cancelled");
                }))
                .hasMessage("cancelled");
        assertThatThrownBy(() -> put(store(1), ROWS + "evil")).hasMessageContaining("damaged");
        assertThat(store(1).list()).isEmpty();
    }

    @Test
    void failsToListAnUnavailableLocation() throws IOException {
        put(store(1), ROWS + "good");
        disconnect();
        assertThatThrownBy(store(1)::list).isInstanceOf(IOException.class);
    }
}
