/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Keeps a store writable without an operator: limits its history, defragments it, and raises and clears the alarm
 * {@code NOSPACE}.
 *
 * <p>{@link dev.quorate.server.space.SpaceCare} measures and acts, and {@code SpaceDecision} decides.
 *
 * <p>Live keys are never deleted. Only the leader orders a defragmentation or clears the alarm.
 */
@NullMarked
package dev.quorate.server.space;

import org.jspecify.annotations.NullMarked;
