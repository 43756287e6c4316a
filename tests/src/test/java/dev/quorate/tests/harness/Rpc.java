/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.quorate.wire.etcdserverpb.CompactionRequest;
import dev.quorate.wire.etcdserverpb.CompactionResponse;
import dev.quorate.wire.etcdserverpb.DefragmentRequest;
import dev.quorate.wire.etcdserverpb.DefragmentResponse;
import dev.quorate.wire.etcdserverpb.DeleteRangeRequest;
import dev.quorate.wire.etcdserverpb.DeleteRangeResponse;
import dev.quorate.wire.etcdserverpb.HashKVRequest;
import dev.quorate.wire.etcdserverpb.HashKVResponse;
import dev.quorate.wire.etcdserverpb.LeaseGrantRequest;
import dev.quorate.wire.etcdserverpb.LeaseGrantResponse;
import dev.quorate.wire.etcdserverpb.LeaseLeasesRequest;
import dev.quorate.wire.etcdserverpb.LeaseLeasesResponse;
import dev.quorate.wire.etcdserverpb.LeaseRevokeRequest;
import dev.quorate.wire.etcdserverpb.LeaseRevokeResponse;
import dev.quorate.wire.etcdserverpb.MemberAddRequest;
import dev.quorate.wire.etcdserverpb.MemberAddResponse;
import dev.quorate.wire.etcdserverpb.MemberListRequest;
import dev.quorate.wire.etcdserverpb.MemberListResponse;
import dev.quorate.wire.etcdserverpb.MemberRemoveRequest;
import dev.quorate.wire.etcdserverpb.MemberRemoveResponse;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.PutResponse;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import dev.quorate.wire.etcdserverpb.TxnResponse;
import dev.quorate.wire.etcdserverpb.WatchCreateRequest;
import dev.quorate.wire.etcdserverpb.WatchRequest;
import dev.quorate.wire.etcdserverpb.WatchResponse;
import dev.quorate.wire.mvccpb.Event;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** gRPC channels, and calls to etcd services. The type of the request selects the method. */
public final class Rpc {
    private record Method(String name, Message response) {}

    private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[] {0});
    private static final Map<Class<?>, Method> METHODS = Map.ofEntries(
            method(PutRequest.class, "KV/Put", PutResponse.getDefaultInstance()),
            method(DeleteRangeRequest.class, "KV/DeleteRange", DeleteRangeResponse.getDefaultInstance()),
            method(TxnRequest.class, "KV/Txn", TxnResponse.getDefaultInstance()),
            method(RangeRequest.class, "KV/Range", RangeResponse.getDefaultInstance()),
            method(CompactionRequest.class, "KV/Compact", CompactionResponse.getDefaultInstance()),
            method(LeaseGrantRequest.class, "Lease/LeaseGrant", LeaseGrantResponse.getDefaultInstance()),
            method(LeaseRevokeRequest.class, "Lease/LeaseRevoke", LeaseRevokeResponse.getDefaultInstance()),
            method(LeaseLeasesRequest.class, "Lease/LeaseLeases", LeaseLeasesResponse.getDefaultInstance()),
            method(MemberAddRequest.class, "Cluster/MemberAdd", MemberAddResponse.getDefaultInstance()),
            method(MemberListRequest.class, "Cluster/MemberList", MemberListResponse.getDefaultInstance()),
            method(MemberRemoveRequest.class, "Cluster/MemberRemove", MemberRemoveResponse.getDefaultInstance()),
            method(HashKVRequest.class, "Maintenance/HashKV", HashKVResponse.getDefaultInstance()),
            method(DefragmentRequest.class, "Maintenance/Defragment", DefragmentResponse.getDefaultInstance()));

    private Rpc() {}

    /** Opens a channel without TLS that accepts responses of any size. The caller shuts it down. */
    public static ManagedChannel channel(String endpoint) {
        return channelBuilder(endpoint).build();
    }

    /** Returns the builder of {@link #channel}, for further options. */
    public static NettyChannelBuilder channelBuilder(String endpoint) {
        return NettyChannelBuilder.forTarget(endpoint).usePlaintext().maxInboundMessageSize(Integer.MAX_VALUE);
    }

    private static Map.Entry<Class<?>, Method> method(Class<?> request, String name, Message response) {
        return Map.entry(request, new Method("etcdserverpb." + name, response));
    }

    public static Message call(ManagedChannel channel, Message request) {
        return call(channel, request, 60_000);
    }

    /**
     * Makes a unary call.
     *
     * @param channel connection to the server
     * @param request the request, whose type selects the method
     * @param millisMax deadline in milliseconds
     * @return the response
     */
    public static Message call(ManagedChannel channel, Message request, int millisMax) {
        Method method = Objects.requireNonNull(METHODS.get(request.getClass()));
        return ClientCalls.blockingUnaryCall(
                channel,
                descriptor(MethodDescriptor.MethodType.UNARY, method.name(), request, method.response()),
                CallOptions.DEFAULT.withDeadlineAfter(millisMax, TimeUnit.MILLISECONDS),
                request);
    }

    private static <A extends Message> MethodDescriptor<Message, A> descriptor(
            MethodDescriptor.MethodType type, String name, Message request, A response) {
        return MethodDescriptor.<Message, A>newBuilder()
                .setType(type)
                .setFullMethodName(name)
                .setRequestMarshaller(ProtoUtils.marshaller(request.getDefaultInstanceForType()))
                .setResponseMarshaller(ProtoUtils.marshaller(response))
                .build();
    }

    /** Watches all keys and returns the events between two revisions, both inclusive. */
    public static List<Event> history(ManagedChannel channel, long from, long to) {
        List<Event> events = new ArrayList<>();
        CompletableFuture<Void> done = new CompletableFuture<>();
        WatchRequest request = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ALL_KEYS)
                        .setRangeEnd(ALL_KEYS)
                        .setStartRevision(from))
                .build();
        StreamObserver<Message> requests = ClientCalls.asyncBidiStreamingCall(
                channel.newCall(
                        descriptor(
                                MethodDescriptor.MethodType.BIDI_STREAMING,
                                "etcdserverpb.Watch/Watch",
                                request,
                                WatchResponse.getDefaultInstance()),
                        CallOptions.DEFAULT),
                new StreamObserver<WatchResponse>() {
                    @Override
                    public void onNext(WatchResponse response) {
                        events.addAll(response.getEventsList());
                        if (response.getCanceled()) {
                            done.completeExceptionally(new AssertionError("the watch was canceled: " + response));
                        }
                        if (!events.isEmpty() && events.getLast().getKv().getModRevision() >= to) {
                            done.complete(null);
                        }
                    }

                    @Override
                    public void onError(Throwable t) {
                        done.completeExceptionally(t);
                    }

                    @Override
                    public void onCompleted() {
                        done.completeExceptionally(new AssertionError("the watch stream was closed"));
                    }
                });
        requests.onNext(request);
        done.orTimeout(60, TimeUnit.SECONDS).join();
        requests.onCompleted();
        return events;
    }
}
