/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The Java API: one blocking interface to a store in memory, on disk or in other processes.
 *
 * <p>Starting point: {@link dev.quorate.Quorate}.
 */
@NullMarked
package dev.quorate;

import org.jspecify.annotations.NullMarked;
