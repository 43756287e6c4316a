/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.logging.Logs;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import org.slf4j.Logger;

/**
 * Applies the rules of {@link dev.quorate.raft.spi.GuardedReceiver} to exceptions of gRPC callbacks. gRPC alone would
 * close the call after each exception, even an {@link Error}, and continue.
 */
final class CallExceptionInterceptor implements ServerInterceptor, ClientInterceptor {
    private static final Logger LOG = Logs.of(CallExceptionInterceptor.class);

    private final PeerEventLoop loop;

    CallExceptionInterceptor(PeerEventLoop loop) {
        this.loop = loop;
    }

    /** Runs a callback of an open call. gRPC closes the call after an exception. */
    private void guard(Runnable callback) {
        try {
            callback.run();
        } catch (RuntimeException e) {
            LOG.error("closing peer call after an unexpected exception", e);
            throw e;
        } catch (Error e) {
            loop.fail(e);
            throw e;
        }
    }

    /** Runs the last callback of a call. An exception is fatal, because there is no call left to close. */
    private void guardLast(Runnable callback) {
        try {
            callback.run();
        } catch (RuntimeException | Error e) {
            loop.fail(e);
        }
    }

    @Override
    public <A, B> ServerCall.Listener<A> interceptCall(
            ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            @Override
            public void onMessage(A message) {
                guard(() -> super.onMessage(message));
            }

            @Override
            public void onHalfClose() {
                guard(super::onHalfClose);
            }

            @Override
            public void onReady() {
                guard(super::onReady);
            }

            @Override
            public void onCancel() {
                guardLast(super::onCancel);
            }

            @Override
            public void onComplete() {
                guardLast(super::onComplete);
            }
        };
    }

    @Override
    public <A, B> ClientCall<A, B> interceptCall(MethodDescriptor<A, B> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(Listener<B> listener, Metadata headers) {
                super.start(guarded(listener), headers);
            }
        };
    }

    private <B> ClientCall.Listener<B> guarded(ClientCall.Listener<B> listener) {
        return new SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onHeaders(Metadata headers) {
                guard(() -> super.onHeaders(headers));
            }

            @Override
            public void onMessage(B message) {
                guard(() -> super.onMessage(message));
            }

            @Override
            public void onReady() {
                guard(super::onReady);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                guardLast(() -> super.onClose(status, trailers));
            }
        };
    }
}
