/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Inbound ports: the services that a member offers to embedding programs and transports.
 *
 * <p>Starting points: {@link dev.quorate.api.inbound.Services}, {@link dev.quorate.api.inbound.Kv}.
 *
 * <p>The server implements them; transports and embedding programs call them. No method blocks, except those that read
 * the next chunk of a stream. The caller pulls the elements of a stream, which provides back pressure.
 *
 * <p>Source: the services of etcd v3.7.1, {@code api/etcdserverpb/rpc.proto}.
 */
@NullMarked
package dev.quorate.api.inbound;

import org.jspecify.annotations.NullMarked;
