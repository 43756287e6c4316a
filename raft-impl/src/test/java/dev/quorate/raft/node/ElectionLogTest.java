/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.core.RaftCore;
import dev.quorate.raft.core.RaftSettings;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.SnapshotMark;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.SubstituteLogger;

/** Member a of the voters a, b and c, in term 1 with a log that ends at index 5. */
class ElectionLogTest {
    private static final int ELECTION_TICKS = 10;

    private final Queue<SubstituteLoggingEvent> events = new ArrayDeque<>();
    private final ElectionLog log = new ElectionLog(new SubstituteLogger("elections", events, false));
    private final RaftCore core = start();

    private RaftCore start() {
        ConfState voters = ConfState.of(List.of(0xaL, 0xbL, 0xcL), List.of());
        HardState state = new HardState(1, 0, 5);
        StoredLog stored = new StoredLog(state, new SnapshotMark(5, 1, voters), List.of());
        RaftSettings settings = RaftSettings.of(0xa)
                .electionTicks(ELECTION_TICKS)
                .checkQuorum(true)
                .preVote(true)
                .build();
        return new RaftCore(settings, new LogTail(stored, state, 5, voters), 5, bound -> 0, log);
    }

    private static Message.Builder message(MessageType type, long from, long term) {
        return Message.of(type).to(0xa).from(from).term(term);
    }

    private List<String> takeLines() {
        List<String> lines = events.stream()
                .map(event -> MessageFormatter.basicArrayFormat(event.getMessage(), event.getArgumentArray()))
                .toList();
        events.clear();
        return lines;
    }

    @Test
    void logsACampaignAndTheLossOfTheQuorum() {
        core.campaign();
        for (MessageType type : List.of(MessageType.PRE_VOTE_RESPONSE, MessageType.VOTE_RESPONSE)) {
            core.step(message(type, 0xa, 2).build());
            core.step(message(type, 0xb, 2).build());
        }
        core.propose(List.of(Bytes.utf8("not logged")));
        for (int i = 0; i < ELECTION_TICKS; i++) {
            core.tick();
        }

        assertThat(takeLines())
                .containsExactly(
                        "a became follower at term 1",
                        "a is starting a new election at term 1",
                        "a became pre-candidate at term 1",
                        "a [logterm: 1, index: 5] sent MsgPreVote request to b at term 1",
                        "a [logterm: 1, index: 5] sent MsgPreVote request to c at term 1",
                        "a received MsgPreVoteResp from a at term 1",
                        "a received MsgPreVoteResp from b at term 1",
                        "a became candidate at term 2",
                        "a [logterm: 1, index: 5] sent MsgVote request to b at term 2",
                        "a [logterm: 1, index: 5] sent MsgVote request to c at term 2",
                        "a received MsgVoteResp from a at term 2",
                        "a received MsgVoteResp from b at term 2",
                        "a became leader at term 2",
                        "a stepped down to follower since quorum is not active",
                        "a became follower at term 2");
    }

    @Test
    void logsEachDecisionAboutAVote() {
        takeLines();

        core.step(message(MessageType.VOTE, 0xb, 2).at(1, 6).build());
        core.step(message(MessageType.VOTE, 0xc, 2).at(1, 7).build());
        core.step(message(MessageType.HEARTBEAT, 0xb, 2).build());
        core.step(message(MessageType.PRE_VOTE, 0xc, 3).at(1, 7).build());

        assertThat(takeLines())
                .containsExactly(
                        "a [term: 1] received a MsgVote message with higher term from b [term: 2]",
                        "a became follower at term 2",
                        "a [logterm: 1, index: 5, vote: 0] cast MsgVote for b [logterm: 1, index: 6] at term 2",
                        "a [logterm: 1, index: 5, vote: b] rejected MsgVote from c [logterm: 1, index: 7] at term 2",
                        "a [logterm: 1, index: 5, vote: b] ignored MsgPreVote from c [logterm: 1, index: 7] at term 2:"
                                + " lease is not expired");
    }

    @Test
    void logsChangesOfTheLeader() {
        takeLines();

        log.leader(0xa, 0, 0xb, 2);
        log.leader(0xa, 0xb, 0xb, 2);
        log.leader(0xa, 0xb, 0xc, 3);
        log.leader(0xa, 0xc, 0, 3);

        assertThat(takeLines())
                .containsExactly(
                        "raft.node: a elected leader b at term 2",
                        "raft.node: a changed leader from b to c at term 3",
                        "raft.node: a lost leader c at term 3");
    }
}
