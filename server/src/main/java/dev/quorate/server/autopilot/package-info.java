/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Membership without an operator (ADR 0041).
 *
 * <p>Starting point: {@link dev.quorate.server.autopilot.JoinProtocol} finds the cluster before Raft starts, and
 * {@link dev.quorate.server.autopilot.MemberAutopilot} runs beside Raft. Only {@code BlockingJoin} and
 * {@code InstanceFolder} block or know files; the simulation replaces these two.
 */
@NullMarked
package dev.quorate.server.autopilot;

import org.jspecify.annotations.NullMarked;
