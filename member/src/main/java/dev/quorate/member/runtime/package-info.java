/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The base of every part of a running member: settings, clock, threads and response headers.
 *
 * <p>Starting points: {@link dev.quorate.member.runtime.Environment}, {@link dev.quorate.member.runtime.Threads}. A
 * simulation replaces the clock and the threads, so the other packages take both from the environment.
 */
@NullMarked
package dev.quorate.member.runtime;

import org.jspecify.annotations.NullMarked;
