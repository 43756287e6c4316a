/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The v2 API of etcd over HTTP, and the discovery service that is built on it.
 *
 * <p>Starting points: {@link dev.quorate.transport.http.v2.V2Routes},
 * {@link dev.quorate.transport.http.v2.KeysHandler}. The rules of the key space are implemented in
 * {@code dev.quorate.keys.v2}.
 *
 * <p>Source: etcd v3.4.23, {@code etcdserver/api/v2http}.
 */
@NullMarked
package dev.quorate.transport.http.v2;

import org.jspecify.annotations.NullMarked;
