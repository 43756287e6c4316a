/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.raft.simulation.Chance;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A directory on a simulated disk. A change is visible at once, but durable only after a wait, during which the process
 * may die. The next process still sees the change, unless the power fails first. Then each sector and each name that is
 * not durable is kept or lost at random.
 */
final class SimulatedFolder {
    private static final int SECTOR = 512;

    /** The process that uses the files. Its methods throw once it is dead. */
    interface Caller {
        /** Waits for a write, and throws if it fails. */
        void awaitWrite() throws IOException;

        void awaitRead();

        boolean isDead();
    }

    private static final class File {
        private byte[] visible;
        private byte[] durable;
        private final BitSet dirty = new BitSet(); // by sector

        File(byte[] content) {
            visible = content;
            durable = content.clone();
        }

        void change(int position, ByteBuffer data) {
            int end = position + data.remaining();
            if (end > visible.length) {
                visible = Arrays.copyOf(visible, end);
            }
            data.get(visible, position, end - position);
            dirty.set(position / SECTOR, (end + SECTOR - 1) / SECTOR);
        }

        /** Makes the sectors of a range durable. */
        void flush(int from, int to) {
            int end = Math.min(visible.length, (to + SECTOR - 1) / SECTOR * SECTOR);
            int start = from / SECTOR * SECTOR;
            if (end > durable.length) {
                durable = Arrays.copyOf(durable, end);
            }
            System.arraycopy(visible, start, durable, start, end - start);
            dirty.clear(from / SECTOR, (to + SECTOR - 1) / SECTOR);
        }

        void sync() {
            durable = visible.clone();
            dirty.clear();
        }
    }

    private final Chance chance;
    private final TreeMap<String, File> visible = new TreeMap<>();
    private final TreeMap<String, File> durable = new TreeMap<>();

    SimulatedFolder(Chance chance) {
        this.chance = chance;
    }

    /** Simulates a power failure. */
    void losePower() {
        TreeSet<String> names = new TreeSet<>(visible.keySet());
        names.addAll(durable.keySet());
        for (String name : names) {
            if (chance.dice(2) == 0) {
                durable.compute(name, (same, before) -> visible.get(name));
            }
        }
        visible.clear();
        visible.putAll(durable);
        int keptQuarters = chance.dice(5);
        for (File file : visible.values()) {
            for (int sector : file.dirty.stream().toArray()) {
                if (sector * SECTOR < file.visible.length && chance.dice(4) < keptQuarters) {
                    file.flush(sector * SECTOR, (sector + 1) * SECTOR);
                }
            }
            file.visible = file.durable.clone();
            file.dirty.clear();
        }
    }

    /** Returns the files as one process uses them. */
    LogFiles usedBy(Caller caller) {
        return new View(caller);
    }

    private File file(String name) throws NoSuchFileException {
        File file = visible.get(name);
        if (file == null) {
            throw new NoSuchFileException(name);
        }
        return file;
    }

    /** Takes the same steps as {@link DiskFiles}. */
    private final class View implements LogFiles {
        private final Caller caller;

        View(Caller caller) {
            this.caller = caller;
        }

        private void syncDirectory() throws IOException {
            caller.awaitWrite();
            durable.clear();
            durable.putAll(visible);
        }

        private void syncContent(File file) throws IOException {
            caller.awaitWrite();
            file.sync();
        }

        @Override
        public List<String> list() {
            return List.copyOf(visible.keySet());
        }

        @Override
        public void read(String name, long position, ByteBuffer into) throws IOException {
            caller.awaitRead();
            byte[] content = file(name).visible;
            if (position + into.remaining() > content.length) {
                throw new EOFException(name + " was truncated during the read");
            }
            into.put(content, (int) position, into.remaining());
        }

        @Override
        public LogFile create(String name, long size) throws IOException {
            visible.put(name, new File(new byte[(int) size]));
            return open(name);
        }

        @Override
        public LogFile open(String name) throws IOException {
            File file = file(name);
            return new LogFile() {
                @Override
                public void write(long position, ByteBuffer data) throws IOException {
                    int from = (int) position;
                    int length = data.remaining();
                    int early = chance.dice(2) == 0 ? length : chance.dice(length / SECTOR) * SECTOR;
                    file.change(from, data.slice(data.position(), early));
                    caller.awaitWrite();
                    file.change(from, data);
                    file.flush(from, from + length); // like O_DSYNC, which does not flush earlier writes
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public void sync(String name) throws IOException {
            syncContent(file(name));
            syncDirectory();
        }

        @Override
        public void write(String name, byte[] content) throws IOException {
            caller.awaitWrite();
            visible.put(name, new File(content.clone()));
            syncDirectory();
        }

        @Override
        public void copy(String from, String to, long length) throws IOException {
            write(to, Arrays.copyOf(file(from).visible, (int) length));
        }

        @Override
        public void erase(String name, long from, long to) throws IOException {
            File file = file(name);
            file.change((int) from, ByteBuffer.allocate((int) (to - from)));
            syncContent(file);
        }

        @Override
        public void rename(String from, String to) throws IOException {
            visible.put(to, file(from));
            visible.remove(from);
            syncDirectory();
        }

        @Override
        public long size(String name) throws IOException {
            return file(name).visible.length;
        }

        @Override
        public void truncate(String name, long size) throws IOException {
            File file = file(name);
            file.visible = Arrays.copyOf(file.visible, (int) Math.min(size, file.visible.length));
            syncContent(file);
        }

        @Override
        public void delete(String name) {
            if (!caller.isDead()) {
                visible.remove(name);
            }
        }

        @Override
        public ExecutorService newThread() {
            return new SameThread();
        }
    }

    /** Runs each task at once, so that the seed determines the order of all file operations. */
    private static final class SameThread extends AbstractExecutorService {
        private boolean shutDown;

        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public void shutdown() {
            shutDown = true;
        }

        @Override
        public List<Runnable> shutdownNow() {
            shutdown();
            return List.of();
        }

        @Override
        public boolean isShutdown() {
            return shutDown;
        }

        @Override
        public boolean isTerminated() {
            return shutDown;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return shutDown;
        }
    }
}
