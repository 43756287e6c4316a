/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.transport.grpc.call.CallStream;
import dev.quorate.transport.grpc.call.ResponseFrames;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/**
 * Reports to an {@link InboundCall} what its frames do not show: whether the call has several requests, when its
 * handler gets them, how long they are after decompression, and when the call is answered. Thread-safe.
 */
final class CallMemory implements ServerInterceptor {
    private static final Metadata.Key<String> ENCODING =
            Metadata.Key.of("grpc-encoding", Metadata.ASCII_STRING_MARSHALLER);

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!(CallStream.starting() instanceof InboundCall inbound)) {
            return next.startCall(call, headers);
        }
        ServerCall<Q, A> watched = new SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
                super.close(status, trailers);
                inbound.answered();
            }
        };
        MethodType type = call.getMethodDescriptor().getType();
        boolean several = type != ResponseFrames.UNARY_TYPE && !type.clientSendsOneMessage();
        if (!several && !headers.containsKey(ENCODING)) {
            return next.startCall(watched, headers);
        }
        if (several && !inbound.becomeStream()) {
            watched.close(StreamOwner.NO_ROOM, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return new SimpleForwardingServerCallListener<>(next.startCall(watched, headers)) {
            private boolean refused;

            @Override
            public void onMessage(Q message) {
                if (refused) {
                    return;
                }
                if (inbound.delivered(message instanceof Bytes bytes ? bytes.length() : 0)) {
                    super.onMessage(message);
                } else {
                    refused = true;
                    inbound.displaced();
                }
            }

            @Override
            public void onHalfClose() {
                if (!refused) {
                    super.onHalfClose();
                }
            }
        };
    }
}
