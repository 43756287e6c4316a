/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;

/**
 * Simulates the files of a log on a disk that loses power, or under a process that is killed. After a power loss, the
 * interrupted write has reached the disk completely, partially in some of its sectors, or not at all. Completed writes
 * are durable, and deleted files may reappear. After a kill, the next process reads the part that was written of the
 * interrupted write, but this part is not durable. If {@code honest} is false, writes return before they are durable,
 * as if fsync was missing. On a full disk, a write ends at a hole.
 */
final class CrashingDisk implements LogFiles {
    private static final int SECTOR = 512;

    private static final class File {
        private byte[] durable = new byte[0];
        private byte[] seen = new byte[0];
        private final BitSet holes = new BitSet(); // by sector
    }

    /** Thrown by the write that a power loss or a kill interrupts. */
    static final class PowerLoss extends IOException {
        private static final long serialVersionUID = 1L;
    }

    private final TreeMap<String, File> files = new TreeMap<>();
    private final TreeMap<String, File> deleted = new TreeMap<>(); // may reappear
    private final Random random;
    private final boolean honest;
    private int writesLeft;
    private boolean killed;
    private int refusals;
    private int openFiles;
    private int freeSectors = Integer.MAX_VALUE; // for holes
    private int allocatingWrites;
    private int crashesInHoles;
    private int refusedWrites;
    private long writtenBytes;

    CrashingDisk(Random random, boolean honest) {
        this.random = random;
        this.honest = honest;
    }

    /** Simulates a power loss during the n-th write from now. */
    synchronized void loseAtWrite(int n) {
        writesLeft = n;
        killed = false;
    }

    /** Simulates a kill of the process during the n-th write from now. */
    synchronized void killAtWrite(int n) {
        writesLeft = n;
        killed = true;
    }

    /** Makes the next attempts to create a file fail, as on a full disk. */
    synchronized void refuseFiles(int count) {
        refusals = count;
    }

    /** Lets writes fill only so many more bytes of holes. */
    synchronized void limitHoles(int bytes) {
        freeSectors = bytes / SECTOR;
    }

    /** Returns the number of writes that have reached a hole. */
    synchronized int allocatingWrites() {
        return allocatingWrites;
    }

    synchronized int crashesInHoles() {
        return crashesInHoles;
    }

    /** Returns the number of writes during which the disk became full. */
    synchronized int refusedWrites() {
        return refusedWrites;
    }

    /** Returns the bytes of all writes and of the zeroes of new files. */
    synchronized long writtenBytes() {
        return writtenBytes;
    }

    /** Returns the number of open files. */
    synchronized int openFiles() {
        return openFiles;
    }

    /**
     * Restores the files that the next process finds. After a power loss these are the durable ones. If {@code honest}
     * is false, a random part of the other writes is included.
     */
    synchronized void restore() {
        writesLeft = Integer.MAX_VALUE;
        freeSectors = Integer.MAX_VALUE;
        if (killed) {
            return;
        }
        deleted.forEach((name, file) -> {
            if (random.nextBoolean()) {
                files.putIfAbsent(name, file);
            }
        });
        deleted.clear();
        for (File file : files.values()) {
            if (!honest) {
                mix(file, 0, file.seen.length);
            }
            file.seen = file.durable.clone();
        }
    }

    /** Makes a random selection of the sectors in a range durable. */
    private void mix(File file, int from, int to) {
        file.durable = Arrays.copyOf(file.durable, Math.max(file.durable.length, to));
        for (int sector = from; sector < to; sector += SECTOR) {
            if (random.nextBoolean()) {
                int end = Math.min(sector + SECTOR, to);
                System.arraycopy(file.seen, sector, file.durable, sector, end - sector);
            }
        }
    }

    private File file(String name) throws IOException {
        File file = files.get(name);
        if (file == null) {
            throw new NoSuchFileException(name);
        }
        return file;
    }

    @Override
    public synchronized List<String> list() {
        return List.copyOf(files.keySet());
    }

    synchronized byte[] read(String name) throws IOException {
        return file(name).seen.clone();
    }

    @Override
    public synchronized void read(String name, long position, ByteBuffer into) throws IOException {
        into.put(file(name).seen, (int) position, into.remaining());
    }

