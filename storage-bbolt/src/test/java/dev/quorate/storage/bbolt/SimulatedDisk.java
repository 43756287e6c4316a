/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;

/**
 * Disk in memory that loses power after some operations. Of everything that was not synced, each sector then has any of
 * its contents since the last sync, so that writes are lost, torn and reordered. Thread-safe.
 */
final class SimulatedDisk implements Disk {
    private static final int SECTOR_BYTES = 512;

    private final Random random;
    private final Map<Path, Content> files = new HashMap<>();
    private int operationsLeft = Integer.MAX_VALUE;
    private boolean ignoresSyncs;

    private volatile Runnable beforeRead = () -> {};

    SimulatedDisk(Random random) {
        this.random = random;
    }

    /** Lets all operations fail after this number of changes. */
    synchronized void losePowerAfter(int operations) {
        operationsLeft = operations;
    }

    /** Makes the disk confirm syncs without doing them. */
    synchronized void ignoreSyncs() {
        ignoresSyncs = true;
    }

    /** Decides what is left of the files, and makes the disk usable again. */
    synchronized void restart() {
        operationsLeft = Integer.MAX_VALUE;
        double kept = random.nextInt(3) / 2.0;
        files.values().forEach(content -> content.lose(random, kept));
    }

    /** Returns the content of a file. */
    synchronized byte[] bytes(Path path) {
        Content content = Objects.requireNonNull(files.get(path));
        byte[] bytes = new byte[Math.toIntExact(content.length)];
        content.read(0, bytes);
        return bytes;
    }

    /** Sets an action for the thread of each read. It may block. */
    void beforeRead(Runnable action) {
        beforeRead = action;
    }

    private void change() throws IOException {
        if (operationsLeft == 0) {
            throw new IOException("the power is off");
        }
        operationsLeft--;
    }

    @Override
    public synchronized boolean exists(Path path) {
        return files.containsKey(path);
    }

    @Override
    public synchronized BlockFile open(Path path) throws IOException {
        if (!files.containsKey(path)) {
            change();
        }
        return new Handle(files.computeIfAbsent(path, name -> new Content()));
    }

    @Override
    public synchronized void replace(Path source, Path target) throws IOException {
        boolean lost = operationsLeft == 0;
        if (!lost || random.nextBoolean()) {
            Content moved = files.remove(source);
            if (moved != null) {
                files.put(target, moved);
            }
        }
        change();
    }

    @Override
    public synchronized void delete(Path path) throws IOException {
        change();
        files.remove(path);
    }

    private static final class Content {
        private final Map<Long, byte[]> synced = new HashMap<>();
        private final Map<Long, List<byte[]>> written = new TreeMap<>(); // since the last sync, oldest first
        private long syncedLength;
        private long length;

        byte[] sector(long number) {
            List<byte[]> versions = written.get(number);
            return versions == null ? synced.getOrDefault(number, new byte[SECTOR_BYTES]) : versions.getLast();
        }

        void read(long offset, byte[] into) {
            for (int done = 0; done < into.length; ) {
                long at = offset + done;
                int from = (int) (at % SECTOR_BYTES);
                int count = Math.min(SECTOR_BYTES - from, into.length - done);
                System.arraycopy(sector(at / SECTOR_BYTES), from, into, done, count);
                done += count;
            }
        }

        void write(long offset, byte[] bytes, int count) {
            for (int done = 0; done < count; done += SECTOR_BYTES) {
                written.computeIfAbsent((offset + done) / SECTOR_BYTES, number -> new ArrayList<>())
                        .add(Arrays.copyOfRange(bytes, done, done + SECTOR_BYTES));
            }
            length = Math.max(length, offset + count);
        }

        void sync() {
            written.forEach((number, versions) -> synced.put(number, versions.getLast()));
            written.clear();
            syncedLength = length;
        }

        void lose(Random random, double kept) {
            written.forEach((number, versions) -> {
                if (random.nextDouble() < kept) {
                    synced.put(number, versions.get(random.nextInt(versions.size())));
                }
            });
            written.clear();
            length = random.nextBoolean() ? length : syncedLength;
            syncedLength = length;
        }
    }

    private final class Handle implements BlockFile {
        private final Content content;

        Handle(Content content) {
            this.content = content;
        }

        @Override
        public void read(long offset, byte[] into) throws IOException {
            beforeRead.run();
            synchronized (SimulatedDisk.this) {
                if (operationsLeft == 0) {
                    throw new IOException("the power is off");
                }
                if (offset + into.length > content.length) {
                    throw new EOFException("the file has " + content.length + " bytes");
                }
                content.read(offset, into);
            }
        }

        @Override
        public void write(long offset, byte[] from, int length) throws IOException {
            synchronized (SimulatedDisk.this) {
                if (operationsLeft > 0) {
                    content.write(offset, from, length);
                }
                change();
            }
        }

        @Override
        public long length() {
            synchronized (SimulatedDisk.this) {
                return content.length;
            }
        }

        @Override
        public void resize(long length) throws IOException {
            synchronized (SimulatedDisk.this) {
                change();
                content.length = length;
            }
        }

        @Override
        public void sync() throws IOException {
            synchronized (SimulatedDisk.this) {
                change();
                if (!ignoresSyncs) {
                    content.sync();
                }
            }
        }

        @Override
        public void close() {
            // there is no lock, and unsynced changes remain
        }
    }
}
