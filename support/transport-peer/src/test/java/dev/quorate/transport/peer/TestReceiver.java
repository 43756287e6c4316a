/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerTransport;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Records all calls. */
final class TestReceiver implements PeerTransport.Receiver {
    final List<List<Message>> batches = new ArrayList<>();
    final List<Bytes> snapshots = new ArrayList<>();
    final List<Long> unreachable = new ArrayList<>();
    final List<Long> refused = new ArrayList<>();
    final BlockingQueue<Boolean> sentSnapshots = new LinkedBlockingQueue<>();
    int removals;

    @Override
    public void receive(Message message) {
        throw new AssertionError("single message " + message);
    }

    @Override
    public void receive(List<Message> messages) {
        batches.add(messages);
    }

    @Override
    public void receiveSnapshot(Message message, InputStream content) throws IOException {
        snapshots.add(Bytes.wrap(content.readAllBytes()));
    }

    @Override
    public void unreachable(long memberId) {
        unreachable.add(memberId);
    }

    @Override
    public void refused(long memberId) {
        refused.add(memberId);
    }

    @Override
    public void snapshotSent(long memberId, boolean arrived) {
        sentSnapshots.add(arrived);
    }

    @Override
    public void removed() {
        removals++;
    }

    @Override
    public void failed(Throwable cause) {
        throw new AssertionError(cause);
    }
}
