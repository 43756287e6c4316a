/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.memory.Outboxes;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.security.SnapshotToken;
import dev.quorate.wire.rpc.RpcTable;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Call of {@code etcdserverpb.Watch/Watch}. Takes responses from the {@link WatchStream} only while the connection can
 * send them; the stream bounds the memory of pending ones. Stays open after the client has half-closed it.
 */
final class WatchCall extends ServerCall.Listener<Bytes> implements ReplyQueue.Reply {
    /**
     * Handler of the calls.
     *
     * @param admission checks calls and returns the services for them
     * @param metrics measures the responses
     * @param outboxes counts unsent responses
     */
    record Method(CallAdmission admission, StreamMetrics metrics, Outboxes outboxes)
            implements ServerCallHandler<Bytes, Bytes> {
        @Override
        public ServerCall.Listener<Bytes> startCall(ServerCall<Bytes, Bytes> call, Metadata headers) {
            Status refusal = admission.refusal(RpcTable.WATCH, headers);
            if (refusal != null) {
                call.close(refusal, new Metadata());
                return new ServerCall.Listener<>() {};
            }
            if (headers.containsKey(ClientVersion.KEY)
                    && SnapshotToken.is(CallAdmission.callerOf(call, headers).token())) {
                return reopenLater(call, headers);
            }
            call.sendHeaders(new Metadata());
            call.request(1);
            return new WatchCall(
                    call, this, admission.streamServicesFor(call, headers).watches());
        }

        /**
         * Go's client, which sends its version, gives up a refused watcher, but reopens an unavailable stream with a
         * new login. The check of the token waits for the database, which paces these attempts.
         */
        private ServerCall.Listener<Bytes> reopenLater(ServerCall<Bytes, Bytes> call, Metadata headers) {
            ReplyQueue replies = ReplyQueue.ofThisLoop();
            Status status = Status.UNAVAILABLE.withDescription("the token permits only a snapshot; log in again");
            var _ = admission
                    .servicesFor(call, headers)
                    .auth()
                    .checkCaller()
                    .whenComplete((passed, failure) -> replies.offer(call, () -> call.close(status, new Metadata())));
            return new ServerCall.Listener<>() {};
        }
    }

    private final ServerCall<Bytes, Bytes> call;
    private final CallAdmission admission;
    private final StreamOutput output;
    private final StreamMetrics metrics;
    private final ReplyQueue replies = ReplyQueue.ofThisLoop();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final WatchStream stream;
    private boolean ended; // confined, as the fields below, to the event loop
    private boolean requestWhenReady;
    private boolean resumeScheduled;

    private WatchCall(ServerCall<Bytes, Bytes> call, Method method, Watches watches) {
        this.call = call;
        this.admission = method.admission();
        this.metrics = method.metrics();
        this.output = new StreamOutput(call, method.outboxes(), this::drain);
        this.stream = watches.open(this::onAvailable);
    }

    private void onAvailable() {
        if (scheduled.compareAndSet(false, true)) {
            replies.offer(this);
        }
    }

    @Override
    public ServerCall<?, ?> call() {
        return call;
    }

    @Override
    public void run() {
        scheduled.set(false);
        drain();
    }

    /** Sends responses while there is room. A client that does not read them cannot queue further requests. */
    private void drain() {
        long startNanos = metrics.now();
        boolean flowing = false;
        while (!ended) {
            if (pauses(startNanos)) {
                flowing |= output.hasRoom(); // requests are read during a pause
                break;
            }
            long bytes = stream.nextBytes();
            if (bytes > 0 ? !output.tryAdd(bytes) : !output.hasRoom()) {
                break;
            }
            flowing = true;
            WatchResponse response = stream.poll();
            if (response == null) {
                break;
            } else if (response.cancelReason().equals(EtcdException.OUTVOTED)) {
                end(Failures.statusOf(EtcdException.outvoted())); // clients reopen a stream, but no canceled watcher
                break;
            }
            int sizeMax = WatchMessages.sizeMax(response);
            if (bytes == 0) {
                output.add(sizeMax);
            }
            ProtoWriter writer = new ProtoWriter(sizeMax);
            WatchMessages.write(writer, response);
            call.sendMessage(writer.toBytes());
            startNanos = metrics.sent(response, startNanos);
        }
        if (flowing && requestWhenReady && !ended) {
            requestWhenReady = false;
            call.request(1);
        }
    }

    /** Returns whether the stream pauses, and schedules its continuation. */
    private boolean pauses(long nowNanos) {
        long pauseNanos = stream.pauseNanos(nowNanos);
        if (pauseNanos == 0) {
            return false;
        }
        if (!resumeScheduled) {
            resumeScheduled = true;
            output.schedule(this::resume, pauseNanos);
        }
        return true;
    }

    private void resume() {
        resumeScheduled = false;
        drain();
    }

    @Override
    public void onReady() {
        output.onReady();
    }

    @Override
    public void onMessage(Bytes message) {
        Status refusal = admission.refusal(message);
        if (refusal != null) {
            end(refusal);
            return;
        }
        try {
            stream.serve(WatchMessages.request(new ProtoReader(message)));
        } catch (MalformedProtoException e) {
            metrics.receiveFailed(StreamMetrics.WATCH);
            end(Failures.statusOfStream(e));
            return;
        }
        requestWhenReady = true;
        drain();
    }

    @Override
    public void onComplete() {
        output.close();
    }

    @Override
    public void onCancel() {
        output.close();
        ended = true;
        stream.close();
    }

    private void end(Status status) {
        if (!ended) {
            ended = true;
            stream.close();
            call.close(status, new Metadata());
        }
    }
}
