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
        public boolean mayOverwrite(long followerId) {
            return true;
        }

        @Override
        public boolean requestSnapshot(long followerId, boolean empty) {
            return true;
        }

        @Override
        public void checkSender(long senderId) {}

        @Override
        public void received(long senderId, long index) {}
    };

    /** Returns whether a snapshot may replace a follower's data. If not, the log serves it. Does not block. */
    boolean mayOverwrite(long followerId);

    /**
     * Returns whether a follower that the log does not serve gets a snapshot. If not, the follower waits, and this is
     * called repeatedly. Does not block.
     *
     * @param empty whether the follower has no entries, and so no data to lose
     */
    boolean requestSnapshot(long followerId, boolean empty);

    /** Called before a snapshot is received. Throws to reject it. */
    void checkSender(long senderId) throws IOException;

    /** Called when a snapshot is saved, before Raft decides whether to install it. Throws to reject it. May block. */
    void received(long senderId, long index) throws IOException;
}
