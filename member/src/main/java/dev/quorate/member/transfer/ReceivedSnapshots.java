/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.JvmMemory;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.TableFiles;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import dev.quorate.mvcc.IndexBuilder;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Files of the snapshots that leaders have sent to this member. A file is removed once the member has applied its
 * index, by installing the snapshot or otherwise.
 *
 * <pre>
 * member/snap/tmp0000000000001f40-38.part        being received; discarded after a crash
 * member/snap/0000000000001f40.snap.db           complete and verified: snapshot at index 8000, in the format of etcd
 * member/snap/tmp0000000000001f40-52.rows        the same from a member of Quorate; see ReceivedRows
 * member/snap/tmp0000000000001f40-52.rows.0.sst  one of its tables
 * </pre>
 *
 * <p>Earlier releases remove plain files with the prefix {@code tmp} when they start, but no directories.
 *
 * <p>Any thread may call it. Its monitor guards all mutable state, and is never held during a transfer. Source: etcd
 * v3.7.1, {@code server/etcdserver/api/snap/db.go}.
 */
@API(status = API.Status.INTERNAL)
public final class ReceivedSnapshots implements AutoCloseable {
    private static final Logger LOG = Logs.of(ReceivedSnapshots.class);
    private static final Pattern NAME = Pattern.compile("(?:tmp)?([0-9a-f]{16})(\\.snap\\.db|-[^.]+\\.rows)");
    private static final String TEMPORARY_PREFIX = "tmp";
    private static final String FILE = ".snap.db";
    private static final String ROWS = ".rows";
    private static final String PART = ".part";
    private static final int CHUNK_BYTES = 64 << 10;

    /** One fsync of a whole snapshot would hold up each WAL on the same disk. */
    private static final int UNSYNCED_BYTES_MAX = 16 << 20;

    private final @Nullable SnapshotFormat format;
    private final Path parent; // parent of the directory if it is temporary, otherwise the directory itself
    private final boolean temporary;
    private @Nullable Path folder;
    private @Nullable SpaceCheck space;
    private @Nullable Indexed latest;

    /** Tables that this process has written for an empty store, and the key index of their rows. */
    private record Indexed(Path rows, IndexBuilder keys) {}

    private ReceivedSnapshots(Path parent, boolean temporary, @Nullable SnapshotFormat format) {
        this.parent = parent;
        this.temporary = temporary;
        this.folder = temporary ? null : parent;
        this.format = format;
    }

    /**
     * Keeps the snapshots in a directory, where they survive a restart.
     *
     * @param folder existing directory
     * @param format snapshot format; null if the class path has none, and then each snapshot is rejected
     */
    public static ReceivedSnapshots in(Path folder, @Nullable SnapshotFormat format) {
        return new ReceivedSnapshots(folder, false, format);
    }

    /**
     * Keeps the snapshots in a temporary directory, for a member without a data directory. The directory is created
     * with the first snapshot.
     *
     * @param format snapshot format; null if the class path has none, and then each snapshot is rejected
     * @return the snapshots; the caller closes them
     */
    public static ReceivedSnapshots temporary(Path parent, @Nullable SnapshotFormat format) {
        return new ReceivedSnapshots(parent, true, format);
    }

    /** Measures how long a received snapshot takes to become durable. */
    public interface SyncTimer {
        /**
         * Called before the fsync of a file.
         *
         * @return called after the fsync
         */
        Runnable start();
    }

    /** Decides whether a snapshot fits on the disk. Its size is known only when all of it has arrived. */
    public interface SpaceCheck {
        /**
         * Called before a transfer. Returns a test of whether a snapshot fits, given its bytes and those of its copy in
         * the store. The latter are 0 if the store adopts the received files.
         */
        BiPredicate<Long, Long> measure();

        /**
         * Called when a snapshot did not fit, after its file was deleted. Returns the failure of the transfer.
         *
         * @param temporary whether another snapshot took space during the transfer
         */
        IOException reject(long snapshotBytes, long copyBytes, boolean temporary);
    }

