/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The decisions of the autopilot, as pure functions from observed facts to an action and its reason.
 *
 * <ul>
 *   <li>{@link dev.quorate.server.feature.autopilot.decision.JoinDecision} decides when an instance bootstraps, joins
 *       or leaves a cluster.
 *   <li>{@link dev.quorate.server.feature.autopilot.decision.BootstrapDecision} decides with which data a cluster may
 *       begin.
 *   <li>{@link dev.quorate.server.feature.autopilot.decision.IdentityDecision} decides whether an instance keeps its
 *       member id.
 *   <li>{@link dev.quorate.server.feature.autopilot.decision.RecoveryDecision} decides whether a forced recovery acts.
 *   <li>{@link dev.quorate.server.feature.autopilot.decision.OldDataDecision} decides when data is deleted.
 *   <li>{@link dev.quorate.server.feature.autopilot.decision.WaitDecision} decides what a waiting instance advises.
 * </ul>
 *
 * <p>Nothing here uses a file, a thread, a clock or a running member. The leader's changes of the membership are
 * decided in {@code dev.quorate.membership.AutopilotDecision}.
 */
@NullMarked
package dev.quorate.server.feature.autopilot.decision;

import org.jspecify.annotations.NullMarked;
