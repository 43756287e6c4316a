/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Finds the members of a new cluster: through a registry with the v2 protocol, one with the v3 protocol, or DNS.
 *
 * <p>Starting point: {@link dev.quorate.discovery.NetworkDiscovery}.
 *
 * <p>Source: etcd v3.4.23, {@code etcdserver/api/v2discovery}; etcd v3.7.1, {@code server/etcdserver/api/v3discovery}
 * and {@code client/pkg/srv}.
 */
@NullMarked
package dev.quorate.discovery;

import org.jspecify.annotations.NullMarked;
