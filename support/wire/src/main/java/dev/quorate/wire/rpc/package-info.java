/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The server side of the RPCs that {@link dev.quorate.api.rpc} describes.
 *
 * <p>Starting point: {@link dev.quorate.wire.rpc.RpcTable}. A transport binds the table to its protocol, so that an RPC
 * is bound to its service once for all transports.
 *
 * <p>Source: etcd v3.7.1, {@code api/etcdserverpb/rpc.proto}.
 */
@NullMarked
package dev.quorate.wire.rpc;

import org.jspecify.annotations.NullMarked;
