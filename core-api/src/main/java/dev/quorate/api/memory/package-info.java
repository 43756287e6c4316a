/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The memory <em>budget</em> of a member or proxy. It is divided into one <em>share</em> for each use, and a
 * <em>reservation</em> is the bytes that one owner holds of a share. Every package may use this one.
 */
@NullMarked
package dev.quorate.api.memory;

import org.jspecify.annotations.NullMarked;
