/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import io.grpc.Attributes;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A write that starts while its connection is given up is either sent, or known to be unsent. */
@Timeout(60)
class LateCallTest {
    private static final int PREFACE_BYTES = 24;
    private static final int DATA = 0;
    private static final byte[] EMPTY_SETTINGS = {0, 0, 0, 4, 0, 0, 0, 0, 0};
    private static final byte[] GOAWAY_AFTER_NO_STREAM = {0, 0, 8, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0};

    private static final byte[] GOAWAY_AFTER_ANY_STREAM =
            HexFormat.of().parseHex("000008070000000000" + "7fffffff00000000");
    private static final byte[] LARGE_WINDOWS =
            HexFormat.of().parseHex("000006040000000000" + "000440000000" + "000004080000000000" + "40000000");

    private record End(StatusCode code, boolean unprocessed) {}

    private volatile Runnable beforeStart = () -> {};
    private volatile Runnable beforePick = () -> {};
    private volatile Runnable beforeHeaders = () -> {};
    private ServerSocket port;
    private GrpcChannel channel;

    @BeforeEach
    void open() throws IOException {
        port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        port.setSoTimeout(30_000);
        channel = new GrpcChannel(
                "127.0.0.1:" + port.getLocalPort(),
                GrpcSettings.DEFAULTS,
                (target, tls) ->
                        NettyChannelBuilder.forTarget(target).usePlaintext().intercept(new Steps()));
    }

    @AfterEach
    void close() throws IOException {
        channel.close();
        port.close();
    }

    @Test
    void isSentIfItWaitsForTheConnection() throws Exception {
        CompletableFuture<Void> connected = channel.connect();
        CompletableFuture<End> end = put();
        try (Socket server = accept()) {
            channel.disconnect();
            server.getOutputStream().write(EMPTY_SETTINGS);
            connected.get();
            awaitRequest(server);
        }
        assertThat(end.get()).isEqualTo(new End(StatusCode.UNAVAILABLE, false));
    }

    @Test
    void isSentIfItHasGotItsTransport() throws Exception {
        CompletableFuture<Void> connected = channel.connect();
        CompletableFuture<End> end;
        try (Socket server = accept()) {
            server.getOutputStream().write(EMPTY_SETTINGS);
            connected.get();
            beforeHeaders = channel::disconnect;
            end = put();
            awaitRequest(server);
        }
        assertThat(end.get()).isEqualTo(new End(StatusCode.UNAVAILABLE, false));
    }

    @Test
    void isRefusedAsUnprocessedIfItHasNotStarted() throws Exception {
        CompletableFuture<End> earlier = put();
        try (Socket server = accept()) {
            server.getOutputStream().write(EMPTY_SETTINGS);
            awaitRequest(server);
            beforeStart = channel::disconnect;

            assertThat(put()).isCompletedWithValue(new End(StatusCode.UNAVAILABLE, true));
            assertThat(earlier).isNotDone();
        }
    }

    @Test
    void isUnprocessedIfTheServerEndsTheConnectionFirst() throws Exception {
        CompletableFuture<End> earlier = put();
        try (Socket server = accept()) {
            server.getOutputStream().write(EMPTY_SETTINGS);
            awaitRequest(server);
            beforePick = () -> {
                try {
                    server.getOutputStream().write(GOAWAY_AFTER_NO_STREAM);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                earlier.orTimeout(30, TimeUnit.SECONDS).join();
            };

            assertThat(put().get()).isEqualTo(new End(StatusCode.UNAVAILABLE, true));
        }
    }

    /** The socket is full, so grpc-java has begun some of the calls, but not written their headers. */
    @Test
    void isUnprocessedAfterAGoAwayOnlyIfTheServerNeverGetsIt() throws Exception {
        List<CompletableFuture<End>> ends = new ArrayList<>(List.of(put()));
        Set<Integer> received = new HashSet<>(Set.of(3)); // the first stream ID of grpc-java
        try (Socket server = accept()) {
            server.getOutputStream().write(LARGE_WINDOWS);
            awaitRequest(server);
            while (ends.size() < 24) {
                ends.add(put(Bytes.wrap(new byte[1 << 20])));
                LockSupport.parkNanos(10_000_000); // so that the calls are written one after the other
            }
            server.getOutputStream().write(GOAWAY_AFTER_ANY_STREAM);
            server.shutdownOutput();
            CompletableFuture.allOf(ends.toArray(CompletableFuture<?>[]::new)).get();
            DataInputStream frames = new DataInputStream(server.getInputStream());
            assertThatIOException()
                    .isThrownBy(() -> {
                        while (true) {
                            int length = frames.readInt() >>> 8;
                            frames.skipNBytes(1);
                            received.add(frames.readInt());
                            frames.skipNBytes(length);
                        }
                    })
                    .isInstanceOf(EOFException.class);
        }
        assertThat(received).hasSizeGreaterThan(1);
        for (int call = 0; call < ends.size(); call++) {
            assertThat(ends.get(call).get().unprocessed() && received.contains(2 * call + 3))
                    .as("call %d", call)
                    .isFalse();
        }
    }

    private Socket accept() throws IOException {
        Socket server = port.accept();
        server.setSoTimeout(30_000);
        server.getInputStream().skipNBytes(PREFACE_BYTES);
        return server;
    }

    private CompletableFuture<End> put() {
        return put(Bytes.EMPTY);
    }

    private CompletableFuture<End> put(Bytes request) {
        CompletableFuture<End> end = new CompletableFuture<>();
        CallOptions options = new CallOptions(Map.of(), 0, ResponseMemory.UNLIMITED);
        channel.start(KvMethods.PUT, options, request, new Channel.Listener() {
            @Override
            public void onResponse(Bytes response) {}

            @Override
            public void onEnd(@Nullable EtcdException failure, boolean unprocessed) {
                end.complete(new End(failure == null ? StatusCode.OK : failure.code(), unprocessed));
            }
        });
        return end;
    }

    private static void awaitRequest(Socket server) throws IOException {
        DataInputStream frames = new DataInputStream(server.getInputStream());
        int lengthAndType;
        do {
            lengthAndType = frames.readInt();
            frames.skipNBytes(5L + (lengthAndType >>> 8)); // the flags, the stream's ID and the payload
        } while ((lengthAndType & 0xFF) != DATA);
    }

    /** Runs the test's steps when a call is created, when it starts, and when it has got its transport. */
    private final class Steps extends ClientStreamTracer.Factory implements ClientInterceptor {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
                MethodDescriptor<Q, R> method, io.grpc.CallOptions options, io.grpc.Channel next) {
            beforeStart.run();
            return next.newCall(method, options.withStreamTracerFactory(this));
        }

        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            beforePick.run();
            return new ClientStreamTracer() {
                @Override
                public void streamCreated(Attributes transport, Metadata sent) {
                    beforeHeaders.run();
                }
            };
        }
    }
}
