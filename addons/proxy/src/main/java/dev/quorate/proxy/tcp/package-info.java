/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The gateway: forwards TCP connections to the members of a cluster.
 *
 * <p>Starting point: {@link dev.quorate.proxy.tcp.TcpGateway}.
 *
 * <p>The gateway does not read the bytes that it forwards, so it works with TLS and with every protocol of a member.
 *
 * <p>Source: etcd v3.7.1, {@code server/proxy/tcpproxy}.
 */
@NullMarked
package dev.quorate.proxy.tcp;

import org.jspecify.annotations.NullMarked;
