/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.ManualOperator.subjects;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.member.transfer.OutgoingSnapshot;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which snapshots a leader sends while three members are known to disagree. */
@Tag("slow")
@Tag("simulation")
class WithheldSnapshotsTest {
    private static final int LOG_ENTRIES = 400; // more than a leader keeps for a follower

    private final ServerSimulation world =
            new ServerSimulation(1, 3, MemberConfig.DEFAULTS.with(Flags.CORRUPT_CHECK_TIME, Duration.ofSeconds(10)));
    private final ManualOperator operator =
            new ManualOperator(world, () -> world.others(null).forEach(one -> one.crashIn(0)));
    private final ServerProcess leader = settledLeader();
    private final ServerMember follower = world.anyOther(leader).host();

    private ServerProcess settledLeader() {
        operator.pass(1_000);
        return world.awaitLeader();
    }

    @BeforeEach
    void writeTheValue() {
        var _ = leader.services().kv().put(PutRequest.of(WrongValue.KEY, WrongValue.RIGHT));
        operator.write(LOG_ENTRIES);
    }

    @AfterEach
    void close() {
        world.close();
    }

    @Test
    void aWrongLeaderServesAFollowerFromItsLog() {
        operator.stop(follower);
        WrongValue.plant(leader);
        operator.await("the check raises the alarm", this::isAlarmed);
        operator.write(LOG_ENTRIES);
        follower.resume();

        assertThat(world.awaitLeader()).isSameAs(leader);
        assertThat(WrongValue.of(running(follower))).isEqualTo(WrongValue.RIGHT);
    }

    @Test
    void aFollowerBeyondTheLogWaitsUntilTheDisarm() {
        operator.stop(follower);
        operator.write(LOG_ENTRIES);
        alarm(AlarmAction.ACTIVATE, 0);
        int snapshots = world.wrongWrite().snapshots();
        follower.resume();

        awaitWaiting(follower);
        assertThat(world.wrongWrite().snapshots()).isEqualTo(snapshots);
        assertThat(leader.member().quarantine().refusal()).as("for clients").isEmpty();

        alarm(AlarmAction.DEACTIVATE, 0);
        world.awaitLeader();
        assertThat(subjects(leader, ProblemCode.HASHES_NO_SOURCE)).isEmpty();
    }

    @Test
    void anEmptyMemberGetsASnapshotUnlessTheAlarmNamesTheLeader() {
        alarm(AlarmAction.ACTIVATE, 0);
        alarm(AlarmAction.ACTIVATE, leader.memberId());
        operator.repeat(
                one -> one.services().cluster().memberAdd(List.of("http://new:2380"), true),
                one -> world.members().size() > 3);
        ServerMember added = world.members().get(3);
        awaitWaiting(added);

        alarm(AlarmAction.DEACTIVATE, leader.memberId());
        world.awaitLeader();
        assertThat(isAlarmed()).isTrue();
        assertThat(WrongValue.of(running(added))).isEqualTo(WrongValue.RIGHT);
    }

    @Test
    void anOutvotedFollowerGetsASnapshotDuringTheAlarm() {
        outvoteTheFollower();
        missEntries(follower);

        assertThat(isAlarmed()).isTrue();
        assertThat(WrongValue.of(running(follower))).isEqualTo(WrongValue.RIGHT);
    }

    @Test
    void aLiftedVerdictLetsItsMemberOverwriteTheMajority() {
        outvoteTheFollower();
        world.wrongWrite().lift(leader.memberId(), follower.id());
        operator.await("the chosen member leads", () -> {
            var _ = leader.services().maintenance().moveLeader(follower.id());
            operator.pass(1_000);
            return running(follower).status().isLeader()
                    && running(follower).member().quarantine().maySend();
        });
        missEntries(leader.host());

        assertThat(isAlarmed()).isTrue();
        assertThat(WrongValue.of(running(leader.host()))).isEqualTo(WrongValue.WRONG);
    }

