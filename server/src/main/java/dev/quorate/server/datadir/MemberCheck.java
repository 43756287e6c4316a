/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalDamagedException;
import dev.quorate.raft.log.WalSurvey;
import dev.quorate.schema.Buckets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Reads the directory of a member that does not run, or a copy of it, and changes nothing. */
@API(status = API.Status.INTERNAL)
public final class MemberCheck {
    private MemberCheck() {}

    /** Reads the whole WAL, and keeps only its last entry. Throws if the WAL is damaged. */
    public static Optional<WalContent> readLog(Path member) {
        return Wal.read(RecoveredLog.wal(member), Long.MAX_VALUE, 0);
    }

    /** Returns a warning if a file that serves as a snapshot is a member's store, and may lack writes of its WAL. */
    public static Optional<String> laterWrites(Path snapshot, SnapshotFormat format) {
        Path source = snapshot.toAbsolutePath().normalize();
        Path wal = source.resolve("../../wal").normalize();
        if (!source.endsWith("member/snap/db")) {
            return Optional.empty();
        } else if (!Files.isDirectory(wal)) {
            return Optional.of(snapshot + " may lack the last writes of its member, whose WAL is not in " + wal
                    + ". To keep them, use \"quoratectl snapshot save FILE --data-dir DIR --wal-dir WAL\"");
        }
        try (SnapshotFile file = format.openUnverified(source)) {
            long applied = ReceivedSnapshots.index(file);
            long last =
                    new WalSurvey(wal).findLast(applied, entry -> !entry.data().isEmpty());
            if (last == 0) {
                return Optional.empty();
            }
            return Optional.of(snapshot + " ends at entry " + applied + ", but " + wal + " has entries up to " + last
                    + ", which may be acknowledged writes. To keep them, use the file from \"quoratectl snapshot save"
                    + " FILE --data-dir " + source.resolve("../../..").normalize() + "\" instead");
        } catch (SnapshotException | WalDamagedException | UncheckedIOException e) {
            return Optional.of("cannot check whether " + wal + " has later writes: " + FailureText.of(e));
        }
    }

    /**
     * Verifies the checksums of the WAL and of all rows, and that WAL and store fit together. Throws if anything that a
     * startup needs is damaged or missing.
     *
     * @param engines finds an engine by its name
     */
    public static void verify(
            Path member, Function<String, StorageEngineProvider> engines, @Nullable SnapshotFormat format)
            throws IOException {
        WalContent log = readLog(member).orElseThrow(() -> new StorageException(member + " has no log", null));
        List<String> names = ConvertedStore.engines(member);
        if (names.size() != 1) {
            throw new StorageException(member + (names.isEmpty() ? " has no store" : " has the stores " + names), null);
        }
        Path folder = ConvertedStore.folder(member, names.get(0));
        try (StorageEngine store =
                engines.apply(StoreFolders.engineOf(names.get(0))).openReadOnly(folder, Buckets.ALL)) {
            for (Bucket bucket : Buckets.ALL) {
                try (Cursor rows = store.scan(bucket, Bytes.EMPTY, null, false)) {
                    while (rows.next()) {
                        rows.value();
                    }
                }
            }
            long applied = StoreReplacement.storedIndex(store);
            log.requireEntry(applied);
            if (applied < log.snapshot().index()) { // the next startup installs this snapshot
                ReceivedSnapshots.in(member.resolve("snap"), format)
                        .verify(log.snapshot().index(), store);
            }
        }
    }
}
