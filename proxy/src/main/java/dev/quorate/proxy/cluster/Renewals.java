/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.message.LeaseMessages;
import dev.quorate.api.model.LeaseKeepAliveRequest;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lease renewals of all clients with the same token, over one stream. A lease that is being renewed is not renewed
 * again; its response completes all requests. Thread-safe.
 */
final class Renewals {
    private final Calls calls;
    private final Map<Long, CompletableFuture<LeaseKeepAliveResponse>> pending = new LinkedHashMap<>(); // in send order
    private @Nullable Stream stream; // guarded by this, like the field above

    Renewals(Calls calls) {
        this.calls = calls;
    }

    CompletableFuture<LeaseKeepAliveResponse> renew(long id) {
        CompletableFuture<LeaseKeepAliveResponse> response;
        synchronized (this) {
            CompletableFuture<LeaseKeepAliveResponse> running = pending.get(id);
            if (running != null) {
                return running.copy();
            }
            response = new CompletableFuture<>();
            pending.put(id, response);
            send(id);
        }
        return response.copy(); // a client that cancels must not cancel the renewal for others
    }

    /** Ends the stream. Pending renewals fail. */
    void close() {
        Stream running;
        synchronized (this) {
            running = stream;
        }
        if (running != null) {
            running.call.cancel("the proxy no longer needs the stream", null);
        }
    }

    private void send(long id) {
        Stream open = stream;
        if (open == null) {
            open = new Stream();
            stream = open.ended ? null : open;
        }
        ProtoWriter writer = new ProtoWriter(16);
        LeaseMessages.write(writer, new LeaseKeepAliveRequest(id));
        open.call.sendMessage(writer.toBytes());
    }

    private final class Stream extends ClientCall.Listener<Bytes> {
        private final ClientCall<Bytes, Bytes> call;
        private boolean ended; // guarded by the renewals

        Stream() {
            call = calls.stream("etcdserverpb.Lease/LeaseKeepAlive", false, this);
            call.request(1);
        }

        @Override
        public void onMessage(Bytes message) {
            LeaseKeepAliveResponse response = LeaseMessages.keepAliveResponse(new ProtoReader(message));
            CompletableFuture<LeaseKeepAliveResponse> renewal;
            synchronized (Renewals.this) {
                renewal = pending.remove(response.id());
            }
            if (renewal != null) {
                renewal.complete(response);
            }
            call.request(1);
        }

        /**
         * A member ends the stream with the error of the request that it was serving, which is the oldest one. Later
         * renewals are sent again, unless the member itself has failed.
         */
        @Override
        public void onClose(Status status, Metadata trailers) {
            EtcdException failure = status.isOk()
                    ? new EtcdException(StatusCode.UNAVAILABLE, "the member has ended the stream")
                    : Calls.failureOf(status);
            boolean refused = failure.code() != StatusCode.UNAVAILABLE && failure.code() != StatusCode.CANCELED;
            List<CompletableFuture<LeaseKeepAliveResponse>> failed;
            synchronized (Renewals.this) {
                ended = true;
                stream = null;
                List<Long> ids = List.copyOf(pending.keySet());
                failed = ids.stream()
                        .limit(refused ? 1 : ids.size())
                        .map(pending::remove)
                        .toList();
                pending.keySet().forEach(Renewals.this::send);
            }
            failed.forEach(renewal -> renewal.completeExceptionally(failure));
        }
    }
}
