/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench.application;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.WatchOption;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;

/** An instance that uses etcd through jetcd. */
record JetcdInstance(Client client) implements Instance {
    /** Outlasts any run, so that no renewal is needed. */
    private static final long TTL_SECONDS = 86_400;

    static Instance connect(int port) {
        return new JetcdInstance(
                Client.builder().endpoints("http://127.0.0.1:" + port).build());
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    @Override
    public void create(String key, byte[] value) throws InterruptedException, ExecutionException {
        put(key, value);
    }

    @Override
    public void put(String key, byte[] value) throws InterruptedException, ExecutionException {
        client.getKVClient().put(bytes(key), ByteSequence.from(value)).get();
    }

    /** Each thread keeps one lease, like a session of etcd's Go client. */
    @Override
    public Callable<AutoCloseable> lock(String name) throws InterruptedException, ExecutionException {
        long lease = client.getLeaseClient().grant(TTL_SECONDS).get().getID();
        return () -> {
            ByteSequence key =
                    client.getLockClient().lock(bytes(name), lease).get().getKey();
            return () -> client.getLockClient().unlock(key).get();
        };
    }

    @Override
    public void subscribe(String key, Consumer<byte[]> callback) throws InterruptedException {
        CountDownLatch ready = new CountDownLatch(1);
        var unused = client.getWatchClient()
                .watch(bytes(key), WatchOption.builder().withCreateNotify(true).build(), response -> {
                    ready.countDown();
                    response.getEvents()
                            .forEach(event -> callback.accept(
                                    event.getKeyValue().getValue().getBytes()));
                });
        ready.await();
    }
}
