/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Scheduled backups, the log archive, and the choice of the state to restore.
 *
 * <ul>
 *   <li>Writing: {@link dev.quorate.server.feature.backup.BackupFeature} runs the {@code BackupSchedule} and the
 *       {@code LogArchiver}.
 *   <li>Deleting: {@code BackupRetention} decides, and {@code BackupPruner} acts. The leader prunes after each backup,
 *       and any member prunes when its location is short of space.
 *   <li>Restoring: {@link dev.quorate.server.feature.backup.state.BackupChoice} chooses a state, and
 *       {@link dev.quorate.server.feature.backup.RestorePoint} reads it.
 * </ul>
 *
 * <p>Each backup has a record that names its timeline. ADRs 0043 and 0044 have the rules, and {@code backup.proto} the
 * formats.
 */
@NullMarked
package dev.quorate.server.feature.backup;

import org.jspecify.annotations.NullMarked;
