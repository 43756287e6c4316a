/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The format of the log archive: committed Raft entries, which a restore replays on a full backup.
 *
 * <p>Starting points: {@link dev.quorate.server.feature.backup.segment.SegmentName} and
 * {@link dev.quorate.server.feature.backup.segment.Segment};
 * {@link dev.quorate.server.feature.backup.segment.TimeSearch} places a time in them. ADR 0044 has the rules.
 *
 * <p>Nothing here reads a file or a clock. Both the names and the content are stored formats.
 */
@NullMarked
package dev.quorate.server.feature.backup.segment;

import org.jspecify.annotations.NullMarked;
