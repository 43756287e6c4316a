/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.memory.Outboxes;
import dev.quorate.api.message.LeaseMessages;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.rpc.LeaseMethods;
import dev.quorate.wire.rpc.RpcTable;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Call of {@code etcdserverpb.Lease/LeaseKeepAlive}. Responds in the order of the requests. It asks gRPC for the next
 * one only while fewer than {@link Leases#renewalsAtOnce} are pending and the connection is writable, so a slow client
 * costs no memory.
 */
final class KeepAliveCall extends ServerCall.Listener<Bytes> {
    private static final int RESPONSE_BYTES = 64;

    /**
     * Handler of the calls.
     *
     * @param admission checks calls and returns the services for them
     * @param metrics counts failed streams
     * @param outboxes counts unsent responses
     */
    record Method(CallAdmission admission, StreamMetrics metrics, Outboxes outboxes)
            implements ServerCallHandler<Bytes, Bytes> {
        @Override
        public ServerCall.Listener<Bytes> startCall(ServerCall<Bytes, Bytes> call, Metadata headers) {
            Status refusal = admission.refusal(RpcTable.LEASE_KEEP_ALIVE, headers);
            if (refusal != null) {
                call.close(refusal, new Metadata());
                return new ServerCall.Listener<>() {};
            }
            call.sendHeaders(new Metadata());
            call.request(1);
            return new KeepAliveCall(
                    call, this, admission.streamServicesFor(call, headers).leases());
        }
    }

    private final ServerCall<Bytes, Bytes> call;
    private final CallAdmission admission;
    private final StreamOutput output;
    private final StreamMetrics metrics;
    private final Leases leases;
    private final ReplyQueue replies = ReplyQueue.ofThisLoop();
    // Confined to the event loop.
    private final Queue<CompletableFuture<LeaseKeepAliveResponse>> pending = new ArrayDeque<>();
    private boolean requested = true;
    private boolean halfClosed;
    private boolean ended;

    private KeepAliveCall(ServerCall<Bytes, Bytes> call, Method method, Leases leases) {
        this.call = call;
        this.admission = method.admission();
        this.metrics = method.metrics();
        this.leases = leases;
        this.output = new StreamOutput(call, method.outboxes(), this::requestNext);
    }

    @Override
    public void onMessage(Bytes message) {
        Status refusal = admission.refusal(message);
        if (refusal != null) {
            end(refusal);
            return;
        }
        requested = false;
        CompletableFuture<LeaseKeepAliveResponse> renewal = renew(message);
        pending.add(renewal);
        renewal.whenComplete((response, failure) -> replies.offer(call, this::sendFinished));
        requestNext();
    }

    private CompletableFuture<LeaseKeepAliveResponse> renew(Bytes message) {
        try {
            return leases.keepAlive(
                    LeaseMethods.KEEP_ALIVE.request().decode(message).id());
        } catch (MalformedProtoException e) {
            metrics.receiveFailed(StreamMetrics.KEEP_ALIVE);
            return CompletableFuture.failedFuture(e);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void sendFinished() {
        while (!pending.isEmpty() && pending.element().isDone()) {
            CompletableFuture<LeaseKeepAliveResponse> renewal = pending.remove();
            Throwable failure = renewal.handle((response, thrown) -> thrown).join();
            send(failure == null ? renewal.join() : null, failure);
        }
    }

    private void send(@Nullable LeaseKeepAliveResponse response, @Nullable Throwable failure) {
        if (ended) {
            return;
        }
        if (failure != null || response == null) {
            end(failure == null ? Status.UNKNOWN : Failures.statusOfStream(failure));
            return;
        }
        ProtoWriter writer = new ProtoWriter(RESPONSE_BYTES);
        LeaseMessages.write(writer, response);
        output.add(RESPONSE_BYTES);
        call.sendMessage(writer.toBytes());
        if (halfClosed && pending.isEmpty()) {
            end(Status.OK);
        } else {
            requestNext();
        }
    }

    private void requestNext() {
        if (!ended && !requested && pending.size() < leases.renewalsAtOnce() && output.hasRoom()) {
            requested = true;
            call.request(1);
        }
    }

    @Override
    public void onReady() {
        output.onReady();
    }

    @Override
    public void onHalfClose() {
        halfClosed = true;
        if (pending.isEmpty()) {
            end(Status.OK);
        }
    }

    @Override
    public void onComplete() {
        output.close();
    }

    @Override
    public void onCancel() {
        output.close();
        ended = true;
    }

    private void end(Status status) {
        if (!ended) {
            ended = true;
            call.close(status, new Metadata());
        }
    }
}
