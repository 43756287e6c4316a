/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.memory.JvmMemory;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.StorageException;
import dev.quorate.log.shared.SharedMember;
import dev.quorate.log.shared.log.ImportedLog;
import dev.quorate.log.shared.log.LogOptions;
import dev.quorate.member.transfer.StoreStreams;
import dev.quorate.raft.spi.LogDatabase;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Match;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Pruned;
import dev.quorate.raft.spi.SharedLog.Server;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import dev.quorate.raft.spi.SharedLog.Tail;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.text.DatabaseFlags;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.DoubleConsumer;
import org.apiguardian.api.API;

/**
 * Restores a snapshot file into a database whose store was never written. The data is uploaded and verified as an
 * unpublished snapshot, so only the last statement changes the store.
 *
 * @param config the values of an instance's {@code database-*} flags
 * @param bump the store's revisions exceed the snapshot's by more than this
 * @param dryRun whether to check only the flags and the file, without contacting the database
 */
@API(status = API.Status.INTERNAL)
public record DatabaseRestore(MemberConfig config, boolean skipHashCheck, long bump, boolean dryRun) {
    private static final String AGAIN = "Nothing was restored; run the command again";
    private static final String WRITTEN =
            "the store in this schema has been written, by an instance or another restore, and is left unchanged. Restore into an unused --database-schema, before any instance starts on it";

    /**
     * What was restored.
     *
     * @param quotaBytes the least quota of the store, unless an instance sets one
     */
    public record Result(String database, int keys, long revision, long quotaBytes) {}

    /**
     * Restores the file.
     *
     * @param progress receives the finished share of the upload and its verification
     */
    public Result run(Path snapshot, DoubleConsumer progress) throws IOException {
        LogDatabase database = DatabaseFlags.addTo(Adapters.INSTALLED, config, null)
                .passed(LogDatabase.class)
                .orElseThrow();
        try (CheckedSnapshot source = CheckedSnapshot.open(snapshot, skipHashCheck)) {
            source.awaitHash();
            SnapshotFile file = source.file();
            if (!file.buckets().contains(Buckets.KEY.name())) {
                throw new SnapshotException("the file is not a snapshot of a v3 store", null);
            }
            CurrentRows rows = new CurrentRows(new SnapshotRows(file), bump, JvmMemory.heapBytes() / 4);
            if (!dryRun) {
                try (SharedLog log = database.connect()) {
                    restore(rows, log, LogOptions.DEFAULTS.partBytes(), progress);
                }
            }
            return new Result(database.toString(), rows.keys(), rows.revision, quotaOf(rows));
        } catch (MalformedProtoException e) {
            throw new SnapshotException("the snapshot has a corrupt key or lease", e);
        }
    }

    /** Returns twice the size, in whole MiB. */
    private static long quotaOf(CurrentRows rows) {
        return (((2 * rows.sizeBytes) >> 20) + 1) << 20;
    }

    /** The first link depends on the data, so a rerun recognizes a restore whose confirmation was lost. */
    static void restore(CurrentRows rows, SharedLog log, int partBytes, DoubleConsumer progress) throws IOException {
        ImportedLog start = new ImportedLog(Position.ORIGIN.next(rows.hash));
        await(log.open(), AGAIN);
        Tail tail = await(log.read(start.position()), AGAIN);
        StoredSnapshot snapshot;
        if (tail.match() == Match.PRESENT && tail.head() <= 1) {
            snapshot = new StoredSnapshot(0, start.position(), 1, Bytes.EMPTY);
        } else {
            requireUnwritten(log);
            snapshot = upload(rows, log, start, tail.server(), partBytes, progress);
        }
        String unknown = "The store is either empty or complete; run the command again before an instance starts";
        if (!await(log.restore(tail.server().identity(), snapshot), unknown)) {
            requireUnwritten(log);
            throw new StorageException(
                    "the database was restarted, or an instance or another restore has begun to write this store. "
                            + AGAIN + ", and if it fails again, choose an unused --database-schema",
                    null);
        }
    }

    private static void requireUnwritten(SharedLog log) {
        Tail tail = await(log.read(Position.ORIGIN), AGAIN);
        if (tail.match() != Match.PRESENT || tail.head() > 0) {
            throw new StorageException(WRITTEN, null);
        }
    }

    private static StoredSnapshot upload(
            CurrentRows rows, SharedLog log, ImportedLog start, Server server, int partBytes, DoubleConsumer progress)
            throws IOException {
        Pruned pruned;
        do { // the parts of interrupted restores
            pruned = await(log.prune(server.identity(), 0), AGAIN);
        } while (pruned == Pruned.SOME);
        long id = new SecureRandom().nextLong(1, Long.MAX_VALUE);
        long bytes = 0;
        int parts = 0;
        Position written = start.position();
        try (InputStream content = start.content(
                SharedMember.replicaOf(StoreStreams.open(rows::scan, rows.sizeBytes)),
                rows.revision,
                quotaOf(rows),
                server.clockMicros())) {
            for (byte[] part = content.readNBytes(partBytes); part.length > 0; part = content.readNBytes(partBytes)) {
                await(log.putPart(server.identity(), id, parts++, Bytes.wrap(part)), AGAIN);
                written = written.next(Bytes.wrap(part));
                bytes += part.length;
                progress.accept(0.5 * bytes / rows.sizeBytes);
            }
        }
        Position verified = start.position();
        for (int number = 0; number < parts; number++) {
            verified = verified.next(await(log.part(id, number), AGAIN));
            progress.accept(0.5 + 0.5 * (number + 1) / parts);
        }
        if (!verified.equals(written)) {
            requireUnwritten(log);
            throw new StorageException(
                    "the database has not returned the uploaded data, which another restore may have deleted. " + AGAIN,
                    null);
        }
        return start.snapshot(id, bytes, written);
    }

    private static <T> T await(CompletableFuture<T> call, String outcome) {
        try {
            return call.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof SharedLogException failure) {
                throw new StorageException(
                        "cannot use the database: " + failure.getMessage() + "; " + failure.remedy() + ". " + outcome,
                        null);
            }
            throw e;
        }
    }
}
