/* SPDX-License-Identifier: Apache-2.0 */
/** The port through which the client reaches one endpoint. */
@NullMarked
package dev.quorate.client.channel;

import org.jspecify.annotations.NullMarked;
