/* SPDX-License-Identifier: Apache-2.0 */
/** Starts a member on Raft: opens its data directory and its peer port, and finds its cluster. */
@NullMarked
package dev.quorate.server.raft.start;

import org.jspecify.annotations.NullMarked;
