/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Scheduled backups of the cluster.
 *
 * <p>Starting points: {@link dev.quorate.server.backup.BackupSchedule} writes them, and
 * {@link dev.quorate.server.backup.BackupChoice} chooses the one to restore. ADR 0043 has the rules.
 *
 * <p>Only the leader writes backups. A backup that is in progress when its member loses the leadership is discarded,
 * and a new leader asks the other members for their last backup before it writes one.
 */
@NullMarked
package dev.quorate.server.backup;

import org.jspecify.annotations.NullMarked;
