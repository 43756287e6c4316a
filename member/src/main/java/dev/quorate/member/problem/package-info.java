/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The list of a member's problems, to which each part of the member adds its own.
 *
 * <p>Starting point: {@link dev.quorate.member.problem.ProblemList}. The package {@code problem.check} has the checks
 * that belong to no other part.
 */
@NullMarked
package dev.quorate.member.problem;

import org.jspecify.annotations.NullMarked;
