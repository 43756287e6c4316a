/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Starts the gRPC proxy, which serves the v3 API and passes requests to the members of a cluster, and finds endpoints.
 *
 * <p>Starting points: {@link dev.quorate.proxy.GrpcProxy}, {@link dev.quorate.proxy.tcp.TcpGateway}.
 *
 * <p>The proxy listens with the transports of a member, which it finds by {@link java.util.ServiceLoader}.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdmain/grpc_proxy.go}.
 */
@NullMarked
package dev.quorate.proxy;

import org.jspecify.annotations.NullMarked;
