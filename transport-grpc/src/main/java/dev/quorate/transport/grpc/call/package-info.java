/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The calls of the v3 API over gRPC: their admission, handlers, responses and metrics.
 *
 * <p>Starting point: {@link dev.quorate.transport.grpc.call.ServiceMethods} binds the table of RPCs to handlers with
 * names that end in {@code Call}. They know their connection only as a {@code CallStream}.
 *
 * <p>Calls run on event loops and must not block. Responses come from other threads through one queue for each event
 * loop. Messages are decoded and encoded without objects of a protobuf library. Streams produce a response only when
 * the connection can send it.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/v3rpc}.
 */
@NullMarked
package dev.quorate.transport.grpc.call;

import org.jspecify.annotations.NullMarked;
