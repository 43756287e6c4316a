/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The command {@code doctor}. {@code Examination} queries the members, and {@code Diagnosis} evaluates their answers
 * without I/O or a clock.
 */
@NullMarked
package dev.quorate.ctl.doctor;

import org.jspecify.annotations.NullMarked;