    /** Rejects snapshots that do not fit, before they fill the disk and before the log refers to them. */
    public synchronized void checkSpace(SpaceCheck check) {
        space = check;
    }

    /**
     * Receives a snapshot in either form. Memory use does not depend on its size. It is verified and durable when this
     * method returns, and the store is unchanged.
     *
     * @param snapshot index, term and configuration of the snapshot
     * @param state content of the snapshot
     * @param engine the store in which it will be installed
     * @param syncs measures the last fsync
     * @throws IOException if the content is truncated, corrupt or of another index, or cannot be written; no file is
     *     left then
     */
    public void receive(
            Snapshot snapshot, InputStream state, StorageEngine engine, SyncTimer syncs, TransferProgress.Step progress)
            throws IOException {
        try (Transfer transfer = new Transfer(snapshot, state, engine)) {
            transfer.run(syncs, progress);
        } catch (UncheckedIOException e) {
            throw new IOException(FailureText.of(Objects.requireNonNullElse(e.getCause(), e)), e);
        } catch (SnapshotException | StorageException e) {
            throw new IOException("rejected the snapshot at index " + snapshot.index() + ": " + FailureText.of(e), e);
        }
    }

    /** One incoming snapshot. Closing it removes its files, unless it was kept. Confined to the receiving thread. */
    private final class Transfer implements AutoCloseable {
        private final Snapshot snapshot;
        private final StorageEngine engine;
        private final boolean besideAnother;
        private final InputStream state;
        private final Path incoming;
        private final Path base; // the final name of rows, and the prefix of all files of this transfer
        private final boolean isRows;
        private final IndexBuilder keys = new IndexBuilder(JvmMemory.heapBytes() / 4);

        Transfer(Snapshot snapshot, InputStream content, StorageEngine engine) throws IOException {
            this.snapshot = snapshot;
            this.engine = engine;
            besideAnother = files().stream()
                    .anyMatch(file -> name(file).matches() || file.toString().endsWith(PART));
            byte[] start = content.readNBytes(RowStream.MAGIC.length());
            state = new SequenceInputStream(new ByteArrayInputStream(start), content);
            isRows = Bytes.wrap(start).equals(RowStream.MAGIC);
            incoming = Files.createTempFile(
                    folder(), TEMPORARY_PREFIX + hex(snapshot.index()) + "-", (isRows ? ROWS : "") + PART);
            base = incoming.resolveSibling(
                    String.valueOf(incoming.getFileName()).replace(PART, ""));
        }

        void run(SyncTimer syncs, TransferProgress.Step progress) throws IOException {
            remember(null); // two indexes would need twice the memory
            // An empty store adopts tables, so it needs no second copy of the rows.
            TableFiles tables = engine.tableFiles()
                    .filter(own -> isRows && ReceivedRows.hasNoKeys(engine) && own.canShare(base))
                    .orElse(null);
            SpaceCheck check = spaceCheck();
            Meter meter = new Meter(check == null ? (bytes, copy) -> true : check.measure(), tables != null, progress);
            InputStream content = TransferProgress.counting(state, meter);
            try {
                meter.check(isRows ? saveRows(content, tables, syncs, progress) : saveFile(content, syncs));
            } catch (NoSpaceException e) {
                remove(base);
                meter.bytes += state.transferTo(OutputStream.nullOutputStream());
                throw Objects.requireNonNull(check).reject(meter.bytes, meter.copyBytes(), besideAnother);
            }
            Path target = keep(incoming, isRows ? base : path(snapshot.index()), snapshot.index());
            if (tables != null) {
                remember(new Indexed(base, keys));
            }
            LOG.atInfo()
                    .addKeyValue("path", target)
                    .addKeyValue("bytes", meter.bytes)
                    .log("saved database snapshot to disk");
        }

