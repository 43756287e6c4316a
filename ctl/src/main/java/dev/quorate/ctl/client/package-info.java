/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Blocking access to a cluster for the commands: the services of {@code dev.quorate.client} over the channel of
 * {@link dev.quorate.ctl.channel}.
 *
 * <p>Starting point: {@link dev.quorate.ctl.client.Client}.
 */
@NullMarked
package dev.quorate.ctl.client;

import org.jspecify.annotations.NullMarked;