    @Test
    void theMajorityDoesNotOverwriteAMemberWhoseVerdictWasLifted() {
        outvoteTheFollower();
        world.wrongWrite().lift(leader.memberId(), follower.id());
        operator.await(
                "the leader learns of the lift",
                () -> subjects(leader, ProblemCode.HASHES_DIFFER).contains(follower.id()));
        operator.stop(follower);
        alarm(AlarmAction.DEACTIVATE, follower.id());
        alarm(AlarmAction.DEACTIVATE, 0);
        operator.write(LOG_ENTRIES);
        assertThat(isAlarmed()).isFalse();
        follower.resume();

        assertThat(world.awaitLeader()).isSameAs(leader);
        assertThat(WrongValue.of(running(follower))).isEqualTo(WrongValue.WRONG);
    }

    @Test
    void anEmptyMemberThatHasMissedTheLogJoinsWhenItIsAddedAgain() {
        operator.repeat(
                one -> one.services().cluster().memberAdd(List.of("http://new:2380"), true),
                one -> world.members().size() > 3);
        ServerMember late = world.members().get(3);
        operator.stop(late);
        operator.write(LOG_ENTRIES);
        alarm(AlarmAction.ACTIVATE, 0);
        late.resume();
        awaitWaiting(late);

        operator.remove(late);
        operator.add();
        assertThat(isAlarmed()).isTrue();
        assertThat(WrongValue.of(running(world.members().get(4)))).isEqualTo(WrongValue.RIGHT);
    }

    @Test
    void aMemberIsAddedDuringADifferenceOnlyOnceTheOtherSideIsStopped() {
        outvoteTheFollower();
        world.wrongWrite().lift(leader.memberId(), follower.id());
        operator.await(
                "the leader learns of the lift",
                () -> subjects(leader, ProblemCode.HASHES_DIFFER).contains(follower.id()));
        assertThatThrownBy(() -> leader.services()
                        .cluster()
                        .memberAdd(List.of("http://new:2380"), true)
                        .getNow(null))
                .hasMessageContainingAll(
                        Long.toHexString(follower.id()) + " differs", "stop the members of the other side");

        operator.remove(follower);
        operator.write(LOG_ENTRIES);
        operator.add();
        assertThat(WrongValue.of(running(world.members().get(3)))).isEqualTo(WrongValue.RIGHT);
    }

    @Test
    void anAlarmAbortsASnapshotThatIsOnItsWay() throws IOException {
        try (OutgoingSnapshot snapshot =
                (OutgoingSnapshot) leader.takeSnapshot().state()) {
            snapshot.addressTo(follower.id());
            try (InputStream content = snapshot.openRows()) {
                assertThat(content.readNBytes(1)).hasSize(1);
                alarm(AlarmAction.ACTIVATE, 0);
                assertThatThrownBy(content::readAllBytes).hasMessageContaining("CORRUPT");
            }
        }
    }

    private void outvoteTheFollower() {
        WrongValue.plant(running(follower));
        operator.await(
                "the check outvotes the follower",
                () -> isAlarmed() && leader.member().quarantine().isOutvoted(follower.id()));
    }

    private void missEntries(ServerMember member) {
        operator.stop(member);
        operator.write(LOG_ENTRIES);
        member.resume();
        world.awaitLeader();
    }

    private void awaitWaiting(ServerMember member) {
        operator.await(
                "a problem says that the member waits",
                () -> subjects(leader, ProblemCode.HASHES_NO_SOURCE).contains(member.id()));
    }

    private void alarm(AlarmAction action, long memberId) {
        var response = leader.services().maintenance().alarm(new AlarmRequest(action, memberId, AlarmType.CORRUPT));
        operator.pass(100);
        assertThat(response).isCompleted();
    }

    private boolean isAlarmed() {
        return world.others(null).stream()
                .allMatch(one -> one.member().state().alarms().isActive(AlarmType.CORRUPT));
    }

    private static ServerProcess running(ServerMember member) {
        return Objects.requireNonNull(member.life());
    }
}