        /** Saves and verifies rows from a member of Quorate. Returns their {@link StorageEngine#pageBytes}. */
        private long saveRows(
                InputStream content, @Nullable TableFiles tables, SyncTimer syncs, TransferProgress.Step progress)
                throws IOException {
            try (SyncedFile out = new SyncedFile(incoming)) {
                RowStream.Reader rows = new RowStream.Reader(content);
                progress.expect(rows.estimatedBytes());
                checkIndex(ReceivedRows.save(rows, out, base, tables, keys), snapshot.mark());
                out.finish(syncs);
            }
            return ReceivedRows.pageBytes(incoming, engine);
        }

        /** Saves and verifies a file in the format of etcd. Returns its {@link StorageEngine#pageBytes}. */
        private long saveFile(InputStream content, SyncTimer syncs) throws IOException {
            try (SyncedFile out = new SyncedFile(incoming)) {
                copy(content, out);
                out.finish(syncs);
            }
            return checkFile(incoming, snapshot, engine);
        }

        @Override
        public void close() throws IOException {
            if (!Files.exists(base)) { // otherwise the rows are complete, and need their tables
                remove(base);
            }
        }
    }

    private synchronized @Nullable SpaceCheck spaceCheck() {
        return space;
    }

    /** Replaces the key index of the latest tables, and returns the former one. */
    private synchronized @Nullable Indexed remember(@Nullable Indexed next) {
        Indexed former = latest;
        latest = next;
        return former;
    }

    private synchronized void forgetRemovedTables() {
        latest = latest != null && Files.exists(latest.rows) ? latest : null;
    }

    private static void copy(InputStream content, OutputStream out) throws IOException {
        byte[] chunk = new byte[CHUNK_BYTES];
        for (int read = content.read(chunk); read >= 0; read = content.read(chunk)) {
            out.write(chunk, 0, read);
        }
    }

    private static final class NoSpaceException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    /** Counts the received bytes, and ends the transfer as soon as they do not fit. */
    private static final class Meter implements LongConsumer {
        private final BiPredicate<Long, Long> fits;
        private final boolean adopted;
        private final TransferProgress.Step progress;
        private long bytes;
        private long pageBytes;

        Meter(BiPredicate<Long, Long> fits, boolean adopted, TransferProgress.Step progress) {
            this.fits = fits;
            this.adopted = adopted;
            this.progress = progress;
        }

        @Override
        public void accept(long count) {
            bytes += count;
            progress.advance(count);
            check(0);
        }

        void check(long knownPageBytes) {
            pageBytes = knownPageBytes;
            if (!fits.test(bytes, copyBytes())) {
                throw new NoSpaceException();
            }
        }

        long copyBytes() {
            return adopted ? 0 : Math.max(bytes, pageBytes);
        }
    }

    /** An empty file that is synced while it grows. */
    private static final class SyncedFile extends OutputStream {
        private final FileChannel channel;
        private long unsyncedBytes;

        SyncedFile(Path file) throws IOException {
            channel = DurableFiles.openPrivate(file, StandardOpenOption.WRITE);
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] source, int offset, int length) throws IOException {
            ByteBuffer rest = ByteBuffer.wrap(source, offset, length);
            while (rest.hasRemaining()) {
                unsyncedBytes += channel.write(rest);
            }
            if (unsyncedBytes >= UNSYNCED_BYTES_MAX) {
                channel.force(false);
                unsyncedBytes = 0;
            }
        }

        void finish(SyncTimer syncs) throws IOException {
            Runnable synced = syncs.start();
            channel.force(true);
            synced.run();
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }

    /** Earlier rows with this index have the same state, and stay: the log may start at them already. */
    private Path keep(Path incoming, Path target, long index) throws IOException {
        if (isRows(target)) {
            DurableFiles.syncDirectory(folder()); // for the tables
            Optional<Path> earlier = rowsAt(index);
            if (earlier.isPresent()) {
                return earlier.get();
            }
        }
        DurableFiles.replace(incoming, target);
        return target;
    }

