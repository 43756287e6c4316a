/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Finds members whose keys differ from those of the other members.
 *
 * <p>Starting points: {@link dev.quorate.member.corruption.InitialCheck} before a member joins its cluster,
 * {@link dev.quorate.member.corruption.PeriodicCheck} and {@link dev.quorate.member.corruption.CompactionCheck} on the
 * leader.
 *
 * <p>Checks run no thread and read no clock. The caller decides when they run, and never runs the same check twice at a
 * time.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/corrupt.go}. Log messages are those of etcd, because operators
 * search for them. Unlike in etcd, {@link dev.quorate.api.problem.Blame} decides which member an alarm names.
 */
@NullMarked
package dev.quorate.member.corruption;

import org.jspecify.annotations.NullMarked;
