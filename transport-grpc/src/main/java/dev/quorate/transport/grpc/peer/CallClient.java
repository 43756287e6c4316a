/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.peer.LocalIdentity;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Calls other members. Tries the next address only if the request was not sent, because it must not be executed twice.
 * Thread-safe; each call runs on the event loop.
 */
final class CallClient {
    private final PeerEventLoop loop;
    private final ChannelFactory channels;
    private final @Nullable IdentityMetadata identity;

    /** Creates a client. The identity is null for a process that does not belong to a cluster yet. */
    CallClient(PeerEventLoop loop, ChannelFactory channels, @Nullable IdentityMetadata identity) {
        this.loop = loop;
        this.channels = channels;
        this.identity = identity;
    }

    /** Sends a request to the first address that can be reached. Fails with a {@link PeerCallException}. */
    CompletableFuture<Answer> call(
            CallChannel callChannel, List<PeerUrl> urls, String name, Bytes request, long timeoutNanos) {
        Call call = new Call(callChannel, encode(name, request));
        loop.submit(() -> {
            Future<?> timer = loop.schedule(timeoutNanos, () -> call.timeOut(timeoutNanos));
            call.result.whenComplete((answer, failure) -> timer.cancel(false));
            channels.resolveAll(urls)
                    .whenComplete((addresses, failure) -> loop.execute(
                            () -> call.begin(failure == null ? callChannel.preferConnected(addresses) : List.of(), 0)));
        });
        return call.result;
    }

    private static EncodedMessage encode(String name, Bytes request) {
        return EncodedMessage.of(new ProtoWriter(16 + name.length() + request.length())
                .string(ProtoFields.CALL_NAME, name)
                .bytes(ProtoFields.CALL_BODY, request));
    }

    private static Bytes decode(Bytes response) {
        ProtoReader reader = new ProtoReader(response);
        Bytes body = Bytes.EMPTY;
        while (reader.next()) {
            if (reader.field() == ProtoFields.RESPONSE_BODY) {
                body = reader.bytes();
            } else {
                reader.skip();
            }
        }
        return body;
    }

    /** One call, which tries one address after the other. */
    private final class Call {
        private final CallChannel callChannel;
        private final EncodedMessage request;
        private final CompletableFuture<Answer> result = new CompletableFuture<>();
        private List<ResolvedAddress> addresses = List.of();
        private @Nullable Attempt attempt;

        Call(CallChannel callChannel, EncodedMessage request) {
            this.callChannel = callChannel;
            this.request = request;
        }

        void begin(List<ResolvedAddress> resolved, int index) {
            if (result.isDone()) {
                return;
            }
            addresses = resolved;
            ManagedChannel channel = index < addresses.size() ? callChannel.open(addresses.get(index)) : null;
            if (channel == null) {
                fail(Reason.UNREACHABLE, "no known address");
                return;
            }
            Attempt next = new Attempt(this, channel, index);
            attempt = next;
            next.send();
        }

        void notSent(int index, String reason) {
            if (index + 1 < addresses.size()) {
                begin(addresses, index + 1);
            } else {
                addresses.forEach(address -> channels.forgetAddresses(address.url()));
                fail(Reason.UNREACHABLE, reason);
            }
        }

        void timeOut(long nanos) {
            String reason = "timed out after " + TimeUnit.NANOSECONDS.toMillis(nanos) + " ms";
            Attempt running = attempt;
            if (running == null) {
                fail(Reason.UNREACHABLE, reason);
            } else {
                fail(running.isSent() ? Reason.UNKNOWN_OUTCOME : Reason.UNREACHABLE, reason);
                running.cancel();
            }
        }

        void fail(Reason reason, String text) {
            result.completeExceptionally(new PeerCallException(reason, text));
        }
    }

    /** One call at one address. */
    private final class Attempt extends ClientCall.Listener<EncodedMessage> {
        private final Call call;
        private final ManagedChannel channel;
        private final int addressIndex;
        private final SendTracer tracer = new SendTracer();
        private final ClientCall<EncodedMessage, EncodedMessage> grpcCall;
        private long clusterId;
        private @Nullable Bytes body;

        Attempt(Call call, ManagedChannel channel, int addressIndex) {
            this.call = call;
            this.channel = channel;
            this.addressIndex = addressIndex;
            grpcCall = channel.newCall(PeerMethods.CALL, CallOptions.DEFAULT.withStreamTracerFactory(tracer));
        }

        void send() {
            grpcCall.start(this, identity == null ? new Metadata() : identity.responseHeaders());
            grpcCall.request(2);
            grpcCall.sendMessage(call.request);
            grpcCall.halfClose();
        }

        /** Returns whether the other member may have received the request. */
        boolean isSent() {
            return tracer.headersSent;
        }

        /** Cancels the call after a timeout. The connection may be dead, so the next call opens another one. */
        void cancel() {
            grpcCall.cancel("timed out", null);
            call.callChannel.discard(channel);
        }

        @Override
        public void onHeaders(Metadata headers) {
            clusterId =
                    LocalIdentity.parseId(headers.get(IdentityMetadata.CLUSTER)).orElse(0L);
        }

        @Override
        public void onMessage(EncodedMessage message) {
            try {
                body = decode(message.bytes());
            } catch (MalformedProtoException e) {
                grpcCall.cancel("malformed response: " + e.getMessage(), e);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            Bytes received = body;
            String text = PeerStream.describe(status);
            if (status.isOk() && received != null) {
                call.result.complete(new Answer(clusterId, received));
            } else if (status.getCode() == Status.Code.UNIMPLEMENTED) {
                call.fail(Reason.NOT_HANDLED, text);
            } else if (status.getCode() == Status.Code.FAILED_PRECONDITION) {
                call.fail(Reason.REFUSED, text);
            } else {
                call.callChannel.discard(channel);
                if (isSent()) {
                    call.fail(Reason.UNKNOWN_OUTCOME, text);
                } else if (!call.result.isDone()) {
                    call.notSent(addressIndex, text);
                }
            }
        }
    }

    /** Records that the headers of a call were written to the network. Called on the event loop of gRPC. */
    private static final class SendTracer extends ClientStreamTracer.Factory {
        private volatile boolean headersSent;

        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata metadata) {
            return new ClientStreamTracer() {
                @Override
                public void outboundHeaders() {
                    headersSent = true;
                }
            };
        }
    }
}
