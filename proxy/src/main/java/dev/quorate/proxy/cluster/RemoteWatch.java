/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.proxy.service.Upstream;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Watcher at a member. It always asks for the next response, so gRPC buffers only the one that is arriving. If the
 * {@link WatchIntake} has no room for it, the watcher continues later on a new call. Thread-safe.
 */
final class RemoteWatch implements WatchIntake.Stream {
    private final Calls calls;
    private final WatchIntake intake;
    private final WatchCreateRequest request;
    private final Upstream.Responses responses;
    private volatile long nextRevision; // changed by one call at a time, like the next field
    private volatile long createdRevision = Long.MAX_VALUE;
    private @Nullable Attempt current; // guarded by this, like the next field
    private boolean ended;

    RemoteWatch(Calls calls, WatchIntake intake, WatchCreateRequest request, Upstream.Responses responses) {
        this.calls = calls;
        this.intake = intake;
        this.request = request;
        this.responses = responses;
        this.nextRevision = request.startRevision();
    }

    @Override
    public boolean isLive() {
        return nextRevision > createdRevision;
    }

    @Override
    public void open() {
        Attempt attempt = new Attempt();
        synchronized (this) {
            if (ended) {
                return;
            }
            current = attempt;
        }
        attempt.start();
    }

    /** Ends the watcher; no response follows. */
    void cancel() {
        Attempt last;
        synchronized (this) {
            ended = true;
            last = current;
            current = null;
            intake.release(this);
        }
        if (last != null) {
            last.stop();
        }
    }

    /** Notes the progress that a response shows, and returns false if it only confirms a repeated call. */
    private boolean advance(WatchResponse response) {
        long revision = response.header().revision();
        if (response.created() && !response.canceled()) {
            intake.discard(this);
            if (createdRevision != Long.MAX_VALUE) {
                return false;
            }
            createdRevision = revision;
            nextRevision = nextRevision == 0 ? revision + 1 : nextRevision;
            return true;
        }
        intake.release(this);
        Events events = response.events();
        long last =
                events.isEmpty() ? revision : events.get(events.size() - 1).kv().modRevision();
        nextRevision = Math.max(nextRevision, last + 1);
        return true;
    }

    /** One call. What it receives after it was replaced or canceled is ignored. */
    private final class Attempt extends ClientCall.Listener<Bytes> {
        private final ClientCall<Bytes, Bytes> call =
                calls.newStream("etcdserverpb.Watch/Watch", CallOptions.DEFAULT.withStreamTracerFactory(new Meter()));
        private boolean started; // guarded by the watcher

        void start() {
            ProtoWriter writer = new ProtoWriter();
            WatchMessages.write(writer, request.from(nextRevision));
            call.start(this, calls.headers(true));
            call.request(1);
            call.sendMessage(writer.toBytes());
            synchronized (RemoteWatch.this) {
                started = true;
                if (isCurrent()) {
                    return;
                }
            }
            stop();
        }

        /** Cancels the call. Before the request is sent, {@link #start} does it, because sending would throw. */
        void stop() {
            synchronized (RemoteWatch.this) {
                if (!started) {
                    return;
                }
            }
            call.cancel("the watcher is no longer needed", null);
        }

        private boolean isCurrent() {
            return equals(current);
        }

        @Override
        public void onMessage(Bytes message) {
            WatchResponse response = WatchMessages.response(new ProtoReader(message));
            boolean wanted;
            synchronized (RemoteWatch.this) {
                wanted = isCurrent() && advance(response);
            }
            if (wanted) {
                responses.onResponse(response);
            }
            call.request(1);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            synchronized (RemoteWatch.this) {
                if (!isCurrent()) {
                    return;
                }
                current = null;
                intake.release(RemoteWatch.this);
            }
            responses.onEnd(
                    status.isOk()
                            ? new EtcdException(StatusCode.UNAVAILABLE, "the member has ended the stream")
                            : Calls.failureOf(status));
        }

        private void arrived(long bytes) {
            synchronized (RemoteWatch.this) {
                if (!isCurrent() || intake.admit(RemoteWatch.this, bytes)) {
                    return;
                }
                current = null;
            }
            stop();
        }

        private final class Meter extends ClientStreamTracer.Factory {
            @Override
            public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
                return new ClientStreamTracer() {
                    @Override
                    public void inboundWireSize(long bytes) {
                        arrived(bytes);
                    }
                };
            }
        }
    }
}
