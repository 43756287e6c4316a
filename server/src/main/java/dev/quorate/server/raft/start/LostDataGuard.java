/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.Member;
import dev.quorate.membership.MemberIds;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.datadir.Marks;
import java.util.List;

/**
 * Stops the only initial member of a cluster that has grown, if that member has lost its data directory.
 *
 * <p>Its configuration names no peer that it could ask, so it bootstraps the cluster again, with the same ids. As the
 * only voter, it has applied the addition of the second member before that member learned the cluster id. So if it has
 * never had a second member, any other sender with its cluster id proves that it has lost data.
 */
final class LostDataGuard {
    private LostDataGuard() {}

    /**
     * Guards a member whose log shows that it has bootstrapped its cluster alone and has stayed alone. A member that
     * was restored or forced is not guarded: its operator has replaced the cluster on purpose.
     */
    static void install(
            ClusterBootstrap.Identity ids,
            Origin origin,
            Marks marks,
            StoredLog log,
            Member member,
            PeerTransport transport,
            FaultHandler faults) {
        long self = ids.memberId();
        if (ids.clusterId() != MemberIds.ofCluster(List.of(self))
                || !origin.equals(Origin.EMPTY)
                || log.snapshot().index() != 0
                || log.entries().stream()
                                .filter(entry -> entry.type() != EntryType.NORMAL)
                                .count()
                        != 1) {
            return;
        }
        transport.checkSenders(sender -> {
            // In this order, so that a concurrent removal is seen in one of the lists.
            if (sender == self
                    || member.membership().members().size() > 1
                    || !member.membership().removed().isEmpty()) {
                return true;
            }
            try {
                marks.write(Marks.SPLIT_BRAIN, ""); // else a restart would serve clients until the next peer connects
            } catch (BootException e) {
                Logs.of(LostDataGuard.class)
                        .atWarn()
                        .addKeyValue("error", FailureText.of(e))
                        .log("failed to record the split brain; do not restart this member");
            }
            faults.fail(
                    new BootException(refusal("member " + Long.toHexString(sender), marks.place(Marks.SPLIT_BRAIN))));
            return false;
        });
    }

    static String refusal(String sender, String mark) {
        return "split brain: " + sender + " of this cluster has connected, but this member never"
                + " added it. This member has bootstrapped the cluster again on an empty data directory. Start it on"
                + " its former directory. Otherwise remove it from the cluster of its peers, add it again, move this"
                + " directory away, and start it with initial-cluster-state=existing. To keep this member's data"
                + " instead, stop the other members for good and delete " + mark;
    }
}
