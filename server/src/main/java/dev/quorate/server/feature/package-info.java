/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The seam between a member and its features: backups, the autopilot, space management and the audit log.
 *
 * <p>To add a feature, implement {@link dev.quorate.server.feature.MemberFeature} in a subpackage of its own, declare
 * its setting in {@code config.Flags}, add it to the list in {@code boot.Features}, and name the package in
 * {@code ArchitectureTest}. No other class of the member may import that package, so a feature that is off is never
 * loaded.
 */
@NullMarked
package dev.quorate.server.feature;

import org.jspecify.annotations.NullMarked;
