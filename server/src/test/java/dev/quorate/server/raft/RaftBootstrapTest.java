/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.membership.Membership;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.schema.MemberRecords;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftBootstrapTest {
    private static final long LARGE = -2; // the highest id when compared as unsigned

    @TempDir
    Path folder;

    private WalOptions options;

    @BeforeEach
    void makeFolders() throws java.io.IOException {
        options = new WalOptions(
                Files.createDirectory(folder.resolve("wal")),
                Files.createDirectory(folder.resolve("snap")),
                64 << 10,
                new WalOptions.Retention(5, 5),
                false,
                () -> Bytes.EMPTY,
                Wal.Observer.NONE);
    }

    private static Member member(long id) {
        return new Member(
                id, "m" + Long.toHexString(id), List.of("http://h:" + Long.toHexString(id)), List.of(), false);
    }

    private static Entry change(long term, long index, ConfChange.Type type, long id) {
        Bytes context = type == ConfChange.Type.REMOVE_NODE ? Bytes.EMPTY : MemberRecords.encode(member(id));
        return new Entry(term, index, EntryType.CONF_CHANGE, new ConfChange(0, type, id, context).encode());
    }

    private static Entry normal(long term, long index) {
        return new Entry(term, index, EntryType.NORMAL, Bytes.utf8("x"));
    }

    private WalContent log(HardState state, Entry... entries) {
        try (Wal wal = Wal.create(options, 1, 9)) {
            wal.append(List.of(entries), state);
        }
        return Wal.read(options.folder()).orElseThrow();
    }

    private static SurvivorLog survivor(WalContent content, long applied, Member... stored) {
        return new SurvivorLog(1, 9, RaftBootstrap.of(content).log(), applied, Membership.of(List.of(stored)));
    }

    private static List<ConfChange> changes(List<Entry> entries) {
        return entries.stream().map(entry -> ConfChange.decode(entry.data())).toList();
    }

    private static RaftBootstrap committedAlone(SurvivorLog log) {
        return log.aloneAfter(log.commitIndex());
    }

    @Test
    void bootstrapsWithOneCommittedEntryPerMember() {
        List<Member> members = List.of(member(1), member(2), member(LARGE));
        RaftBootstrap start = RaftBootstrap.of(members);
        assertThat(start.log().state()).isEqualTo(new HardState(1, 0, 3));
        assertThat(start.bootstrap()).isEqualTo(start.log().entries());
        assertThat(start.log().entries()).extracting(Entry::index).containsExactly(1L, 2L, 3L);
        assertThat(start.log().entries()).allMatch(entry -> entry.term() == 1 && entry.type() == EntryType.CONF_CHANGE);
        assertThat(changes(start.log().entries()))
                .extracting(change -> MemberRecords.decode(change.context()))
                .isEqualTo(members);
    }

    @Test
    void joinsWithAnEmptyLog() {
        RaftBootstrap start = RaftBootstrap.of(List.of());
        assertThat(start)
                .isEqualTo(new RaftBootstrap(new StoredLog(HardState.EMPTY, SnapshotMark.NONE, List.of()), List.of()));
    }

    @Test
    void goesOnWithItsLog() {
        WalContent content = log(new HardState(2, 1, 1), change(1, 1, ConfChange.Type.ADD_NODE, 1), normal(2, 2));
        RaftBootstrap start = RaftBootstrap.of(content);
        assertThat(start.log().entries()).hasSize(2);
        assertThat(start.bootstrap()).isEmpty();
        assertThat(start.log().state()).isEqualTo(new HardState(2, 1, 1));
    }

    @Test
    void discardsUncommittedEntriesAndRemovesOtherMembers() {
        WalContent content = log(
                new HardState(3, 2, 4),
                change(1, 1, ConfChange.Type.ADD_NODE, 1),
                change(1, 2, ConfChange.Type.ADD_NODE, LARGE),
                change(1, 3, ConfChange.Type.ADD_LEARNER_NODE, 5),
                change(2, 4, ConfChange.Type.ADD_NODE, 6),
                normal(3, 5),
                change(3, 6, ConfChange.Type.REMOVE_NODE, 5));
        RaftBootstrap start = committedAlone(survivor(content, 0));
        assertThat(start.log().state()).isEqualTo(new HardState(3, 2, 7));
        assertThat(start.log().entries()).extracting(Entry::index).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L);
        assertThat(start.bootstrap()).hasSize(3).allMatch(entry -> entry.term() == 3);
        assertThat(changes(start.bootstrap()))
                .allMatch(change -> change.type() == ConfChange.Type.REMOVE_NODE)
                .extracting(ConfChange::nodeId)
                .containsExactly(5L, 6L, LARGE);
    }

    @Test
    void keepsTheWholeLogFromTheAppliedEntryOn() {
        WalContent content = log(
                new HardState(3, 2, 3),
                change(1, 1, ConfChange.Type.ADD_NODE, 1),
                change(1, 2, ConfChange.Type.ADD_NODE, 2),
                normal(2, 3),
                normal(3, 4),
                change(3, 5, ConfChange.Type.ADD_LEARNER_NODE, 5));
        StoredLog log =
                survivor(content, 3, member(1), member(2)).wholeAlone(member(1).peerUrls());
        assertThat(log.snapshot()).isEqualTo(new SnapshotMark(3, 2, ConfState.of(List.of(1L, 2L), List.of())));
        assertThat(log.state()).isEqualTo(new HardState(3, 2, 7));
        assertThat(log.entries()).startsWith(normal(3, 4));
        assertThat(changes(log.entries().subList(2, 4)))
                .extracting(ConfChange::nodeId)
                .containsExactly(2L, 5L);
    }

    @Test
    void promotesALearnerBeforeItRemovesTheVoters() {
        WalContent content = log(
                new HardState(1, 0, 2),
                change(1, 1, ConfChange.Type.ADD_NODE, 2),
                change(1, 2, ConfChange.Type.ADD_LEARNER_NODE, 1));
        List<ConfChange> forced = changes(committedAlone(survivor(content, 0)).bootstrap());
        assertThat(forced).extracting(ConfChange::nodeId).containsExactly(1L, 2L);
        assertThat(MemberRecords.decodeContext(forced.get(0).context()).promote())
                .isTrue();
    }

    @Test
    void findsItsOwnRemovalAndTheLastEntryWithData() {
        SurvivorLog log = survivor(
                log(
                        new HardState(2, 0, 2),
                        change(1, 1, ConfChange.Type.ADD_NODE, 1),
                        change(1, 2, ConfChange.Type.ADD_NODE, 2),
                        change(1, 3, ConfChange.Type.REMOVE_NODE, 1),
                        new Entry(2, 4, EntryType.NORMAL, Bytes.EMPTY)),
                0);
        assertThat(log.isRemoved(2)).isFalse();
        assertThat(log.isRemoved(3)).isTrue();
        assertThat(log.lastWriteIndex()).isEqualTo(3);
    }

    @Test
    void learnerKeepsWhatPrecedesTheRemovalOfTheLastVoter() {
        WalContent content = log(
                new HardState(1, 0, 2),
                change(1, 1, ConfChange.Type.ADD_NODE, 2),
                change(1, 2, ConfChange.Type.ADD_LEARNER_NODE, 1),
                normal(1, 3),
                change(1, 4, ConfChange.Type.REMOVE_NODE, 2));
        assertThat(survivor(content, 0).lastIndexBeforeRemoval()).isEqualTo(3);
    }

    @Test
    void doesNotCountEntriesThatEachClusterWritesByItself() {
        Bytes version = Commands.encode(CommandHeader.of(1), new Command.ClusterVersionSet("3.7.0"));
        Bytes name = Commands.encode(CommandHeader.of(2), new Command.ClusterMemberAttrSet(1, "m1", List.of()));
        SurvivorLog log = survivor(
                log(
                        new HardState(2, 0, 2),
                        change(1, 1, ConfChange.Type.ADD_NODE, 1),
                        normal(1, 2),
                        new Entry(2, 3, EntryType.NORMAL, Bytes.EMPTY),
                        new Entry(2, 4, EntryType.NORMAL, version),
                        new Entry(2, 5, EntryType.NORMAL, name)),
                0);
        assertThat(log.lastWriteIndex()).isEqualTo(2);
    }

    @Test
    void treatsAppliedEntriesAsCommitted() {
        WalContent content = log(
                new HardState(1, 0, 1),
                change(1, 1, ConfChange.Type.ADD_NODE, 1),
                change(1, 2, ConfChange.Type.ADD_NODE, 2),
                normal(1, 3),
                normal(1, 4));
        RaftBootstrap start = committedAlone(survivor(content, 3, member(1), member(2)));
        assertThat(start.log().state().commit()).isEqualTo(4);
        assertThat(changes(start.bootstrap())).extracting(ConfChange::nodeId).containsExactly(2L);
    }

    @Test
    void knowsMembersFromTheSnapshotAndAddsItselfFirst() {
        try (Wal wal = Wal.create(options, 1, 9)) {
            wal.append(List.of(normal(1, 1), normal(1, 2)), new HardState(1, 0, 2));
            wal.snapshot(new SnapshotMark(2, 1, ConfState.of(List.of(7L), List.of(8L))));
        }
        RaftBootstrap start = committedAlone(survivor(Wal.read(options.folder()).orElseThrow(), 2));
        List<String> forced = new ArrayList<>();
        changes(start.bootstrap()).forEach(change -> forced.add(change.type() + " " + change.nodeId()));
        assertThat(forced).containsExactly("ADD_NODE 1", "REMOVE_NODE 7", "REMOVE_NODE 8");
        assertThat(start.bootstrap().get(0).index()).isEqualTo(3);
    }

    @Test
    void readsTheLogBackAfterForcingANewCluster() {
        WalContent content = log(
                new HardState(1, 0, 2),
                change(1, 1, ConfChange.Type.ADD_NODE, 1),
                change(1, 2, ConfChange.Type.ADD_NODE, 2),
                normal(1, 3),
                normal(1, 4));
        RaftBootstrap start = committedAlone(survivor(content, 0));
        try (Wal wal = Wal.open(options, content)) {
            wal.append(start.bootstrap(), start.log().state());
        }
        WalContent after = Wal.read(options.folder()).orElseThrow();
        assertThat(after.entries()).isEqualTo(start.log().entries());
        assertThat(after.state()).isEqualTo(start.log().state());
    }
}
