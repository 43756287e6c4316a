/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.Member;
import dev.quorate.membership.MemberIds;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.datadir.DataDir;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stops the only initial member of a cluster that has grown, if that member has lost its data directory.
 *
 * <p>Its configuration names no peer that {@link Admission} could ask, so it bootstraps the cluster again, with the
 * same ids. As the only voter, it has applied the addition of the second member before that member learned the cluster
 * id. So if it has never had a second member, any other sender with its cluster id proves that it has lost data.
 */
final class LostDataGuard {
    private LostDataGuard() {}

    /**
     * Guards a member whose log shows that it has bootstrapped its cluster alone and has stayed alone. A member that
     * was restored or forced is not guarded: its operator has replaced the cluster on purpose.
     */
    static void install(
            StoredMember stored, StoredLog log, Member member, PeerTransport transport, FaultHandler faults) {
        long self = stored.identity().memberId();
        if (stored.identity().clusterId() != MemberIds.ofCluster(List.of(self))
                || stored.config().get(Flags.FORCE_NEW_CLUSTER)
                || log.snapshot().index() != 0
                || log.entries().stream()
                                .filter(entry -> entry.type() != EntryType.NORMAL)
                                .count()
                        != 1) {
            return;
        }
        DataDir directory = stored.dataDir();
        transport.checkSenders(sender -> {
            // In this order, so that a concurrent removal is seen in one of the lists.
            if (sender == self
                    || member.membership().members().size() > 1
                    || !member.membership().removed().isEmpty()) {
                return true;
            }
            mark(directory);
            faults.fail(refusal("member " + Long.toHexString(sender), directory));
            return false;
        });
    }

    /** Keeps a restarted member from serving clients until the next peer connects. */
    private static void mark(@Nullable DataDir directory) {
        try {
            if (directory != null) {
                DurableFiles.write(directory.splitBrainMark(), new byte[0]);
            }
        } catch (IOException e) {
            Logs.of(LostDataGuard.class)
                    .atWarn()
                    .addKeyValue("error", FailureText.of(e))
                    .log("failed to record the split brain; do not restart this member");
        }
    }

    /**
     * Refuses a member that this guard has stopped.
     *
     * @throws BootException if the directory has the mark
     */
    static void refuseIfMarked(@Nullable DataDir directory) {
        if (directory != null && Files.exists(directory.splitBrainMark())) {
            throw refusal("another member", directory);
        }
    }

    private static BootException refusal(String sender, @Nullable DataDir directory) {
        return new BootException("split brain: " + sender + " of this cluster has connected, but this member never"
                + " added it. This member has bootstrapped the cluster again on an empty data directory. Start it on"
                + " its former directory. Otherwise remove it from the cluster of its peers, add it again, move this"
                + " directory away, and start it with initial-cluster-state=existing. To keep this member's data"
                + " instead, stop the other members for good"
                + (directory == null ? "" : " and delete " + directory.splitBrainMark()));
    }
}
