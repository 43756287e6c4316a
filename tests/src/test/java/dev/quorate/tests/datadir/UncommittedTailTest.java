/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.StoreConversion;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.io.TimelineFile;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** A stopped member of two has entries after its commit index. A forced start and a snapshot keep them. */
@Tag("slow")
class UncommittedTailTest {
    static final List<String> ENGINES = Members.ENGINES;

    private static final long NEWCOMER = 7;

    @TempDir
    Path work;

    private final String peerUrl = ServerCommand.url(Ports.next());
    private final List<Entry> tail = new ArrayList<>();

    @SuppressWarnings("NullAway.Init") // each test calls create first
    private WalContent log;

    private long peer;

    @ParameterizedTest
    @FieldSource("ENGINES")
    void forcedStartKeepsItThroughPendingMembershipChanges(String engine) {
        create(engine);
        put("first");
        Member newcomer = new Member(NEWCOMER, "", List.of(ServerCommand.url(Ports.next())), List.of(), false);
        change(ConfChange.Type.ADD_NODE, NEWCOMER, MemberRecords.encode(newcomer));
        put("second");
        change(ConfChange.Type.REMOVE_NODE, peer, Bytes.EMPTY);
        put("third");
        appendTail();

        assertThat(assertSnapshotHas("committed", "first", "second", "third"))
                .contains(
                        "may have later writes",
                        "Cluster ID " + Long.toHexString(log.clusterId()) + ", term " + log.lastTerm() + ", index "
                                + (log.lastIndex() + 5) + "\n");
        assertForcedStartHas(engine, "committed", "first", "second", "third");
    }

    @ParameterizedTest
    @FieldSource("ENGINES")
    void forcedStartKeepsWhatPrecedesTheRemovalOfTheSurvivor(String engine) {
        create(engine);
        put("first");
        change(ConfChange.Type.REMOVE_NODE, log.memberId(), Bytes.EMPTY);
        put("second");
        appendTail();

        assertThat(assertSnapshotHas("committed", "first")).contains("before an uncommitted removal");
        assertForcedStartHas(engine, "committed", "first");
    }

    /** Otherwise the retention would keep the old cluster's last backups forever. */
    @Test
    void forcedStartInheritsTheBackupsUpToTheEmptyEntryOfANewLeader() {
        create("h2");
        TimelineId id = new TimelineId(7);
        timeline().set(Timeline.begin(id, Ancestry.NONE, 0));
        Position end = new Position(log.lastTerm() + 1, log.lastIndex() + 1);
        tail.add(new Entry(end.term(), end.index(), EntryType.NORMAL, Bytes.EMPTY));
        appendTail(new HardState(end.term(), 0, log.state().commit()));

        assertForcedStartHas("h2", "committed");
        assertThat(timeline().get().ancestry().forks()).containsEntry(id, end);
    }

    private TimelineFile timeline() {
        TimelineFile file = new TimelineFile(data().resolve("member"));
        MemberConfig config = MemberConfig.DEFAULTS;
        file.open(
                log.clusterId(),
                config.get(Flags.INITIAL_CLUSTER_TOKEN),
                config.get(Flags.INITIAL_ADVERTISE_PEER_URLS),
                Position.START);
        return file;
    }

    @Test
    void snapshotLacksEntriesThatLaterOnesHaveReplaced() {
        create("h2");
        List.of("replaced", "dropped", "dropped too").forEach(this::put);
        appendTail();
        tail.clear();
        put("first"); // of the same term, as after a forced start
        put("second");
        appendTail();

        assertSnapshotHas("committed", "first", "second");
    }

    @Test
    void removedMemberIsSavedAsItsRefusalSays() {
        create("h2");
        put("first");
        change(ConfChange.Type.REMOVE_NODE, log.memberId(), Bytes.EMPTY);
        appendTail(new HardState(log.state().term(), log.state().vote(), log.lastIndex() + 2));

        assertThatThrownBy(() -> assertForcedStartHas("h2")).hasMessageContaining("snapshot save FILE --data-dir DIR");
        assertThat(assertSnapshotHas("committed", "first")).contains("may have later writes");
    }

    @Test
    void ordinaryStartsAndConversionsLeaveItUncommitted() {
        create("h2");
        put("first");
        appendTail();

        assertUncommittedAfterStart("h2");
        StoreConversion.run(data(), "bbolt", bytes -> {});
        assertUncommittedAfterStart("bbolt");
        assertUncommittedAfterStart("rocksdb"); // converts at the startup
        assertForcedStartHas("rocksdb", "committed", "first");
    }

