/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * In-memory disk that loses power after a number of operations. Each write that was not synced is then kept completely,
 * partly or not at all, independently of other writes.
 */
final class CrashDisk {
    private static final int SECTOR = 512;

    private final Map<String, Content> files = new TreeMap<>();
    private final Random random;
    private long operationsLeft = Long.MAX_VALUE;
    private long capacityBytes = Long.MAX_VALUE;
    private boolean syncing = true;

    /** A write, or a truncation if there is no data. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Change(long at, byte[] data) {}

    /** Content of a file. The array never shrinks. */
    private static final class Image {
        private byte[] bytes = new byte[1 << 12];
        private int size;

        void write(int at, byte[] data, int offset, int count) {
            if (at + count > bytes.length) {
                bytes = Arrays.copyOf(bytes, Math.max(at + count, bytes.length * 2));
            }
            System.arraycopy(data, offset, bytes, at, count);
            size = Math.max(size, at + count);
        }

        void cut(int length) {
            if (length < size) {
                Arrays.fill(bytes, length, size, (byte) 0);
            }
            size = length;
        }

        void become(Image other) {
            bytes = other.bytes.clone();
            size = other.size;
        }
    }

    /** Visible content of a file, its durable content, and the changes between them. */
    private static final class Content {
        private final Image visible = new Image();
        private final Image durable = new Image();
        private final List<Change> unsynced = new ArrayList<>();
    }

    CrashDisk(Random random) {
        this.random = random;
    }

    synchronized void losePowerAfter(long operations) {
        operationsLeft = operations;
    }

    synchronized void setCapacity(long bytes) {
        capacityBytes = bytes;
    }

    synchronized long freeBytes() {
        return capacityBytes
                - files.values().stream().mapToLong(file -> file.visible.size).sum();
    }

    /** Makes all later syncs do nothing. */
    synchronized void forgetSyncs() {
        syncing = false;
    }

    /** Restores power. */
    synchronized void restart() {
        operationsLeft = Long.MAX_VALUE;
        for (Content file : files.values()) {
            Collections.shuffle(file.unsynced, random);
            for (Change change : file.unsynced) {
                int fate = random.nextInt(3);
                if (fate != 0) {
                    apply(file.durable, change, fate == 1);
                }
            }
            file.unsynced.clear();
            file.visible.become(file.durable);
        }
    }

    private void apply(Image to, Change change, boolean whole) {
        byte[] data = change.data();
        if (data.length == 0) {
            to.cut((int) change.at());
            return;
        }
        for (int done = 0; done < data.length; done += SECTOR) {
            if (whole || random.nextBoolean()) {
                to.write((int) change.at() + done, data, done, Math.min(SECTOR, data.length - done));
            }
        }
    }

    private void operation() throws IOException {
        if (operationsLeft <= 0) {
            throw new IOException("no power");
        }
        operationsLeft--;
    }

    private Content file(String name) {
        return files.computeIfAbsent(name, any -> new Content());
    }

    synchronized boolean exists(String name) {
        return files.containsKey(name);
    }

    synchronized long size(String name) {
        return file(name).visible.size;
    }

    synchronized int read(String name, ByteBuffer target, long at) {
        Image visible = file(name).visible;
        if (at >= visible.size) {
            return -1;
        }
        int count = (int) Math.min(target.remaining(), visible.size - at);
        target.put(visible.bytes, (int) at, count);
        return count;
    }

    synchronized int write(String name, ByteBuffer source, long at) throws IOException {
        operation();
        if (at + source.remaining() - size(name) > freeBytes()) {
            throw new IOException("No space left on device");
        }
        byte[] data = new byte[source.remaining()];
        source.get(data);
        if (data.length > 0) {
            change(file(name), new Change(at, data));
        }
        return data.length;
    }

    synchronized void truncate(String name, long size) throws IOException {
        operation();
        Content file = file(name);
        if (size < file.visible.size) {
            change(file, new Change(size, new byte[0]));
        }
    }

    private void change(Content file, Change change) {
        apply(file.visible, change, true);
        file.unsynced.add(change);
    }

    synchronized void sync(String name) throws IOException {
        operation();
        if (syncing) {
            Content file = file(name);
            file.unsynced.forEach(change -> apply(file.durable, change, true));
            file.unsynced.clear();
        }
    }
}
