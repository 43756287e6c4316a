/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.transport.grpc.call.ResponseFrames;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the headers of calls that a {@link DirectCall} can serve. All that is unusual or invalid is left to gRPC,
 * which knows the answers. Immutable.
 *
 * <p>Source: gRPC, {@code doc/PROTOCOL-HTTP2.md}, Request-Headers.
 */
final class DirectMethods {
    /** Memory of a header beside its name and value. */
    private static final int HEADER_BYTES = 48;

    private static final int TIMEOUT_DIGITS_MAX = 8;
    private static final AsciiString POST = AsciiString.of("POST");
    private static final AsciiString PROTO = AsciiString.of("application/grpc+proto");

    /**
     * The headers of a unary call that has not started yet.
     *
     * @param method its handler, with the same interceptors as for gRPC
     * @param headers for gRPC, in case the message is not suitable
     * @param metadata the headers that the handler gets
     * @param timeoutNanos -1 if the call has no deadline
     * @param bytes memory of the headers
     */
    record Head(
            ServerMethodDefinition<?, ?> method,
            Http2Headers headers,
            Metadata metadata,
            long timeoutNanos,
            int bytes) {}

    private final Map<AsciiString, ServerMethodDefinition<?, ?>> byPath = new HashMap<>();

    DirectMethods(List<ServerServiceDefinition> services) {
        for (ServerServiceDefinition service : services) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                if (method.getMethodDescriptor().getType() == ResponseFrames.UNARY_TYPE) {
                    byPath.put(AsciiString.of("/" + method.getMethodDescriptor().getFullMethodName()), method);
                }
            }
        }
    }

    /** Returns null if only gRPC can serve the call. */
    @Nullable
    Head headOf(Http2Headers headers) {
        ServerMethodDefinition<?, ?> method = headers.path() instanceof AsciiString path ? byPath.get(path) : null;
        if (method == null || !(headers.method() instanceof AsciiString verb && POST.equals(verb))) {
            return null;
        }
        byte[][] metadata = new byte[2 * headers.size()][];
        int used = 0;
        int bytes = pseudoHeaderBytes(headers);
        long timeoutNanos = -1;
        boolean typed = false;
        for (Map.Entry<CharSequence, CharSequence> header : headers) {
            String name = header.getKey().toString();
            AsciiString value = AsciiString.of(header.getValue());
            bytes += bytesOf(name, value);
            switch (name) {
                case "connection", "host", "grpc-encoding" -> {
                    return null;
                }
                case "content-type" -> {
                    if (!value.equals(ResponseFrames.CONTENT_TYPE) && !value.equals(PROTO)) {
                        return null;
                    }
                    typed = true;
                }
                case "grpc-timeout" -> {
                    timeoutNanos = nanosOf(value);
                    if (timeoutNanos <= 0) {
                        return null;
                    }
                }
                case "user-agent", "grpc-accept-encoding" -> {} // sent by all clients, and read by no handler
                default -> {
                    if (!name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) { // no handler reads those, either
                        metadata[used++] = name.getBytes(StandardCharsets.ISO_8859_1);
                        metadata[used++] = value.isEntireArrayUsed() ? value.array() : value.toByteArray();
                    }
                }
            }
        }
        return typed
                ? new Head(method, headers, InternalMetadata.newMetadata(used / 2, metadata), timeoutNanos, bytes)
                : null;
    }

    /** Returns the memory of headers. */
    static int bytesOf(Http2Headers headers) {
        int bytes = pseudoHeaderBytes(headers);
        for (Map.Entry<CharSequence, CharSequence> header : headers) {
            bytes += bytesOf(header.getKey(), header.getValue());
        }
        return bytes;
    }

    private static int bytesOf(CharSequence name, CharSequence value) {
        return HEADER_BYTES + name.length() + value.length();
    }

    private static int pseudoHeaderBytes(Http2Headers headers) {
        CharSequence path = headers.path();
        CharSequence authority = headers.authority();
        return (path == null ? 0 : path.length()) + (authority == null ? 0 : authority.length());
    }

    /** Returns the time of a text such as {@code 250m}; 0 if it is malformed. */
    private static long nanosOf(AsciiString timeout) {
        int digits = timeout.length() - 1;
        if (digits < 1 || digits > TIMEOUT_DIGITS_MAX) {
            return 0;
        }
        long count = 0;
        for (int i = 0; i < digits; i++) {
            int digit = timeout.byteAt(i) - '0';
            if (digit < 0 || digit > 9) {
                return 0;
            }
            count = 10 * count + digit;
        }
        return switch (timeout.charAt(digits)) {
            case 'n' -> count;
            case 'u' -> TimeUnit.MICROSECONDS.toNanos(count);
            case 'm' -> TimeUnit.MILLISECONDS.toNanos(count);
            case 'S' -> TimeUnit.SECONDS.toNanos(count);
            case 'M' -> TimeUnit.MINUTES.toNanos(count);
            case 'H' -> TimeUnit.HOURS.toNanos(count);
            default -> 0;
        };
    }
}
