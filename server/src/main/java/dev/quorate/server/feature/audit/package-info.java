/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The audit log: one line for each call that changes something or is denied.
 *
 * <p>Starting points: {@link dev.quorate.server.feature.audit.AuditFeature},
 * {@link dev.quorate.server.feature.audit.AuditedServices}.
 *
 * <p>A call never waits for the log. If the disk is too slow, lines are dropped and counted. Values, passwords and
 * tokens are never written. Without an audit log, the services are not decorated, so that it costs nothing.
 */
@NullMarked
package dev.quorate.server.feature.audit;

import org.jspecify.annotations.NullMarked;
