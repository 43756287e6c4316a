/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Compressed requests on one event loop, with a pool that runs a task only when the test says so. */
@Timeout(60)
class InflationTest {
    private static final int BYTES_MAX = 1 << 20;
    private static final Context.Key<String> NAME = Context.key("name");

    private final EventExecutor loop = new DefaultEventExecutor();
    private final Queue<Runnable> pool = new ConcurrentLinkedQueue<>();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private volatile boolean poolFull;
    private final Inflation inflation = new Inflation(BYTES_MAX, task -> {
        if (poolFull) {
            throw new RejectedExecutionException();
        }
        pool.add(task);
    });

    InflationTest() {
        ReplyQueue.open(loop, new CallGuard(fault -> events.add("fault")));
    }

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @Test
    void servesOtherCallsWhileALongRequestIsInflatedAndKeepsTheOrder() throws Exception {
        ServerCall.Listener<Bytes> stream = start("stream");
        send(stream, gzip(BYTES_MAX));
        send(stream, gzip(1));
        send(stream, Bytes.utf8("plain"));
        loop.submit(stream::onHalfClose).get();
        send(start("short"), gzip(10));
        assertThat(events).containsExactly("short 10");

        runPool();
        assertThat(events).containsExactly("short 10", "stream " + BYTES_MAX, "stream 1", "stream 5", "stream ends");
    }

    @Test
    void inflatesOneRequestAtATimeAndNoneOfACancelledCall() throws Exception {
        List<ServerCall.Listener<Bytes>> calls = List.of(start("a"), start("b"), start("c"));
        for (ServerCall.Listener<Bytes> call : calls) {
            send(call, gzip(100_000));
        }
        assertThat(pool).hasSize(1);
        loop.submit(calls.get(0)::onCancel).get();
        loop.submit(calls.get(1)::onCancel).get();

        runPool();
        runPool();
        assertThat(events).containsExactly("c 100000");
        assertThat(pool).isEmpty();
    }

    @Test
    void refusesWhatIsTooLargeOrCorruptOrFindsThePoolFull() throws Exception {
        send(start("large"), gzip(BYTES_MAX + 1));
        runPool();
        send(start("cut"), gzip(10).slice(0, 12));
        poolFull = true;
        send(start("late"), gzip(100_000));
        assertThat(events).containsExactly("large RESOURCE_EXHAUSTED", "cut INTERNAL", "late UNKNOWN");
    }

    private void runPool() throws Exception {
        pool.remove().run();
        loop.submit(() -> {}).get();
    }

    private void send(ServerCall.Listener<Bytes> call, Bytes message) throws Exception {
        loop.submit(() -> call.onMessage(message)).get();
    }

    private static Bytes gzip(int length) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
            out.write(new byte[length]);
        }
        return Bytes.wrap(bytes.toByteArray());
    }

    private ServerCall.Listener<Bytes> start(String name) throws Exception {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("grpc-encoding", Metadata.ASCII_STRING_MARSHALLER), "gzip");
        ServerCall.Listener<Bytes> handler = new ServerCall.Listener<>() {
            @Override
            public void onMessage(Bytes message) {
                Status refusal = new RawMarshaller(BYTES_MAX).refusal(message);
                events.add(name + " " + (refusal == null ? String.valueOf(message.length()) : refusal.getCode()));
            }

            @Override
            public void onHalfClose() {
                events.add(NAME.get() + " ends"); // the health service needs the context of the call
            }
        };
        return loop.submit(Context.ROOT
                        .withValue(NAME, name)
                        .wrap(() -> inflation.interceptCall(new Call(), headers, (call, metadata) -> handler)))
                .get();
    }

    private static final class Call extends ServerCall<Bytes, Bytes> {
        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(Bytes message) {}

        @Override
        public void close(Status status, Metadata trailers) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<Bytes, Bytes> getMethodDescriptor() {
            throw new UnsupportedOperationException();
        }
    }
}
