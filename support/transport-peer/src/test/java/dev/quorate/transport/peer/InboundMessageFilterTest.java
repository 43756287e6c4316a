/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class InboundMessageFilterTest {
    private static final long LOCAL = 1;
    private static final long PEER = 2;

    private final TestReceiver receiver = new TestReceiver();
    private final InboundMessageFilter filter = new InboundMessageFilter(LOCAL);

    @BeforeEach
    void open() {
        filter.open(receiver);
    }

    private static Message message(MessageType type, long from, long to) {
        return Message.of(type).from(from).to(to).build();
    }

    @Test
    void passesValidMessagesInOneCall() {
        Message heartbeat = message(MessageType.HEARTBEAT, PEER, LOCAL);
        Message forwarded = message(MessageType.PROPOSE, 3, LOCAL);
        filter.receive(
                PEER,
                List.of(
                        heartbeat,
                        message(MessageType.HEARTBEAT, 3, LOCAL), // sender id of another member
                        message(MessageType.HEARTBEAT, PEER, 4), // to another member
                        message(MessageType.HUP, PEER, LOCAL), // local type
                        message(MessageType.SNAPSHOT, PEER, LOCAL), // snapshots use a separate connection
                        forwarded));

        assertThat(receiver.batches).containsExactly(List.of(heartbeat, forwarded));
    }

    @Test
    void rejectsRemovedMembersUntilTheyAreAddedAgain() {
        Message message = message(MessageType.HEARTBEAT, PEER, LOCAL);
        filter.removeMember(PEER);
        assertThat(filter.receive(message)).contains("cannot process message from removed member");
        filter.receive(PEER, List.of(message));
        assertThat(receiver.batches).isEmpty();

        filter.addMember(PEER);
        assertThat(filter.receive(message)).isEmpty();
        assertThat(receiver.batches).containsExactly(List.of(message));
    }

    @Test
    void dropsMessagesAfterClose() {
        filter.close();
        assertThat(filter.receive(message(MessageType.HEARTBEAT, PEER, LOCAL))).isEmpty();
        filter.localMemberRemoved();

        assertThat(receiver.batches).isEmpty();
        assertThat(receiver.removals).isZero();
    }

    @Test
    void reportsTheRemovalOfThisMemberOnce() {
        filter.localMemberRemoved();
        filter.localMemberRemoved();

        assertThat(receiver.removals).isEqualTo(1);
    }
}
