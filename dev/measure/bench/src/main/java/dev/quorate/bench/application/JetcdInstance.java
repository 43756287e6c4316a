/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench.application;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import java.nio.charset.StandardCharsets;
import java.util.List;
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

    /** A transaction that loses its comparison returns the current value, which saves the next attempt a read. */
    @Override
    public long increment(String key) throws InterruptedException, ExecutionException {
        KV kv = client.getKVClient();
        ByteSequence name = bytes(key);
        List<KeyValue> now = kv.get(name).get().getKvs();
        while (true) {
            long revision = now.isEmpty() ? 0 : now.get(0).getModRevision();
            long count =
                    now.isEmpty() ? 0 : Long.parseLong(now.get(0).getValue().toString(StandardCharsets.UTF_8));
            TxnResponse swap = kv.txn()
                    .If(new Cmp(name, Cmp.Op.EQUAL, CmpTarget.modRevision(revision)))
                    .Then(Op.put(name, bytes(Long.toString(count + 1)), PutOption.DEFAULT))
                    .Else(Op.get(name, GetOption.DEFAULT))
                    .commit()
                    .get();
            if (swap.isSucceeded()) {
                return count + 1;
            }
            now = swap.getGetResponses().get(0).getKvs();
        }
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
        var _ = client.getWatchClient()
                .watch(bytes(key), WatchOption.builder().withCreateNotify(true).build(), response -> {
                    ready.countDown();
                    response.getEvents()
                            .forEach(event -> callback.accept(
                                    event.getKeyValue().getValue().getBytes()));
                });
        ready.await();
    }
}
