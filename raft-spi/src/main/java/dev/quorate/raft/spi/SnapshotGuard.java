/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.io.IOException;
import org.apiguardian.api.API;

/** Decides whose data may be copied to another member. Implemented by the server, called by Raft. Thread-safe. */
@API(status = API.Status.INTERNAL)
public interface SnapshotGuard {
    /** Allows all snapshots. */
    SnapshotGuard NONE = new SnapshotGuard() {
        @Override
        public boolean maySend() {
            return true;
        }

        @Override
        public void withheld(long followerId) {}

        @Override
        public void checkSender(long senderId) {}

        @Override
        public void received(long senderId, long index) {}
    };

    /** Returns whether this member may send snapshots. If not, it serves followers from its log. Does not block. */
    boolean maySend();

    /** Called repeatedly while a follower needs a snapshot that this member may not send. Does not block. */
    void withheld(long followerId);

    /** Called before a snapshot is received. Throws to reject it. */
    void checkSender(long senderId) throws IOException;

    /** Called when a snapshot is saved, before Raft decides whether to install it. Throws to reject it. May block. */
    void received(long senderId, long index) throws IOException;
}
