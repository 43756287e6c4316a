/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.transport.http.route.Page;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;

/**
 * Status of a failed request.
 *
 * <p>Source: grpc-gateway v2.29, {@code runtime/errors.go}.
 *
 * @param code code of gRPC
 * @param message text for the client
 */
record GatewayStatus(StatusCode code, String message) {
    private static final Logger LOG = Logs.of(GatewayStatus.class);

    /** Returns the status for a failure. Rethrows an {@link Error}, which is not a failure of the request alone. */
    static GatewayStatus of(Throwable failure) {
        Throwable cause = EtcdException.causeOf(failure);
        if (cause instanceof Error error) {
            throw error;
        }
        if (cause instanceof EtcdException known) {
            return new GatewayStatus(known.code(), FailureText.of(known));
        } else if (cause instanceof JsonException || cause instanceof MalformedProtoException) {
            return new GatewayStatus(StatusCode.INVALID_ARGUMENT, FailureText.of(cause));
        } else if (cause instanceof TimeoutException) {
            return new GatewayStatus(StatusCode.DEADLINE_EXCEEDED, "context deadline exceeded");
        } else if (cause instanceof CancellationException || cause instanceof IOException) { // the client is gone
            return new GatewayStatus(StatusCode.CANCELED, "context canceled");
        } else if (cause instanceof RejectedExecutionException) {
            return new GatewayStatus(StatusCode.UNAVAILABLE, "etcdserver: server stopped");
        }
        LOG.warn("a gateway request failed with an unexpected exception", cause);
        return new GatewayStatus(StatusCode.UNKNOWN, FailureText.of(cause));
    }

    /** Returns the code for a failure. */
    static StatusCode codeOf(Throwable failure) {
        Throwable cause = EtcdException.causeOf(failure);
        if (cause instanceof EtcdException known) {
            return known.code();
        } else if (cause instanceof TimeoutException) {
            return StatusCode.DEADLINE_EXCEEDED;
        }
        return cause instanceof CancellationException || cause instanceof IOException
                ? StatusCode.CANCELED
                : StatusCode.UNKNOWN;
    }

    /** Returns the failure of a request that exceeds a limit, with the text of grpc-go. */
    static EtcdException tooLarge(int bytes, int bytesMax) {
        return new EtcdException(
                StatusCode.RESOURCE_EXHAUSTED,
                "grpc: received message larger than max (" + bytes + " vs. " + bytesMax + ")");
    }

    private int httpStatus() {
        return switch (code) {
            case OK -> 200;
            case CANCELED -> 499;
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
            case UNAUTHENTICATED -> 401;
            case PERMISSION_DENIED -> 403;
            case NOT_FOUND -> 404;
            case ALREADY_EXISTS, ABORTED -> 409;
            case RESOURCE_EXHAUSTED -> 429;
            case UNIMPLEMENTED -> 501;
            case UNAVAILABLE -> 503;
            case DEADLINE_EXCEEDED -> 504;
            case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
        };
    }

    private JsonText json(JsonText text) {
        text.raw("{\"code\":" + code.ordinal());
        if (!message.isEmpty()) {
            text.raw(",\"message\":").string(Bytes.utf8(message));
        }
        return text.raw("}");
    }

    /** Returns the response to a request that has failed. */
    Page page() {
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put(Page.TYPE, GatewayRoutes.JSON);
        if (code == StatusCode.UNAUTHENTICATED) {
            headers.put("Www-Authenticate", message);
        }
        return new Page(
                httpStatus(), headers, json(new JsonText(message.length() + 32)).take());
    }

    /** Returns the last line of a stream that has failed. */
    Bytes line() {
        return json(new JsonText(message.length() + 32).raw("{\"error\":"))
                .raw("}\n")
                .take();
    }

    /** Returns the response to a request whose stream has failed before its first message. */
    Page pageOfStream() {
        return new Page(httpStatus(), Map.of(Page.TYPE, GatewayRoutes.JSON), line());
    }
}
