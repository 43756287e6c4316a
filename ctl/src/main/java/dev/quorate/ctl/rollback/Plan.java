/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.rollback;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.browse.Batches;
import dev.quorate.files.DurableFiles;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * File with the changes of a rollback, in key order, and the {@link Journal} of their writes. It is locked while open.
 *
 * <pre>
 * "quorate rollback plan 2\n", origin (1 byte), cluster id (8 bytes), key, range end
 * if the origin is 'R': revision (8 bytes), request
 * for each change: 1 (1 byte), mvccpb.KeyValue before, mvccpb.KeyValue after
 * 0 (1 byte), CRC-32C of all bytes after the origin (4 bytes)
 * journal
 * </pre>
 *
 * Numbers are big-endian. Keys, texts and messages follow their length (4 bytes).
 *
 * <p>Format 1 has no journal, and its origin is 'P' (previewed) or 'S' (started, so any change may have been written).
 * Such a file keeps its origin, and gets the format number 2 before its first record, so that older releases reject it.
 */
final class Plan implements AutoCloseable {
    private static final Bytes MAGIC_1 = Bytes.utf8("quorate rollback plan 1\n");
    private static final Bytes MAGIC = Bytes.utf8("quorate rollback plan 2\n");

    private static final int PREVIEWED = 'P';
    private static final int STARTED = 'S';
    private static final int RECORDED = 'R';

    /**
     * @param range keys that the rollback has compared
     * @param revision revision at which it has read them; 0 in format 1
     * @param request source and flags of the command; empty in format 1
     */
    record Header(long clusterId, KeyRange range, long revision, Bytes request) {}

    /** Two states of a key, at a position in the plan. Version 0 stands for a key that does not exist. */
    record Change(int position, KeyValue before, KeyValue after) {
        Change reversed() {
            return new Change(position, /* before= */ after, /* after= */ before);
        }
    }

    interface Sink {
        void accept(Change change) throws IOException;
    }

    interface Changes {
        void passTo(Sink sink) throws IOException;
    }

    static final class InUseException extends IOException {
        private static final long serialVersionUID = 1;

        InUseException(Path file) {
            super("another command is using the plan " + file + "; wait until it has exited");
        }
    }

    final Path file;
    final Header header;
    final Journal journal;
    /** Why the file could only be opened for reading, although the caller wanted to write. */
    final @Nullable IOException readOnly;

    private final FileChannel channel;
    private final Runnable release;

    private Plan(Path file, FileChannel channel, Runnable release, @Nullable IOException readOnly) throws IOException {
        this.file = file;
        this.channel = channel;
        this.release = release;
        this.readOnly = readOnly;
        try {
            this.journal = verify();
        } catch (EOFException e) {
            throw corrupt();
        }
        this.header = readHeader(stream());
    }

    /** Creates a file, durably and for its owner only. Removes it again after a failure. */
    static void write(Path file, Header header, Changes changes) throws IOException {
        FileChannel channel = DurableFiles.openPrivate(file, CREATE_NEW, WRITE);
        boolean complete = false;
        try (channel) {
            DurableFiles.tryLock(channel, false); // another command then reports it as in use, and not as incomplete
            CRC32C sum = new CRC32C();
            DataOutputStream out = new DataOutputStream(
                    new CheckedOutputStream(new BufferedOutputStream(Channels.newOutputStream(channel)), sum));
            MAGIC.writeTo(out);
            out.writeByte(RECORDED);
            sum.reset();
            out.writeLong(header.clusterId());
            Batches.write(out, header.range().key());
            Batches.write(out, header.range().end());
            out.writeLong(header.revision());
            Batches.write(out, header.request());
            changes.passTo(change -> {
                out.writeBoolean(true);
                Batches.write(out, change.before().encode());
                Batches.write(out, change.after().encode());
            });
            out.writeBoolean(false);
            out.writeInt((int) sum.getValue());
            out.flush();
            channel.force(true);
            DurableFiles.syncDirectory(file.toAbsolutePath().resolveSibling(""));
            complete = true;
        } catch (IOException e) {
            throw new IOException("write " + file + ": " + FailureText.of(e), e);
        } finally {
            if (!complete) {
                Files.deleteIfExists(file);
            }
        }
    }

