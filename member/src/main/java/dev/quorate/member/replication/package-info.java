/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Requests to the replicated log and to the leader: proposals, linearizable reads, and calls that only the leader can
 * execute.
 *
 * <p>Starting point: {@link dev.quorate.member.replication.Replication}, which holds the parts that the services share.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/v3_server.go}.
 */
@NullMarked
package dev.quorate.member.replication;

import org.jspecify.annotations.NullMarked;
