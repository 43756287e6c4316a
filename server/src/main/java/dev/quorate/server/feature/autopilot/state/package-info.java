/* SPDX-License-Identifier: Apache-2.0 */
/**
 * What an instance stores about itself, and what instances tell each other. All types are immutable values.
 *
 * <p>Start with {@link dev.quorate.server.feature.autopilot.state.Instance}. The file {@code autopilot.proto} describes
 * the encoding, which earlier and later releases also read.
 */
@NullMarked
package dev.quorate.server.feature.autopilot.state;

import org.jspecify.annotations.NullMarked;