    /** Locks and verifies a whole file. */
    static Plan open(Path file, boolean toWrite) throws IOException {
        if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
            throw new IOException(file + " is not a rollback plan");
        }
        Runnable release = DurableFiles.tryReserve(file);
        if (release == null) {
            throw new InUseException(file);
        }
        FileChannel channel = null;
        try {
            IOException readOnly = null;
            try {
                channel = toWrite ? FileChannel.open(file, READ, WRITE) : FileChannel.open(file, READ);
            } catch (IOException e) {
                readOnly = e;
                channel = FileChannel.open(file, READ);
            }
            if (!DurableFiles.tryLock(channel, !toWrite || readOnly != null)) {
                throw new InUseException(file);
            }
            return new Plan(file, channel, release, readOnly);
        } catch (IOException e) {
            release.run();
            if (channel != null) {
                channel.close();
            }
            throw e;
        }
    }

    private IOException corrupt() {
        return new IOException("the plan " + file + " is incomplete or corrupt; if a rollback was interrupted while it"
                + " saved this plan, it has written no key, so delete the file and start the rollback again");
    }

    /** Checks the changes without trusting a length, and reads the journal after them. */
    private Journal verify() throws IOException {
        CRC32C sum = new CRC32C();
        DataInputStream in = new DataInputStream(new CheckedInputStream(stream(), sum));
        Bytes magic = Bytes.wrap(in.readNBytes(MAGIC.length()));
        if (!magic.equals(MAGIC) && !magic.equals(MAGIC_1)) {
            throw new IOException(file + " is not a rollback plan");
        }
        int origin = in.read();
        sum.reset();
        long end = MAGIC.length() + 1L + skip(in, Long.BYTES) + skipField(in) + skipField(in);
        if (origin == RECORDED) {
            end += skip(in, Long.BYTES) + skipField(in);
        }
        int changes = 0;
        for (; in.readBoolean(); changes++) {
            end += 1 + skipField(in) + skipField(in);
        }
        end += 1 + Integer.BYTES;
        if ((origin != PREVIEWED && origin != STARTED && origin != RECORDED) || (int) sum.getValue() != in.readInt()) {
            throw corrupt();
        }
        return new Journal(file, channel, end, changes, origin == STARTED);
    }

    private static long skipField(DataInputStream in) throws IOException {
        return Integer.BYTES + skip(in, Integer.toUnsignedLong(in.readInt()));
    }

    private static long skip(DataInputStream in, long bytes) throws IOException {
        in.skipNBytes(bytes); // reads them
        return bytes;
    }

    /** Returns a stream that must not be closed. A second descriptor would drop the lock when it is closed. */
    private DataInputStream stream() throws IOException {
        return new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel.position(0))));
    }

    private static Header readHeader(DataInputStream in) throws IOException {
        in.skipNBytes(MAGIC.length());
        boolean recorded = in.read() == RECORDED;
        return new Header(
                in.readLong(),
                new KeyRange(Batches.read(in), Batches.read(in)),
                recorded ? in.readLong() : 0,
                recorded ? Batches.read(in) : Bytes.EMPTY);
    }

    void passTo(Sink sink) throws IOException {
        DataInputStream in = stream();
        readHeader(in);
        for (int position = 0; in.readBoolean(); position++) {
            sink.accept(new Change(position, KeyValue.decode(Batches.read(in)), KeyValue.decode(Batches.read(in))));
        }
    }

    boolean isFromFormat1() {
        return header.revision() == 0;
    }

    /** Returns the revision at which the rollback has read the keys; for format 1, a lower bound. */
    long revision() throws IOException {
        long[] revision = {header.revision()};
        if (isFromFormat1()) {
            passTo(change -> revision[0] = Math.max(revision[0], change.before().modRevision()));
        }
        return revision[0];
    }

    /** Called before the journal gets a record. */
    void upgrade() throws IOException {
        if (isFromFormat1()) {
            channel.write(ByteBuffer.wrap(MAGIC.toArray()), 0);
            channel.force(false);
        }
    }

    @Override
    public void close() throws IOException {
        try {
            channel.close();
        } finally {
            release.run();
        }
    }
}
