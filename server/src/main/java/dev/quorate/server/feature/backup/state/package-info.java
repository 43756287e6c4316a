/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The states that a backup location can restore, and the choice of the latest one.
 *
 * <p>Starting points: {@link dev.quorate.server.feature.backup.state.KnownSnapshot}, which is also the record of a
 * backup, and {@link dev.quorate.server.feature.backup.state.BackupChoice}. All types here are values, and the choice
 * is a pure function.
 */
@NullMarked
package dev.quorate.server.feature.backup.state;

import org.jspecify.annotations.NullMarked;
