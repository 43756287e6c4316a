/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The data directory of a stopped etcd member, versions 2.0 to 3.5.
 *
 * <p>Starting point: {@link dev.quorate.migrate.member.V2Member}.
 *
 * <p>Reads the newest snapshot and replays the Raft log after it. Modifies no file. Damage is an error that names the
 * file and the offset: a member that starts again may repair the end of its log with the help of other members, but a
 * conversion would lose data.
 *
 * <p>Source: etcd v3.4.45, {@code etcdserver}, {@code etcdserver/api/snap}.
 */
@NullMarked
package dev.quorate.migrate.member;

import org.jspecify.annotations.NullMarked;
