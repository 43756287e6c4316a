/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import java.io.IOException;
import java.util.Locale;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/**
 * Handles exceptions on event loops by the rule of {@link FaultHandler}: an exception closes the call or connection
 * that caused it, an {@link Error} stops the member. Netty and gRPC would only log both. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public record CallGuard(FaultHandler faults) {
    private static final Logger LOG = Logs.of(CallGuard.class);

    /** Closes a call after its listener or response has thrown an exception. */
    void failed(ServerCall<?, ?> call, Throwable cause) {
        boolean shortage = isLackOfDirectMemory(cause);
        if (cause instanceof Error && !shortage) {
            faults.fail(cause);
            return;
        }
        LOG.atWarn()
                .addKeyValue("method", call.getMethodDescriptor().getFullMethodName())
                .setCause(shortage ? null : cause)
                .log(shortage ? "out of direct memory for a response" : "call failed with an unexpected exception");
        Status status = shortage
                ? Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: no memory is left for the response")
                : Status.INTERNAL.withDescription(FailureText.of(cause));
        try {
            call.close(status, new Metadata());
        } catch (IllegalStateException e) {
            LOG.debug("call was already closed", e);
        }
    }

    /** Closes a connection after its handler has thrown an exception. */
    public void failed(ChannelHandlerContext connection, Throwable cause) {
        report(cause);
        if (!isCausedByTheClient(cause)) {
            LOG.atWarn().setCause(cause).log("closing client connection after an unexpected failure");
        }
        connection.close();
    }

    /** Closes a socket, but not through the HTTP/2 handler, which would wait for the calls. */
    public static void abort(Channel connection) {
        ChannelHandlerContext first = connection.pipeline().firstContext();
        (first == null ? connection : first).close();
    }

    /** Returns whether the socket has failed, or TLS has refused its bytes. */
    private static boolean isCausedByTheClient(Throwable failure) {
        return failure instanceof IOException || failure.getCause() instanceof IOException;
    }

    /** Stops the member if the cause is an {@link Error}. */
    public void report(Throwable cause) {
        Throwable root = cause.getCause() instanceof Error error ? error : cause; // decoders of Netty wrap errors
        if (root instanceof Error && !isLackOfDirectMemory(root)) {
            faults.fail(root);
        }
    }

    /**
     * Returns whether an error reports a lack of direct memory. The JVM and Netty throw an {@link OutOfMemoryError}
     * then, but the member can continue: only the current response fails.
     */
    public static boolean isLackOfDirectMemory(Throwable cause) {
        return cause instanceof OutOfMemoryError
                && FailureText.of(cause).toLowerCase(Locale.ROOT).contains("direct");
    }
}
