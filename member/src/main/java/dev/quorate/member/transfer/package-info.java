/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Transfer of snapshots between members: create one for a follower, receive one from a leader, install it.
 *
 * <p>Starting points: {@link dev.quorate.member.transfer.ReceivedSnapshots},
 * {@link dev.quorate.member.transfer.StoreReplacement}.
 */
@NullMarked
package dev.quorate.member.transfer;

import org.jspecify.annotations.NullMarked;
