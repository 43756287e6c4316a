/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The key space of etcd's v2 API in memory.
 *
 * <p>Starting points: {@link dev.quorate.migrate.store.V2Store}, {@link dev.quorate.migrate.store.V2Request}.
 *
 * <p>Replaying the same requests gives the same tree and the same indexes as in etcd, whatever the time of the replay:
 * nodes expire only by a request that carries the time. Performs no I/O.
 *
 * <p>Source: etcd v3.4.45, {@code etcdserver/api/v2store}, {@code etcdserver/apply_v2.go}.
 */
@NullMarked
package dev.quorate.migrate.store;

import org.jspecify.annotations.NullMarked;
