/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.message.LeaseMessages;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.proxy.service.Upstream;
import dev.quorate.raft.spi.contract.KeepAliveTimers;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Runs against a server that records the calls. The test sends the responses. */
@Timeout(60)
class GrpcUpstreamTest {
    /** A message that the server has received. */
    private record Received(ServerCall<Bytes, Bytes> call, Metadata headers, Bytes message) {
        void renewed(long id) {
            ProtoWriter writer = new ProtoWriter();
            LeaseMessages.write(writer, new LeaseKeepAliveResponse(ResponseHeader.ofRevision(1), id, 60));
            call.sendMessage(writer.toBytes());
        }

        void respond(boolean created, long revision, Events events) {
            ProtoWriter writer = new ProtoWriter();
            WatchMessages.write(
                    writer,
                    new WatchResponse(ResponseHeader.ofRevision(revision), 0, created, false, 0, "", false, events));
            call.sendMessage(writer.toBytes());
        }

        void fragment(boolean more, long... revisions) {
            List<Bytes> events = Arrays.stream(revisions)
                    .mapToObj(revision -> new KeyValue(Bytes.utf8("a"), 1, revision, 1, Bytes.EMPTY, 0))
                    .map(kv -> Events.encode(EventType.PUT, kv.encode(), null))
                    .toList();
            call.sendMessage(WatchMethods.WATCH
                    .response()
                    .encode(new WatchResponse(
                            ResponseHeader.ofRevision(10), 0, false, false, 0, "", more, Events.ofEncoded(events))));
        }

        void put(long revision, int valueBytes) {
            KeyValue kv = new KeyValue(Bytes.utf8("a"), revision, revision, 1, Bytes.wrap(new byte[valueBytes]), 0);
            respond(false, revision, Events.ofEncoded(List.of(Events.encode(EventType.PUT, kv.encode(), null))));
        }
    }

    private static final class Raw implements MethodDescriptor.Marshaller<Bytes> {
        @Override
        public InputStream stream(Bytes message) {
            return new ByteArrayInputStream(message.toArray());
        }

        @Override
        public Bytes parse(InputStream stream) {
            try {
                return Bytes.wrap(stream.readAllBytes());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private final BlockingQueue<Received> received = new LinkedBlockingQueue<>();
    private final MemoryBudget memory = new MemoryBudget(32 << 20);
    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    private Server server;
    private GrpcUpstream upstream;

    @BeforeEach
    void start() throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .directExecutor()
                .maxInboundMetadataSize(1 << 20)
                .fallbackHandlerRegistry(new HandlerRegistry() {
                    @Override
                    public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
                            String name, @Nullable String authority) {
                        // The client's timer probes a slow server. UNIMPLEMENTED shows it that the server is alive.
                        boolean probe = name.endsWith("Health/Check") || name.endsWith("Cluster/MemberList");
                        return probe ? null : method(name);
                    }
                })
                .build()
                .start();
        upstream = new GrpcUpstream(
                List.of("http://127.0.0.1:" + server.getPort()),
                Duration.ZERO,
                new ConnectionSettings(null, Duration.ZERO, Duration.ZERO, false, 1000, 16 << 20),
                memory,
                tasks::add);
    }

    @AfterEach
    void stop() {
        upstream.services().close();
        server.shutdownNow();
    }

    private ServerMethodDefinition<Bytes, Bytes> method(String name) {
        return ServerMethodDefinition.create(
                MethodDescriptor.<Bytes, Bytes>newBuilder()
                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                        .setFullMethodName(name)
                        .setRequestMarshaller(new Raw())
                        .setResponseMarshaller(new Raw())
                        .build(),
                this::listen);
    }

