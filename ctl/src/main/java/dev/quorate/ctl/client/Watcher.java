/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchProgressRequest;
import dev.quorate.api.model.WatchRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.ctl.io.Deadline;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Watch that survives the loss of its connection: it continues with the revision after the last event.
 *
 * <p>One thread receives; any thread may request progress or close.
 */
@API(status = API.Status.INTERNAL)
public final class Watcher implements AutoCloseable {
    private static final long RETRY_NANOS = 100_000_000;

    private final Client client;
    private final boolean requireLeader;
    private WatchCreateRequest request;
    private volatile @Nullable GrpcStream stream;
    private volatile boolean closed;

    /**
     * Creates a watch. Nothing is sent before the first call of {@link #next()}.
     *
     * @param client the client
     * @param request the keys and options
     * @param requireLeader whether the watch ends when the server has lost the leader of the cluster
     */
    public Watcher(Client client, WatchCreateRequest request, boolean requireLeader) {
        this.client = client;
        this.request = request;
        this.requireLeader = requireLeader;
    }

    /**
     * Waits for events.
     *
     * @return events, a progress notification, or the response that ends the watch
     * @throws EtcdException if the server refuses the watch, or with {@code CANCELED} after {@link #close}
     */
    public WatchResponse next() {
        return next(client.deadline());
    }

    /** Waits for events as {@link #next()}, with a time limit for this response alone. */
    public WatchResponse next(Deadline deadline) {
        while (true) {
            try {
                GrpcStream used = stream;
                if (used == null) {
                    used = client.within(deadline).open("etcdserverpb.Watch/Watch", requireLeader);
                    stream = used;
                    if (closed) { // close() may have run before the stream was set
                        used.cancel();
                        throw EtcdError.CONTEXT_CANCELED.exception();
                    }
                    used.send(encode(request), false);
                }
                Bytes message = used.receive(deadline);
                if (message == null) {
                    throw new EtcdException(StatusCode.UNAVAILABLE, "the server has ended the stream");
                }
                WatchResponse response = WatchMessages.response(new ProtoReader(message));
                advance(response);
                if (!response.created() || response.canceled()) {
                    return response;
                }
            } catch (EtcdException e) {
                boolean unavailable = e.code() == StatusCode.UNAVAILABLE || e.code() == StatusCode.INTERNAL;
                if (closed || !unavailable || e.is(EtcdError.NO_LEADER)) {
                    throw e;
                }
                stream = null;
                pause();
            }
        }
    }

    /** Records the revision at which to resume after the loss of the connection. */
    private void advance(WatchResponse response) {
        int count = response.events().size();
        if (count > 0) {
            Event last = response.events().get(count - 1);
            request = request.from(last.kv().modRevision() + 1);
        } else if (request.startRevision() == 0 && response.created()) {
            request = request.from(response.header().revision() + 1);
        }
    }

    private void pause() {
        try {
            client.timer().pause(RETRY_NANOS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw EtcdError.CONTEXT_CANCELED.exception();
        }
    }

    /** Asks the server for its current revision, which it sends once all earlier events have been sent. */
    public void requestProgress() {
        GrpcStream used = stream;
        if (used != null) {
            used.send(encode(new WatchProgressRequest()), false);
        }
    }

    private static Bytes encode(WatchRequest request) {
        ProtoWriter writer = new ProtoWriter();
        WatchMessages.write(writer, request);
        return writer.toBytes();
    }

    @Override
    public void close() {
        closed = true;
        GrpcStream used = stream;
        if (used != null) {
            used.cancel();
        }
    }
}
