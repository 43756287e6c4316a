/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.member.transfer.OutgoingSnapshot;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.member.transfer.TransferProgress;
import dev.quorate.raft.simulation.Crash;
import dev.quorate.raft.simulation.SimulatedProcess;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.NoPeerCalls;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.ConfStateRecord;
import dev.quorate.schema.RevisionKeys;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Crashes the process at each step of a snapshot installation. After each crash, storage keeps any prefix of the
 * batches that were not flushed. It must then hold the old content, the new content, or no applied index. The restarted
 * process must end up with the new content.
 */
@Tag("slow")
class InstallCrashTest {
    private static final RowFiles FORMAT = new RowFiles();
    private static final int ROWS = 6;
    private static final int VALUE_BYTES = 300_000; // large enough for several batches
    private static final long OLD = 5;
    private static final long NEW = 9;
    private static final SnapshotMark MARK = new SnapshotMark(NEW, 2, ConfState.of(List.of(1L), List.of()));

    /** Process that only installs a snapshot. */
    private static final class Installer extends SimulatedProcess {
        Installer(int crashIn) {
            super(1);
            crashIn(crashIn);
        }

        @Override
        public void block() {
            if (crashesNow()) {
                die();
            }
        }

        @Override
        public void crash() {
            die();
        }

        @Override
        public boolean failsNow() {
            return false;
        }

        @Override
        public boolean refuses(long sender) {
            return false;
        }

        @Override
        public void touched() {}
    }

    private static WriteBatch state(long index, int first, String fill) {
        WriteBatch batch = new WriteBatch();
        for (int i = first; i < first + ROWS; i++) {
            batch.put(Buckets.KEY, RevisionKeys.of(2L + i, 0), Bytes.utf8(fill.repeat(VALUE_BYTES)));
        }
        return batch.put(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(index))
                .put(Buckets.META, Buckets.TERM, Buckets.longBytes(2))
                .put(
                        Buckets.META,
                        Buckets.CONF_STATE,
                        new ConfStateRecord(List.of(1L), List.of(), List.of(), List.of(), false).encode());
    }

    private static Map<String, Bytes> content(StorageReader rows) {
        Map<String, Bytes> content = new TreeMap<>();
        for (Bucket bucket : Buckets.ALL) {
            try (Cursor cursor = rows.scan(bucket, Bytes.EMPTY, null, false)) {
                while (cursor.next()) {
                    content.put(bucket.name() + " " + cursor.key(), cursor.value());
                }
            }
        }
        return content;
    }

    /** A member without keys receives tables. It may get keys before it installs them. */
    @ParameterizedTest
    @CsvSource({"false,true,true", "true,true,true", "true,false,true", "true,false,false"})
    void recoversFromACrashAtEachStep(
            boolean asRows, boolean keysAtTransfer, boolean keysAtInstall, @TempDir Path folder) throws IOException {
        MapStorageEngine sender = new MapStorageEngine(Buckets.ALL);
        sender.write(state(NEW, 3, "n"), NEW);
        Map<String, Bytes> wanted = content(sender);
        boolean crashed = true;
        for (int step = 1; crashed; step++) {
            int keeps = 0;
            do {
                SimulatedStorage storage = new SimulatedStorage();
                if (keysAtTransfer) {
                    storage.add(state(OLD, 0, "o"), OLD);
                    storage.flush(1);
                }
                send(sender, asRows, folder, new SimulatedEngine(new Installer(0), storage));
                storage.add(keysAtInstall ? state(OLD, 0, "o") : new WriteBatch(), OLD);
                storage.flush(1);
                Map<String, Bytes> old = content(storage.open());
                crashed = install(folder, new Installer(step), storage);
                int waiting = storage.waiting();
                int kept = keeps;
                storage.crash(bound -> kept);
                Map<String, Bytes> found = content(storage.open());
                if (found.containsKey("meta " + Buckets.CONSISTENT_INDEX)) {
                    assertThat(found.equals(old) || found.equals(wanted))
                            .as("killed at step %d, %d batches kept", step, kept)
                            .isTrue();
                }
                assertThat(install(folder, new Installer(0), storage)).isFalse();
                assertThat(content(storage.open()).equals(wanted))
                        .as("killed at step %d, %d batches kept", step, kept)
                        .isTrue();
                keeps = kept < waiting ? kept + 1 : 0;
            } while (keeps > 0);
        }
    }

    private static void send(MapStorageEngine sender, boolean asRows, Path folder, SimulatedEngine receiver)
            throws IOException {
        TransferProgress progress = new TransferProgress(() -> 0);
        try (OutgoingSnapshot rows = new OutgoingSnapshot(
                        sender.snapshot(), 0, FORMAT, new NoPeerCalls(), progress, () -> {}, cause -> {});
                InputStream content = asRows ? rows.openRows() : rows.open();
                TransferProgress.Step step = progress.begin("", "receiving")) {
            ReceivedSnapshots.in(folder, FORMAT)
                    .receive(new Snapshot(MARK, Bytes.EMPTY), content, receiver, () -> () -> {}, step);
        }
    }

    /** Returns whether the process crashed. */
    private static boolean install(Path folder, Installer process, SimulatedStorage storage) {
        try {
            ReceivedSnapshots.in(folder, FORMAT).recover(new SimulatedEngine(process, storage), MARK);
            return false;
        } catch (Crash e) {
            return true;
        }
    }
}
