/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Stores the timeline of a member, and exchanges it with the other members. Every member does so, also without backups.
 *
 * <p>Starting points: {@link dev.quorate.server.timeline.io.TimelineFile} and
 * {@link dev.quorate.server.timeline.io.TimelineExchange}. The parent package has the rules.
 */
@NullMarked
package dev.quorate.server.timeline.io;

import org.jspecify.annotations.NullMarked;
