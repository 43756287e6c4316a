/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Services of the gRPC proxy: reads from a cache, and coalescing of equal client watchers into one watcher at a member.
 *
 * <p>Starting points: {@link dev.quorate.proxy.service.ProxyCore}, {@link dev.quorate.proxy.service.Upstream}.
 *
 * <p>The package uses no network. It reaches the members through the port {@code Upstream} and serves the ports of
 * {@code dev.quorate.api.inbound}, like a member.
 *
 * <p>Source: etcd v3.7.1, {@code server/proxy/grpcproxy}.
 */
@NullMarked
package dev.quorate.proxy.service;

import org.jspecify.annotations.NullMarked;