    /** Verifies a file in the format of etcd, and returns {@link StorageEngine#pageBytes} of its keys. */
    private long checkFile(Path file, Snapshot snapshot, StorageEngine engine) {
        try (SnapshotFile content = open(file)) {
            for (String needed : List.of(Buckets.KEY.name(), Buckets.META.name())) {
                if (!content.buckets().contains(needed)) {
                    throw new SnapshotException("bucket " + needed + " is missing", null);
                }
            }
            checkIndex(index(content), snapshot.mark());
            try (Cursor keys = content.scan(Buckets.KEY.name())) {
                return engine.pageBytes(keys);
            }
        }
    }

    /** With another index than the announced one, entries would be skipped or applied twice. */
    private static void checkIndex(long index, SnapshotMark mark) {
        if (index != mark.index()) {
            throw new SnapshotException("its content has index " + index, null);
        }
    }

    static long index(Bytes stored) {
        try {
            return Buckets.longValue(stored);
        } catch (IllegalArgumentException e) {
            throw new SnapshotException("its applied index is malformed", e);
        }
    }

    /** Returns the applied index of a snapshot; 0 if it has none. */
    public static long index(SnapshotFile content) {
        try (Cursor rows = content.scan(Buckets.META.name())) {
            while (rows.next()) {
                if (rows.key().equals(Buckets.CONSISTENT_INDEX)) {
                    return index(rows.value());
                }
            }
        }
        return 0;
    }

    private SnapshotFile open(Path file) {
        SnapshotFormat known = format;
        if (known == null) {
            throw new SnapshotException("no snapshot format is on the class path: add quorate-storage-bbolt", null);
        }
        return VerifiedSnapshots.open(known, file);
    }

    /**
     * Verifies a received snapshot again, and changes nothing.
     *
     * @throws SnapshotException if it does not exist or is corrupt
     */
    public void verify(long index, StorageEngine engine) {
        Path found = find(index);
        if (isRows(found)) {
            ReceivedRows.verify(found, engine, true);
        } else {
            open(found).close();
        }
    }

    /**
     * Verifies a received snapshot again, and {@linkplain StoreReplacement#install installs} it. Tables that this
     * process has written for an empty store are not verified again: their rows were checked on arrival, and the store
     * has no keys to lose.
     *
     * @param around is called after the verification, with the task that replaces the store and with the key index that
     *     is built so far. It must run that task
     * @throws SnapshotException if it does not exist or is corrupt
     */
    public void install(
            StorageEngine engine,
            SnapshotMark mark,
            TransferProgress.Step progress,
            BiConsumer<Runnable, IndexBuilder> around) {
        Path found = find(mark.index());
        Indexed indexed = remember(null);
        IndexBuilder built =
                indexed != null && indexed.rows.equals(found) && ReceivedRows.hasNoKeys(engine) ? indexed.keys : null;
        IndexBuilder keys = Objects.requireNonNullElseGet(built, () -> new IndexBuilder(0));
        if (isRows(found)) {
            int tableCount = ReceivedRows.verify(found, engine, built == null);
            around.accept(() -> ReceivedRows.install(found, tableCount, engine, mark, progress), keys);
            return;
        }
        try (SnapshotFile file = open(found)) {
            progress.expect(file.sizeBytes());
            around.accept(
                    () -> StoreReplacement.begin(engine, mark, bytes -> {}).takeAll(file, progress::counting), keys);
        }
    }

    /** Returns the file of a received snapshot. Throws {@link SnapshotException} if there is none. */
    public Path find(long index) {
        try {
            Path file = path(index);
            return Files.exists(file)
                    ? file
                    : rowsAt(index)
                            .orElseThrow(() -> new SnapshotException(
                                    "failed to find database snapshot file (snap: snapshot file doesn't exist): "
                                            + file,
                                    null));
        } catch (IOException e) {
            throw new SnapshotException("cannot look for snapshots in " + parent + ": " + FailureText.of(e), e);
        }
    }

