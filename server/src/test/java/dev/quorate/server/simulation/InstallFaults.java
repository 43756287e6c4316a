/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.StateSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Injects a combination of faults that is too rare by chance: while a member installs a snapshot, the leader sends
 * another one, and then the process crashes.
 */
final class InstallFaults {
    private final ServerWorld world;
    private final List<ServerMember> members;
    private boolean delivering;

    InstallFaults(ServerWorld world, List<ServerMember> members) {
        this.world = world;
        this.members = members;
    }

    /**
     * Called when a process waits for its disk during an installation. The process may have crashed when this returns.
     */
    void strike(ServerProcess installing) {
        if (delivering || world.dice(6) != 0) {
            return;
        }
        ServerProcess leader = leader();
        PeerTransport.Receiver receiver = installing.receiver();
        if (leader == null || leader == installing || receiver == null) {
            return;
        }
        delivering = true;
        try {
            deliver(leader, installing, receiver);
        } finally {
            delivering = false;
        }
        if (!installing.isDead() && world.dice(2) == 0) {
            world.crashed(installing);
        }
    }

    private @Nullable ServerProcess leader() {
        for (ServerMember member : members) {
            ServerProcess life = member.life();
            if (life != null && life.isUp() && !life.isBusy() && life.status().isLeader()) {
                return life;
            }
        }
        return null;
    }

    private static void deliver(ServerProcess leader, ServerProcess to, PeerTransport.Receiver receiver) {
        StateSnapshot state = leader.takeSnapshot();
        Message message = Message.of(MessageType.SNAPSHOT)
                .from(leader.memberId())
                .to(to.memberId())
                .term(leader.status().term())
                .snapshot(state.snapshot())
                .build();
        try (PeerTransport.SnapshotState rows = new EitherForm(message, state.state());
                InputStream content = rows.open()) {
            receiver.receiveSnapshot(message, content);
        } catch (IOException e) {
            return; // the receiver has crashed
        }
    }
}
