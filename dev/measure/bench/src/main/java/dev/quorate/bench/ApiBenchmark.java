/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench;

import dev.quorate.Quorate;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** Blocking, linearizable gets and puts of text with 256 bytes. {@link ApiComparison} runs them. */
@State(Scope.Benchmark)
public class ApiBenchmark {
    private static final String VALUE = "v".repeat(256);
    private static final String READ_KEY = "bench/read";

    @Param("mem:")
    public String url = "";

    @Param("false")
    public boolean jetcd;

    private Function<String, Object> get = key -> key;
    private Function<String, Object> put = key -> key;
    private Runnable close = () -> {};

    /** The key that one thread writes. */
    @State(Scope.Thread)
    public static class Own {
        private static final AtomicInteger THREADS = new AtomicInteger();
        final String key = "bench/" + THREADS.incrementAndGet();
    }

    /** Opens the store and writes the key to read. */
    @Setup
    public void open() {
        if (jetcd) {
            Client client = Client.builder().endpoints(url).build();
            KV kv = client.getKVClient();
            get = key -> kv.get(bytes(key)).join().getKvs().get(0).getValue().toString(StandardCharsets.UTF_8);
            put = key -> kv.put(bytes(key), bytes(VALUE)).join().getHeader().getRevision();
            close = client::close;
        } else {
            Quorate store = Quorate.open(url);
            get = key -> store.get(key).orElseThrow().text();
            put = key -> store.put(key, VALUE);
            close = store::close;
        }
        var _ = put.apply(READ_KEY);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    /** Closes the store. */
    @TearDown
    public void close() {
        close.run();
    }

    /** Reads one key again and again. */
    @Benchmark
    public Object get() {
        return get.apply(READ_KEY);
    }

    /** Overwrites the key of the thread. */
    @Benchmark
    public Object put(Own own) {
        return put.apply(own.key);
    }
}