    @Test
    void readersOfTheStoreFileWarnThatItLacksIt() {
        String restore =
                "quoratectl snapshot restore --bump-revision 0 DIR/data/member/snap/db --skip-hash-check --data-dir DIR/";
        create("bbolt");
        assertThat(new CommandLines(() -> {}).run(restore + "complete", work))
                .startsWith("0 ")
                .doesNotContain("warning");
        put("first");
        appendTail();

        assertThat(new CommandLines(() -> {}).run(restore + "incomplete", work))
                .startsWith("0 warning: ")
                .contains("up to " + (log.lastIndex() + 1), "snapshot save FILE --data-dir " + data());
        assertThat(new CommandLines(() -> {}).run("quoratectl export --snapshot DIR/member/snap/db", data()))
                .startsWith("0 ")
                .contains("may be acknowledged writes");
    }

    private Path data() {
        return work.resolve("data");
    }

    private EmbeddedMember.Builder member(String engine) {
        return EmbeddedMember.on(data()).storage(engine).listenPeerUrls(List.of(peerUrl));
    }

    /** The second member never starts, so the first has no quorum. */
    private void create(String engine) {
        try (EmbeddedMember member = member(engine).start()) {
            member.kv().put(PutRequest.of(Bytes.utf8("committed"), Bytes.EMPTY)).join();
            peer = member.cluster()
                    .memberAdd(List.of(ServerCommand.url(Ports.next())), false)
                    .join()
                    .member()
                    .id();
        }
        log = Wal.read(data().resolve("member/wal")).orElseThrow();
    }

    private void put(String key) {
        Command.Put put = new Command.Put(PutRequest.of(Bytes.utf8(key), Bytes.EMPTY));
        add(EntryType.NORMAL, Commands.encode(CommandHeader.of(tail.size() + 1), put));
    }

    private void change(ConfChange.Type type, long id, Bytes context) {
        add(EntryType.CONF_CHANGE, new ConfChange(0, type, id, context).encode());
    }

    private void add(EntryType type, Bytes data) {
        tail.add(new Entry(log.lastTerm(), log.lastIndex() + tail.size() + 1, type, data));
    }

    private void appendTail() {
        appendTail(log.state());
    }

    private void appendTail(HardState state) {
        WalOptions options = new WalOptions(
                data().resolve("member/wal"),
                data().resolve("member/snap"),
                1 << 20,
                new WalOptions.Retention(5, 5),
                false,
                () -> Bytes.EMPTY,
                Wal.Observer.NONE);
        try (Wal wal = Wal.open(options, Wal.read(data().resolve("member/wal")).orElseThrow())) {
            wal.append(tail, state);
        }
    }

    /** Saves and restores the member, and returns the output of the first command. */
    private String assertSnapshotHas(String... expected) {
        CommandLines lines = new CommandLines(() -> {});
        String output = lines.run("quoratectl snapshot save DIR/saved.db --data-dir DIR/data", work);
        assertThat(output).startsWith("0 ");
        assertThat(lines.run(
                        "quoratectl snapshot restore --bump-revision 0 DIR/saved.db --data-dir DIR/restored", work))
                .startsWith("0 ");
        try (EmbeddedMember member = EmbeddedMember.on(work.resolve("restored")).start()) {
            assertThat(keys(member, false)).containsExactly(expected);
        }
        return output;
    }

    private void assertUncommittedAfterStart(String engine) {
        try (EmbeddedMember member = member(engine).launch()) {
            assertThat(keys(member, true)).containsExactly("committed");
        }
        WalContent after = Wal.read(data().resolve("member/wal")).orElseThrow();
        assertThat(after.state().commit()).isLessThanOrEqualTo(log.lastIndex());
        assertThat(after.entries()).containsAll(tail);
    }

    /** The result must also survive the next ordinary start. */
    private void assertForcedStartHas(String engine, String... expected) {
        for (boolean force : List.of(true, false)) {
            try (EmbeddedMember member = member(engine)
                    .configure(config -> config.with(Flags.FORCE_NEW_CLUSTER, force))
                    .start()) {
                assertThat(keys(member, false)).containsExactly(expected);
                assertThat(member.cluster().memberList(true).join().members())
                        .extracting(Member::id)
                        .containsExactly(log.memberId());
            }
        }
    }

    private static List<String> keys(EmbeddedMember member, boolean serializable) {
        RangeRequest all = RangeRequest.builder(KeyRange.prefix(Bytes.EMPTY))
                .serializable(serializable)
                .build();
        return member.kv().range(all).join().kvs().stream()
                .map(found -> found.key().toUtf8())
                .toList();
    }
}
