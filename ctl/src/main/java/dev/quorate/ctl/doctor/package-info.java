/* SPDX-License-Identifier: Apache-2.0 */
/** The command {@code doctor}. {@code Examination} asks, and {@code Diagnosis} judges without I/O or a clock. */
@NullMarked
package dev.quorate.ctl.doctor;

import org.jspecify.annotations.NullMarked;
