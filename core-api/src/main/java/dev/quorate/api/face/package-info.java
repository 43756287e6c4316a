/* SPDX-License-Identifier: Apache-2.0 */
/** Deprecated ports of transports. {@link dev.quorate.api.transport} has their successors. */
@NullMarked
package dev.quorate.api.face;

import org.jspecify.annotations.NullMarked;
