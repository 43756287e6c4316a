/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Keeps a store writable without an operator: limits its history, defragments it, and raises and clears the alarm
 * {@code NOSPACE}.
 *
 * <p>{@link dev.quorate.server.feature.space.SpaceReclaimer} measures and acts, and {@code SpaceDecision} decides.
 *
 * <p>Live keys are never deleted. Only the leader compacts, orders the defragmentation of a voter, or clears the alarm.
 * Only voters raise or hold it: the disk, quota or startup of a learner decides nothing for the cluster.
 */
@NullMarked
package dev.quorate.server.feature.space;

import org.jspecify.annotations.NullMarked;
