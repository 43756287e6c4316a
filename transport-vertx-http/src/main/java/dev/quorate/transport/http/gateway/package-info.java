/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The v3 API as JSON over HTTP, with the paths, formats and errors of etcd.
 *
 * <p>Starting point: {@link dev.quorate.transport.http.gateway.GatewayRoutes}. {@code RequestDecoder} converts a JSON
 * object to the protobuf message of an RPC, and {@code JsonMessage} does the reverse. Both use the descriptors of the
 * messages, so that no RPC needs code of its own.
 *
 * <p>Requests are parsed with jackson-core: syntax errors have the status and code of etcd, and other texts. Everything
 * runs on the event loop of the connection, except steps that may block or take long.
 *
 * <p>Source: etcd v3.7.1, {@code server/embed/serve.go}; grpc-gateway v2.29, {@code runtime}; protobuf-go v1.36,
 * {@code encoding/protojson}.
 */
@NullMarked
package dev.quorate.transport.http.gateway;

import org.jspecify.annotations.NullMarked;
