/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The port through which the Java API reaches a member or a cluster.
 *
 * <p>Starting point: {@link dev.quorate.spi.StoreProvider}.
 */
@NullMarked
package dev.quorate.spi;

import org.jspecify.annotations.NullMarked;
