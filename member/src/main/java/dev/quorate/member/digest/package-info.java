/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Notices members that write different rows for the same entries, without reading stored data.
 *
 * <p>The apply thread feeds {@link dev.quorate.member.digest.WriteSums}, and
 * {@link dev.quorate.member.digest.WriteComparison} compares them with those of the peers.
 * {@link dev.quorate.member.digest.Quarantine} keeps the data of an outvoted member from spreading. ADR 0045 has the
 * rules.
 */
@NullMarked
package dev.quorate.member.digest;

import org.jspecify.annotations.NullMarked;