    private Optional<Path> rowsAt(long index) throws IOException {
        return files().stream()
                .filter(file -> {
                    Matcher name = name(file);
                    return isRows(file) && name.matches() && name.group(1).equals(hex(index));
                })
                .findAny();
    }

    private static boolean isRows(Path file) {
        return file.toString().endsWith(ROWS);
    }

    private static Matcher name(Path file) {
        return NAME.matcher(String.valueOf(file.getFileName()));
    }

    /** Removes a file, and then those that are named after it, so that no snapshot is left without its tables. */
    private void remove(Path base) throws IOException {
        Files.deleteIfExists(base);
        for (Path file : files()) {
            if (String.valueOf(file.getFileName()).startsWith(base.getFileName() + ".")) {
                Files.deleteIfExists(file);
            }
        }
    }

    /**
     * Removes the snapshots up to an index: storage holds their content, or newer content.
     *
     * @param index applied index
     */
    public void removeUpTo(long index) {
        try {
            for (Path file : files()) {
                Matcher name = name(file);
                if (name.matches() && Long.compareUnsigned(Long.parseUnsignedLong(name.group(1), 16), index) <= 0) {
                    remove(file);
                }
            }
            forgetRemovedTables();
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("failed to remove received snapshots");
        }
    }

    /**
     * Completes an installation that a crash has interrupted. If the log starts at a snapshot that storage does not
     * hold, installs that snapshot. Then removes all files.
     *
     * @param engine storage engine, not in use yet
     * @param logSnapshot snapshot at which the log starts
     * @throws SnapshotException if the required file does not exist or is corrupt
     * @throws StorageException if storage fails
     */
    public void recover(StorageEngine engine, SnapshotMark logSnapshot) {
        long applied = StoreReplacement.storedIndex(engine);
        if (applied < logSnapshot.index()) {
            LOG.atInfo()
                    .addKeyValue("consistent-index", applied)
                    .addKeyValue("snapshot-index", logSnapshot.index())
                    .log("recovering from snapshot backend");
            try (TransferProgress.Step untimed = new TransferProgress(() -> 0).begin("", "")) {
                install(engine, logSnapshot, untimed, (replacement, keys) -> replacement.run());
            } catch (SnapshotException e) {
                throw new SnapshotException(
                        "the log starts at the snapshot with index " + logSnapshot.index()
                                + ", but storage has applied index " + applied + ": " + FailureText.of(e),
                        e);
            }
        }
        // The log does not start at any other snapshot; the leader sends those again if needed.
        removeUpTo(Long.MAX_VALUE);
        try {
            for (Path file : files()) {
                if (String.valueOf(file.getFileName()).startsWith(TEMPORARY_PREFIX)) {
                    DurableFiles.deleteTree(file);
                }
            }
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("failed to remove received snapshots");
        }
    }

    private List<Path> files() throws IOException {
        Path known;
        synchronized (this) {
            known = folder;
        }
        if (known == null) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(known)) {
            return entries.toList();
        }
    }

    private Path path(long index) throws IOException {
        return folder().resolve(hex(index) + FILE);
    }

    private static String hex(long index) {
        return String.format(Locale.ROOT, "%016x", index);
    }

    private synchronized Path folder() throws IOException {
        Path known = folder;
        if (known == null) {
            known = Files.createTempDirectory(parent, "quorate-snap");
            folder = known;
        }
        return known;
    }

    /** Removes a temporary directory and its files. */
    @Override
    public void close() {
        Path made;
        synchronized (this) {
            made = folder;
        }
        if (!temporary || made == null) {
            return;
        }
        try {
            DurableFiles.deleteTree(made);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot remove " + made, e);
        }
    }
}
