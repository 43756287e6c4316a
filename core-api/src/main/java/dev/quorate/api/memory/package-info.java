/* SPDX-License-Identifier: Apache-2.0 */
/** The memory budget of a member or proxy. Every package may use this one. */
@NullMarked
package dev.quorate.api.memory;

import org.jspecify.annotations.NullMarked;
