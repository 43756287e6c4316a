/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.mvcc.IndexFile;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.ClockRevisions;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.datadir.Marks;
import dev.quorate.server.raft.start.SimulatedStartup;
import dev.quorate.server.timeline.RestoreId;
import java.io.InputStream;
import java.util.List;

/** Lets the simulation restore a member with the parts of {@link SnapshotRestore}, whose types are not public. */
public record SimulatedRestore(String name, InitialCluster members, String token, RestoreId id) {
    public static long revisionOf(SnapshotFile file) {
        return StoreFiller.lastRevision(file);
    }

    /** Fills an empty store and writes the marks of its directory. Returns the log that belongs to them. */
    public SimulatedStartup.Log fill(SnapshotFile file, StorageEngine store, Marks marks) {
        NewCluster cluster = NewCluster.of(name, members.members(), id.token(token));
        long revision = revisionOf(file);
        long bump = ClockRevisions.next(revision, id.millis()) - revision;
        new StoreFiller(cluster, StoreFiller.bumpedRevision(revision, bump), _ -> {})
                .fill(store, file, new NoIndexFile());
        marks.recordRestore(cluster.members().size() > 1);
        StoredLog log = new StoredLog(
                new HardState(NewCluster.TERM, cluster.memberIds().getFirst(), cluster.lastIndex()),
                new SnapshotMark(cluster.lastIndex(), NewCluster.TERM, ConfState.of(cluster.memberIds(), List.of())),
                List.of());
        return new SimulatedStartup.Log(cluster.memberId(), cluster.clusterId(), log);
    }

    /** A simulated member saves no key index. */
    private static final class NoIndexFile implements IndexFile {
        @Override
        public long newId() {
            return 1;
        }

        @Override
        public long length() {
            return 0;
        }

        @Override
        public InputStream open() {
            return InputStream.nullInputStream();
        }

        @Override
        public void replace(long expectedBytes, Content content) {}

        @Override
        public void delete() {}
    }
}
