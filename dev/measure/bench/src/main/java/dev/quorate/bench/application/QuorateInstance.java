/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench.application;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.function.Consumer;

/** An instance that uses Quorate's library. */
record QuorateInstance(Quorate store) implements Instance, Sharing {
    static Instance connect(int port) {
        return new QuorateInstance(Quorate.open("http://127.0.0.1:" + port));
    }

    /** Starts the member with the number 1, 2 or 3, and waits for a quorum. */
    static Instance embed(Path folder, int member, int firstPort) {
        String cluster = "m1=http://127.0.0.1:%d,m2=http://127.0.0.1:%d,m3=http://127.0.0.1:%d"
                .formatted(firstPort, firstPort + 1, firstPort + 2);
        return new QuorateInstance(Quorate.open("file:" + folder + "?name=m" + member + "&initial-cluster=" + cluster));
    }

    @Override
    public void create(String key, byte[] value) {
        put(key, value);
    }

    @Override
    public void put(String key, byte[] value) {
        store.put(Bytes.utf8(key), Bytes.copyOf(value));
    }

    @Override
    public long increment(String key) {
        return count(store.update(
                key, now -> Long.toString(now.map(QuorateInstance::count).orElse(0L) + 1)));
    }

    @Override
    public long add(String key) {
        return store.add(key, 1);
    }

    private static long count(Entry entry) {
        return Long.parseLong(entry.text());
    }

    @Override
    public Callable<AutoCloseable> lock(String name) {
        return () -> store.lock(name);
    }

    @Override
    public void subscribe(String key, Consumer<byte[]> callback) {
        var _ = store.watch(
                key,
                changes ->
                        changes.forEach(change -> callback.accept(change.bytes().toArray())));
    }

    @Override
    public Callable<AutoCloseable> permit(String name, int limit) {
        return () -> store.permit(name, limit);
    }

    @Override
    public Callable<AutoCloseable> readWriteLock(String name, boolean writes) {
        return () -> writes ? store.lock(name) : store.readLock(name);
    }
}
