/* SPDX-License-Identifier: Apache-2.0 */
/** The renewal and the expiry of leases, and how the leader of a Raft cluster does both. */
@NullMarked
package dev.quorate.member.service.lease;

import org.jspecify.annotations.NullMarked;
