/* SPDX-License-Identifier: Apache-2.0 */
/** Sockets of Vert.x, for the peer ports and the metrics ports. */
@NullMarked
package dev.quorate.transport.http.socket;

import org.jspecify.annotations.NullMarked;
