/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The soak test: a cluster of processes under overlapping faults and an operator's tasks. Start with {@code Soak}. The
 * Go clients and the checker of the history are in {@code dev/measure/scale/soak}.
 */
@NullMarked
package dev.quorate.tests.soak;

import org.jspecify.annotations.NullMarked;
