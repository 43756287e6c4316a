/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.server.config.StorageConfig;
import java.util.function.Supplier;

/** Opens the WAL of a member, with etcd's metrics. */
final class Logs {
    private Logs() {}

    static Wal open(DataDir dataDir, StoredMember stored, Supplier<Bytes> membership, Clock clock, Metrics metrics) {
        StorageConfig storage = stored.config().storage();
        WalOptions options = new WalOptions(
                dataDir.wal(),
                dataDir.snap(),
                Wal.SEGMENT_BYTES,
                new WalOptions.Retention(storage.walsMax(), storage.snapshotsMax()),
                !storage.unsafeNoSync(),
                membership,
                new LogMetrics(clock, metrics));
        WalContent content = stored.content();
        if (content != null) {
            return Wal.open(options, content);
        }
        ClusterBootstrap.Identity identity = stored.identity();
        return Wal.create(options, identity.memberId(), identity.clusterId());
    }
}
