/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.Snapshot;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Work that the core hands out to its driver. Nothing is handed out twice.
 *
 * <p><b>Synchronous storage.</b> The driver performs these steps in order: persist hard state, entries and snapshot;
 * send the messages; apply the committed entries; call {@link RaftCore#advance}. Then it may take the next
 * {@code Ready}.
 *
 * <p><b>Asynchronous storage</b> ({@link RaftSettings#asyncStorage}). The driver only has to deliver the messages, in
 * order for each receiver. The other fields repeat their contents. A message to the log
 * ({@link dev.quorate.raft.spi.MessageType#STORAGE_APPEND}) is persisted first. Then its responses are delivered, to
 * other members and to this one by {@link RaftCore#step}. A message to the state machine
 * ({@link dev.quorate.raft.spi.MessageType#STORAGE_APPLY}) is applied before its responses are delivered. The driver
 * may take the next {@code Ready} meanwhile.
 *
 * @param softState leader and role, null if they have not changed
 * @param hardState term, vote and commit index, null if they have not changed
 * @param readStates confirmed read index requests
 * @param snapshot snapshot to install, which replaces the log and the state machine; null if there is none
 * @param mustSync whether the write has to be durable, since entries, term or vote have changed. A new commit index
 *     alone may be lost in a crash
 */
@API(status = API.Status.INTERNAL)
// More than seven components: fields of Ready in etcd's Raft
public record Ready(
        @Nullable SoftState softState,
        @Nullable HardState hardState,
        List<ReadState> readStates,
        List<Entry> entries,
        @Nullable Snapshot snapshot,
        List<Entry> committedEntries,
        List<Message> messages,
        boolean mustSync) {
    /**
     * Volatile state, for information.
     *
     * @param leader the leader, 0 if there is none
     * @param role role of this member
     */
    public record SoftState(long leader, Role role) {}

    /**
     * A confirmed read index request. Once the entry is applied here, a read returns everything that was committed when
     * the request was made.
     */
    public record ReadState(long index, Bytes context) {}
}
