/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Says where a Raft log comes from. A <em>timeline</em> is the life of one log, from a bootstrap, restore or recovery
 * on.
 *
 * <p>Starting points: {@link dev.quorate.server.timeline.Timeline} and {@link dev.quorate.server.timeline.Agreement}.
 * All types here are values, and all methods are pure. {@code timeline.io} has the file and the peer calls, and
 * {@code timeline.proto} describes the formats.
 *
 * <h2>When a timeline begins</h2>
 *
 * <p>A member holds a {@link dev.quorate.server.timeline.TimelineState}: either a timeline, or only the ancestry of the
 * next one. A new member holds an empty ancestry. A member gives up its timeline by the one operation
 * {@link dev.quorate.server.timeline.TimelineState#forkAt}, in these cases:
 *
 * <ul>
 *   <li>Its log is continued by a forced recovery, with or without the autopilot.
 *   <li>It is restored from a backup, whose record names the ancestor.
 *   <li>It starts with another token, other peer addresses or another cluster ID, so its directory may be a copy.
 *   <li>As the leader, it finds a backup or a segment that another log has written under its ID.
 * </ul>
 *
 * <p>The new timeline begins later: a leader that writes backups draws its ID, unless a member holds a timeline that
 * continues those of all others. A restart, an election or a new member therefore begins no timeline. A cluster without
 * backups never draws an ID, but its members keep and fork the one that they have.
 *
 * <h2>Why this is safe</h2>
 *
 * <p>A timeline deletes its own backups, and its backups win over those of its ancestors. Both are safe only if no two
 * logs have the same ID. Each event that lets a log continue in two ways must therefore cost one side its ID:
 *
 * <ol>
 *   <li>The member forks durably before it writes the changed log. A crash in between costs an ID, and shares none.
 *   <li>A follower adopts a timeline only from its current leader, and only one that continues its own. A former leader
 *       of the log before a recovery cannot hand the old ID back. A leader without a timeline adopts its followers'
 *       timeline, if that continues the state of each follower.
 *   <li>A copy of all volumes with equal settings cannot be noticed at its startup. So the leader numbers each backup,
 *       and tells its peers the number first. A record with an unknown number, or beyond the end of the log, shows the
 *       copy.
 * </ol>
 *
 * <p>The opposite error, two IDs for one log, loses nothing: old backups stay, and the seeds may wait for an operator.
 *
 * <p>The autopilot asks another question, whether a cluster has all writes of a data directory. It uses the
 * {@link dev.quorate.server.timeline.Lineage} for that, which lists only the forced recoveries and needs no backups. A
 * recovery changes both together, in {@link dev.quorate.server.timeline.Lineage#fork}.
 *
 * <p>Source: ADRs 0041 and 0043. The term is PostgreSQL's.
 */
@NullMarked
package dev.quorate.server.timeline;

import org.jspecify.annotations.NullMarked;
