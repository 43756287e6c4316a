/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.transport.peer.CallHandlers;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** Serves calls of other processes, which need not be members yet. Confined to the event loop. */
final class CallServer implements ServerCallHandler<EncodedMessage, EncodedMessage> {
    private final PeerContext context;
    private final CallHandlers handlers;

    CallServer(PeerContext context, CallHandlers handlers) {
        this.context = context;
        this.handlers = handlers;
    }

    @Override
    public ServerCall.Listener<EncodedMessage> startCall(
            ServerCall<EncodedMessage, EncodedMessage> call, Metadata headers) {
        call.request(2);
        return new RequestListener(call, headers.get(IdentityMetadata.CLUSTER));
    }

    /** One call. */
    private final class RequestListener extends ServerCall.Listener<EncodedMessage> {
        private final ServerCall<EncodedMessage, EncodedMessage> call;
        private final @Nullable String clusterId;
        private String name = "";
        private Bytes body = Bytes.EMPTY;

        RequestListener(ServerCall<EncodedMessage, EncodedMessage> call, @Nullable String clusterId) {
            this.call = call;
            this.clusterId = clusterId;
        }

        @Override
        public void onMessage(EncodedMessage message) {
            try {
                ProtoReader reader = new ProtoReader(message.bytes());
                while (reader.next()) {
                    switch (reader.field()) {
                        case ProtoFields.CALL_NAME -> name = reader.string();
                        case ProtoFields.CALL_BODY -> body = reader.bytes();
                        default -> reader.skip();
                    }
                }
            } catch (MalformedProtoException e) {
                name = "";
            }
        }

        @Override
        public void onHalfClose() {
            if (context.filter().isClosed()) {
                reject(Rejection.STOPPED.status());
                return;
            }
            if (name.equals(PeerCallNames.HASH_KV)
                    && clusterId != null
                    && !clusterId.equals(context.identity().clusterId())) {
                reject(Rejection.CLUSTER_MISMATCH.status());
                return;
            }
            handlers.call(name, body)
                    .whenComplete((response, failure) -> context.loop().submit(() -> {
                        if (failure == null) {
                            respond(response);
                        } else {
                            boolean notHandled =
                                    failure instanceof PeerCallException known && known.reason() == Reason.NOT_HANDLED;
                            reject((notHandled ? Status.UNIMPLEMENTED : Status.FAILED_PRECONDITION)
                                    .withDescription(FailureText.of(failure)));
                        }
                    }));
        }

        private void respond(Bytes response) {
            if (!call.isCancelled()) {
                call.sendHeaders(context.identity().responseHeaders());
                call.sendMessage(EncodedMessage.of(
                        new ProtoWriter(8 + response.length()).bytes(ProtoFields.RESPONSE_BODY, response)));
                call.close(Status.OK, new Metadata());
            }
        }

        private void reject(Status status) {
            if (!call.isCancelled()) {
                call.close(status, context.identity().responseHeaders());
            }
        }
    }
}
