/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.member.transfer.OutgoingSnapshot;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerTransport.SnapshotState;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;

/**
 * Sends two of three snapshots as rows, and the others as a file. A simulated sender cannot wait for the answer of the
 * follower, so the message decides.
 */
record EitherForm(Message message, SnapshotState state) implements SnapshotState {
    @Override
    public long length() {
        return state.length();
    }

    @Override
    public InputStream open() throws IOException {
        boolean asFile = (Objects.requireNonNull(message.snapshot()).index() + message.term()) % 3 == 0;
        ((OutgoingSnapshot) state).addressTo(message.to());
        return asFile ? state.open() : ((OutgoingSnapshot) state).openRows();
    }

    @Override
    public void close() {
        state.close();
    }
}
