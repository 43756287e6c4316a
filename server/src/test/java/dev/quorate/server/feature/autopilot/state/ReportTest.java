/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.model.Member;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Lineage.Fork;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.SeenBackups;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Decoding of a report and of the instance in it. Both arrive from the network; an instance is also stored. */
final class ReportTest {
    private static final Member SELF = new Member(1, "a", List.of("http://a:2380"), List.of(), true);
    private static final Member OTHER = new Member(-2, "b", List.of("https://b:1"), List.of("https://b:2"), false);
    private static final Lineage FORKED =
            new Lineage(7, List.of(new Fork(6, 10, new Position(2, 12))), new Position(3, 20), 5);
    private static final KnownSnapshot SNAPSHOT = new KnownSnapshot(
            "/a.db",
            KnownSnapshot.Kind.NAMED,
            new BackupContent(7, new Position(2, 9), false, Set.of(1L, -1L), Set.of(1L), Bytes.utf8("hash")),
            new BackupOrigin(
                    new Timeline(
                            new TimelineId(3),
                            0,
                            new Ancestry(
                                    Ancestry.Root.EMPTY,
                                    Map.of(new TimelineId(1), new Position(1, 5)),
                                    new SeenBackups(Map.of(new TimelineId(2), new Position(1, 6)), 4))),
                    BackupOwner.of("token", List.of("http://a:2380")),
                    8,
                    true));
    private static final Instance EMPTY =
            new Instance(SELF, Stage.EMPTY, Lineage.of(0), List.of(), false, "", false, Repair.NONE);
    private static final Instance FULL = new Instance(
            SELF,
            Stage.MEMBER,
            FORKED.leftBy(0),
            List.of(SELF, OTHER),
            true,
            "a=http://a:2380",
            true,
            new Repair(Repair.Step.RESTORE, SNAPSHOT));

    @Test
    void decodesOrRefusesMutatedInstances() {
        Mutations mutations = checks(input -> {
            Instance instance = Instance.decode(Bytes.wrap(Mutations.bytes(input)));
            assertThat(Instance.decode(instance.encode())).isEqualTo(instance);
        });
        Instance marked = Instance.withNewId(SELF, FORKED, new Repair(Repair.Step.CORRUPT, null, FULL.encode()));
        mutations.checkMutationsOf(
                Mutations.input(EMPTY.encode()), Mutations.input(FULL.encode()), Mutations.input(marked.encode()));
        assertThat(mutations.checkLargest(100_000, Mutations.input(EMPTY.encode()), "\102\0", "")) // forks
                .isTrue();
    }

    @Test
    void decodesOrRefusesMutatedReports() {
        Report request = new Report(EMPTY, new Report.Status(false, false, false)).asRequest("a=http://a:2380", "t");
        Report response = new Report(FULL, new Report.Status(true, true, true))
                .asResponse(true, new Obstacle(Obstacle.Kind.SNAPSHOTS, "has a file", List.of(SNAPSHOT)));
        checks(input -> {
                    Report report = Report.decode(Bytes.wrap(Mutations.bytes(input)));
                    assertThat(Report.decode(report.encode())).isEqualTo(report);
                })
                .checkMutationsOf(Mutations.input(request.encode()), Mutations.input(response.encode()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keepsTheLeaderOfALearnerUnlessThatHasSteppedDown(boolean leads) {
        Instance voter = new Instance(OTHER, Stage.MEMBER, Lineage.of(7), List.of(), false, "", false, Repair.NONE);
        Report leader = new Report(voter, new Report.Status(leads, false, false));
        Report learner = Report.decode(
                new Report(FULL, new Report.Status(true, false, false, OTHER.id(), new Position(2, 5), Bytes.EMPTY))
                        .encode());

        assertThat(learner.checkedAgainst(List.of(leader)).status().hasLeader()).isEqualTo(leads);
        assertThat(learner.checkedAgainst(List.of()).status().hasLeader()).isTrue();
    }

    @Test
    void dropsTheLeaderOfACallerOnlyAfterACurrentReportOfThatLeader() {
        Instance voter = new Instance(OTHER, Stage.MEMBER, Lineage.of(7), List.of(), false, "", false, Repair.NONE);
        Report.Status leaderless = new Report.Status(false, false, false);
        Report formerLeader = new Report(voter, leaderless);
        Report learner = new Report(FULL, new Report.Status(true, false, false, OTHER.id(), null, Bytes.EMPTY));
        Report third = new Report(
                Instance.withNewId(new Member(3, "c", List.of(), List.of(), true), Lineage.of(0), Repair.NONE),
                leaderless);
        Survey silent = new Survey(new TreeMap<>(), new TreeMap<>(), new TreeMap<>());
        Survey answered = new Survey(new TreeMap<>(Map.of("b", formerLeader)), new TreeMap<>(), new TreeMap<>());

        assertThat(withLeader(silent.withCallers(List.of(learner), formerLeader)))
                .isEmpty();
        assertThat(withLeader(answered.withCallers(List.of(learner), third))).isEmpty();
        assertThat(withLeader(silent.withCallers(List.of(formerLeader, learner), third)))
                .containsExactly(learner);
    }

    private static List<Report> withLeader(Map<String, Report> reports) {
        return reports.values().stream()
                .filter(report -> report.status().hasLeader())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 4, 1L << 32})
    void refusesAnUnknownStage(long stage) {
        assertThatThrownBy(
                        () -> Instance.decode(new ProtoWriter().varint(2, stage).toBytes()))
                .isInstanceOf(MalformedProtoException.class)
                .hasMessage("stage " + stage + " is unknown");
    }

    @Test
    void refusesARecordThatContradictsItself() {
        List<Runnable> invalid = List.of(
                () -> EMPTY.with(Lineage.of(7)),
                () -> EMPTY.with(Repair.of(Repair.Step.CORRUPT)),
                () -> EMPTY.in(Stage.EMPTY, Lineage.of(0), List.of(SELF), false, Repair.NONE),
                () -> EMPTY.in(Stage.FOUNDING, Lineage.of(7), List.of(OTHER), false, Repair.NONE),
                () -> FULL.with(Lineage.of(0)),
                () -> FULL.with(FORKED),
                () -> FULL.with(Repair.of(Repair.Step.EXPORT)),
                () -> FULL.with(Lineage.of(7)).with(Repair.of(Repair.Step.BUMP)),
                () -> Repair.of(Repair.Step.RESTORE));
        assertThat(invalid)
                .allSatisfy(change -> assertThatThrownBy(change::run).isInstanceOf(IllegalArgumentException.class));
    }

    /** An earlier release sends no kind, and a later one may send an unknown kind. */
    @ParameterizedTest
    @ValueSource(longs = {0, 99})
    void takesAnObjectionOfAnotherReleaseAsBlocking(long kind) {
        Bytes response = new ProtoWriter()
                .bytes(1, EMPTY.encode())
                .string(5, "has a backup")
                .varint(12, kind)
                .toBytes();
        assertThat(Report.decode(response).obstacle()).isEqualTo(Obstacle.blocked("has a backup"));
    }

    /** Members are encoded as JSON, whose reader throws the second exception. */
    private static Mutations checks(Mutations.Parser parser) {
        return new Mutations(MalformedProtoException.class, parser).or(IllegalArgumentException.class);
    }
}
