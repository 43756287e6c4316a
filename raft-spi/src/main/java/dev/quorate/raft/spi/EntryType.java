/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import org.apiguardian.api.API;

/** Type of the data of an entry. {@link #ordinal()} is the number in {@code raftpb.EntryType}. */
@API(status = API.Status.STABLE)
public enum EntryType {
    /** A command for the state machine, or no data. */
    NORMAL,
    /** A {@link ConfChange}. */
    CONF_CHANGE,
    /** A {@link ConfChangeV2}. */
    CONF_CHANGE_V2
}