    @Override
    public synchronized LogFile create(String name, long size) throws IOException {
        writtenBytes += size;
        return new OpenFile(newFile(name, size), false);
    }

    @Override
    public synchronized LogFile createSparse(String name, long size) throws IOException {
        File file = newFile(name, size);
        file.holes.set(0, (int) size / SECTOR);
        return new OpenFile(file, true);
    }

    private File newFile(String name, long size) throws IOException {
        if (refusals > 0) {
            refusals--;
            throw new IOException("No space left on device");
        }
        File file = new File();
        file.seen = new byte[(int) size];
        file.durable = new byte[(int) size];
        files.put(name, file);
        return file;
    }

    @Override
    public synchronized LogFile open(String name) throws IOException {
        return new OpenFile(file(name), false);
    }

    @Override
    public synchronized void sync(String name) throws IOException {
        if (honest) {
            file(name).durable = file(name).seen.clone();
        }
    }

    @Override
    public synchronized long size(String name) throws IOException {
        return file(name).seen.length;
    }

    @Override
    public synchronized void truncate(String name, long size) throws IOException {
        File file = file(name);
        file.seen = Arrays.copyOf(file.seen, (int) size);
        file.durable = file.seen.clone();
    }

    @Override
    public synchronized void write(String name, byte[] content) {
        File file = new File();
        file.seen = content.clone();
        file.durable = content.clone();
        files.put(name, file);
    }

    @Override
    public synchronized void copy(String from, String to, long length) throws IOException {
        write(to, Arrays.copyOf(file(from).seen, (int) length));
    }

    @Override
    public synchronized void erase(String name, long from, long to) throws IOException {
        File file = file(name);
        Arrays.fill(file.seen, (int) from, (int) to, (byte) 0);
        file.durable = file.seen.clone();
    }

    @Override
    public synchronized void rename(String from, String to) throws IOException {
        files.put(to, file(from));
        files.remove(from);
    }

    @Override
    public synchronized void delete(String name) {
        File file = files.remove(name);
        if (file != null) {
            deleted.put(name, file);
        }
    }

    private final class OpenFile implements LogFile {
        private final File file;
        private final boolean sparse;
        private boolean open = true;

        OpenFile(File file, boolean sparse) {
            this.sparse = sparse;
            this.file = file;
            openFiles++;
        }

        @Override
        public boolean isSparse() {
            return sparse;
        }

        /** Fills the holes in a range, and returns the length of the part that had room. */
        private int allocate(int from, int length) {
            for (int done = 0; done < length; done += SECTOR) {
                int sector = (from + done) / SECTOR;
                if (file.holes.get(sector) && --freeSectors < 0) {
                    return done;
                }
                file.holes.clear(sector);
            }
            return length;
        }

        @Override
        public void write(long position, ByteBuffer data) throws IOException {
            synchronized (CrashingDisk.this) {
                int from = (int) position;
                int length = data.remaining();
                for (int i = from; i < Math.min(from + length, file.durable.length); i++) {
                    if (honest && file.durable[i] != 0) {
                        throw new AssertionError("durable byte " + i + " is overwritten");
                    }
                }
                boolean ends = --writesLeft <= 0;
                boolean inHole =
                        !file.holes.get(from / SECTOR, (from + length) / SECTOR).isEmpty();
                int written = allocate(from, ends && killed ? random.nextInt(length / SECTOR + 1) * SECTOR : length);
                allocatingWrites += inHole ? 1 : 0;
                writtenBytes += written;
                file.seen = Arrays.copyOf(file.seen, Math.max(file.seen.length, from + length));
                data.get(file.seen, from, written);
                if (ends) {
                    mix(file, from, from + written);
                    crashesInHoles += inHole ? 1 : 0;
                    throw new PowerLoss();
                }
                if (written < length) {
                    mix(file, from, from + written);
                    refusedWrites++;
                    throw new IOException("No space left on device");
                }
                if (honest) { // like DSYNC, which does not flush the writes of an earlier process
                    file.durable = Arrays.copyOf(file.durable, Math.max(file.durable.length, from + length));
                    System.arraycopy(file.seen, from, file.durable, from, length);
                }
            }
        }

        @Override
        public void close() {
            synchronized (CrashingDisk.this) {
                openFiles -= open ? 1 : 0;
                open = false;
            }
        }
    }
}
