/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Runs the autopilot, which manages the membership without an operator (ADRs 0041 and 0042).
 *
 * <p>Start with {@link dev.quorate.server.feature.autopilot.Autopilot}, which {@code AutopilotFeature} runs. The work
 * is divided in four:
 *
 * <ul>
 *   <li>{@code ClusterSearch} gathers facts before Raft starts, and {@code MemberAutopilot} while it runs.
 *   <li>The package {@code decision} turns facts into decisions. It has no effects.
 *   <li>{@code Steps} carries the decisions out. No other class gives up an id, or moves or deletes a copy of the data.
 *   <li>{@code Sentences} turns the reasons into text. No code reads that text.
 * </ul>
 *
 * <p>The data directory, the network and time are ports, which the simulation replaces. {@code RepairSteps} reads and
 * writes snapshot files itself, and the simulation gives it real ones.
 */
@NullMarked
package dev.quorate.server.feature.autopilot;

import org.jspecify.annotations.NullMarked;
