/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Transfer of snapshots between members: create one for a follower, receive one from a leader, install it.
 *
 * <p>Starting points: {@link dev.quorate.server.transfer.ReceivedSnapshots},
 * {@link dev.quorate.server.transfer.StoreReplacement}.
 */
@NullMarked
package dev.quorate.server.transfer;

import org.jspecify.annotations.NullMarked;
