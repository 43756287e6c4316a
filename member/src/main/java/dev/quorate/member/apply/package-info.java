/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The replicated state of a member, and the applier that changes it.
 *
 * <p>Starting points: {@link dev.quorate.member.apply.Applier}, {@link dev.quorate.member.apply.MemberState}. A command
 * passes {@code PolicyApplier}, {@code AuthApplier}, {@code CountingApplier} and {@code StateApplier}, in this order.
 *
 * <p>The applier is the only writer of replicated state, on the leader, on followers and during a restart.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/apply}.
 */
@NullMarked
package dev.quorate.member.apply;

import org.jspecify.annotations.NullMarked;
