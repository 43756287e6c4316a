/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The client ports and their connections: sockets, TLS, the frames of HTTP/2 and their memory, and the relay for HTTP.
 *
 * <p>Starting point: {@link dev.quorate.transport.grpc.GrpcApiTransport}. {@code SharedPort} detects the protocol of a
 * connection, and {@code InboundCalls} passes each of its streams to the relay or to a handler of the package
 * {@code call}.
 */
@NullMarked
package dev.quorate.transport.grpc;

import org.jspecify.annotations.NullMarked;