    private ServerCall.Listener<Bytes> listen(ServerCall<Bytes, Bytes> call, Metadata headers) {
        call.sendHeaders(new Metadata());
        call.request(100);
        return new ServerCall.Listener<Bytes>() {
            @Override
            public void onMessage(Bytes message) {
                received.add(new Received(call, headers, message));
            }
        };
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void enablesTcpKeepAlive() throws InterruptedException, IOException {
        CompletableFuture<LeaseKeepAliveResponse> renewal =
                upstream.leases(Caller.client("", "", "")).keepAlive(7);
        received.take().renewed(7);
        renewal.join();

        KeepAliveTimers.assertDialled(server.getPort());
    }

    @Test
    void hasOneRenewalOfALeaseInFlight() throws InterruptedException {
        Caller one = Caller.client("", "", "10.0.0.1:1");
        Caller two = Caller.client("", "", "10.0.0.2:1");
        CompletableFuture<LeaseKeepAliveResponse> first = upstream.leases(one).keepAlive(7);
        Received seven = received.take();
        CompletableFuture<LeaseKeepAliveResponse> second = upstream.leases(two).keepAlive(7);
        CompletableFuture<LeaseKeepAliveResponse> other = upstream.leases(two).keepAlive(8);
        Received eight = received.take();
        assertThat(idOf(seven)).isEqualTo(7);
        assertThat(idOf(eight)).isEqualTo(8);
        assertThat(eight.call()).isSameAs(seven.call());
        seven.renewed(7);
        eight.renewed(8);
        received.take().renewed(7);
        assertThat(first.join().ttlSeconds()).isEqualTo(60);
        assertThat(second.join().id()).isEqualTo(7);
        assertThat(other.join().id()).isEqualTo(8);
    }

    private static long idOf(Received renewal) {
        return LeaseMessages.keepAliveRequest(new ProtoReader(renewal.message()))
                .id();
    }

    @Test
    void aRefusedRenewalDoesNotFailOtherRenewals() throws InterruptedException {
        Caller caller = Caller.client("token", "", "");
        CompletableFuture<LeaseKeepAliveResponse> refused =
                upstream.leases(caller).keepAlive(7);
        CompletableFuture<LeaseKeepAliveResponse> other =
                upstream.leases(caller).keepAlive(8);
        received.take();
        received.take()
                .call()
                .close(Status.PERMISSION_DENIED.withDescription("etcdserver: permission denied"), new Metadata());
        received.take().renewed(8);
        assertThat(other.join().id()).isEqualTo(8);
        assertThatThrownBy(refused::join).hasMessageContaining("etcdserver: permission denied");
    }

    @Test
    void watchersMissNothingWhenTheirResponsesDoNotFitTogether() throws InterruptedException {
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        WatchCreateRequest request = WatchCreateRequest.of(KeyRange.single(Bytes.utf8("a")));
        List<Received> calls = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            upstream.watch(Caller.TRUSTED, request.from(5), new Upstream.Responses() {
                @Override
                public void onResponse(WatchResponse response) {
                    seen.add(
                            response.created()
                                    ? "created"
                                    : "revision " + response.header().revision());
                }

                @Override
                public void onEnd(Throwable cause) {
                    seen.add(cause.toString());
                }
            });
            Received call = received.take();
            call.respond(true, 10, Events.EMPTY);
            call.put(5, 1);
            assertThat(List.of(seen.take(), seen.take())).containsExactly("created", "revision 5");
            calls.add(call);
        }
        calls.forEach(call -> call.put(6, 3 << 20)); // above the window, so that the responses interleave
        for (int missing = calls.size(); missing > 0; ) {
            Runnable reopen = tasks.poll(10, TimeUnit.MILLISECONDS);
            if (reopen != null) {
                reopen.run();
                Received call = received.take();
                assertThat(WatchMessages.request(new ProtoReader(call.message())))
                        .isEqualTo(new WatchCreateRequest(request.range(), 6, false, List.of(), false, 0, true));
                call.respond(true, 10, Events.EMPTY);
                call.put(6, 3 << 20);
            }
            for (; !seen.isEmpty(); missing--) {
                assertThat(seen.take()).isEqualTo("revision 6");
            }
        }
        assertThat(memory.share(MemoryBudget.Use.WATCHES).refusals()).isPositive();
        assertThat(memory.share(MemoryBudget.Use.WATCHES).usedBytes()).isZero();
    }

    @Test
    void passesOnTheCompleteRevisionsOfEachFragment() throws InterruptedException {
        BlockingQueue<Object> seen = new LinkedBlockingQueue<>();
        WatchCreateRequest request = WatchCreateRequest.of(KeyRange.single(Bytes.utf8("a")));
        upstream.watch(Caller.TRUSTED, request.from(5), new Upstream.Responses() {
            @Override
            public void onResponse(WatchResponse response) {
                seen.add(response.events().stream()
                        .map(event -> event.kv().modRevision())
                        .toList());
            }

            @Override
            public void onEnd(Throwable cause) {
                seen.add(cause);
            }
        });
        Received call = received.take();
        call.respond(true, 10, Events.EMPTY);
        assertThat(seen.take()).isEqualTo(List.of());
        call.fragment(true, 5, 6, 7);
        assertThat(seen.take()).isEqualTo(List.of(5L, 6L));
        call.fragment(true, 7);
        call.fragment(false, 7, 8);
        assertThat(seen.take()).isEqualTo(List.of(7L, 7L, 7L, 8L));
        assertThat(memory.share(MemoryBudget.Use.WATCHES).usedBytes()).isZero();
    }

    @Test
    void refusesSnapshotsBeyondTheShareForResponses() throws InterruptedException {
        CompletableFuture<SnapshotStream> first =
                upstream.services().maintenance().snapshot();
        Received call = received.take();
        assertThatThrownBy(upstream.services().maintenance().snapshot()::join)
                .hasMessageContaining("etcdserver: too many requests");
        call.call().close(Status.OK, new Metadata());
        first.join().close();
        assertThat(memory.share(MemoryBudget.Use.RESPONSES).usedBytes()).isZero();
    }

    @Test
    void passesTheTokenOfTheCaller() throws InterruptedException {
        CompletableFuture<?> put =
                upstream.kv(Caller.client("ann.1", "", "")).put(PutRequest.of(Bytes.utf8("a"), Bytes.utf8("b")));
        Received call = received.take();
        assertThat(call.headers().get(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER)))
                .isEqualTo("ann.1");
        call.call().close(Status.INVALID_ARGUMENT.withDescription("etcdserver: some reason"), new Metadata());
        assertThat(put.handle((response, failure) -> EtcdException.causeOf(failure))
                        .join())
                .isInstanceOfSatisfying(EtcdException.class, failure -> {
                    assertThat(failure.code()).isEqualTo(StatusCode.INVALID_ARGUMENT);
                    assertThat(failure).hasMessage("etcdserver: some reason");
                });
    }

    @Test
    void refusesRequestsThatAreTooLarge() {
        assertThatThrownBy(() -> upstream.kv(Caller.TRUSTED)
                        .put(PutRequest.of(Bytes.utf8("a"), Bytes.wrap(new byte[1000])))
                        .join())
                .hasMessageContaining("trying to send message larger than max (1006 vs. 1000)");
    }

    @Test
    void closesTheOldestRenewalsWhenTheirTokensAreTooLong() throws InterruptedException {
        CompletableFuture<?> oldest =
                upstream.leases(Caller.client("first", "", "")).keepAlive(7);
        received.take();
        for (int i = 0; i < 70; i++) {
            upstream.leases(Caller.client(i + "t".repeat(64_000), "", "")).keepAlive(8);
        }
        assertThatThrownBy(oldest::get).hasMessageContaining("context canceled");
    }
}
