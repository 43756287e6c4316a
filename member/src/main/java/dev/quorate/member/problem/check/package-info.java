/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The checks that find the problems of a running member.
 *
 * <p>Starting point: {@link dev.quorate.member.problem.check.MemberProblems}.
 *
 * <p>A check runs once a second on the timer, so it never waits for a lock, a peer or a read of the store.
 */
@NullMarked
package dev.quorate.member.problem.check;

import org.jspecify.annotations.NullMarked;
