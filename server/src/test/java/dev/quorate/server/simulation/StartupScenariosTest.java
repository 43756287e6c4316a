/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.server.simulation.ScriptedCluster.Snapshot;
import dev.quorate.server.simulation.StartupRules.Kind;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The cases of a startup without the autopilot, on three members that list each other. Clients write all the time, and
 * the {@link StartupRules} fail a scenario that loses a write, repeats a revision or serves two stores.
 */
@Tag("simulation")
final class StartupScenariosTest {
    @AutoClose
    private final ScriptedCluster cluster = new ScriptedCluster(TestSeed.VALUE, 3);

    private final ScriptedMember m1 = cluster.members.get(0);
    private final ScriptedMember m2 = cluster.members.get(1);
    private final ScriptedMember m3 = cluster.members.get(2);

    /** Stops a member. Its directory is then one of this release, or one without a recorded origin. */
    private static ScriptedMember stopped(ScriptedMember member, boolean ofEarlierRelease) {
        return ofEarlierRelease ? member.forgetOrigin() : member.stop();
    }

    /** Leaves m1 as the only member of a cluster of three, with the flag still set. */
    private void forceFirstOfThree() {
        cluster.bootstrap(m1, m2, m3);
        cluster.stop(m1, m2, m3);
        cluster.expectOneStore(m1.force(true).start());
    }

    private static int memberCount(ScriptedMember member) {
        return member.running().member().membership().members().size();
    }

    @Nested
    final class DataAgainstSettings {
        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void refusesALoneStoreUnderAListOfSeveral(boolean embedded) {
            cluster.bootstrap(m1.embedded(embedded));
            MemberDirectory store = m1.directory;
            cluster.start(m1.stop().listsAll(), m2, m3);
            cluster.expectRefusal(m1, "has always had one member", "list just that member", "member add");
            cluster.expectWait(m2, "m1 at http://m1:2380");
            cluster.followAdvice();
            assertThat(m3.directory.timeline).isSameAs(store.timeline);
        }

        @Test
        void refusesALoneStoreOfAnEarlierRelease() {
            cluster.bootstrap(m1);
            m1.forgetOrigin().listsAll().start();
            cluster.expectRefusal(m1, "has always had one member");
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void refusesTheDirectoryOfAnotherListedMember(boolean ofEarlierRelease) {
            cluster.bootstrap(m1, m2, m3);
            m2.copyFrom(stopped(m1, ofEarlierRelease)).start();
            cluster.expectRefusal(m2, "belongs to member m1");
            cluster.followAdvice();
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void refusesACopyOfAForcedDirectory(boolean ofEarlierRelease) {
            forceFirstOfThree();
            m2.copyFrom(stopped(m1, ofEarlierRelease)).force(true).start();
            cluster.expectRefusal(m2, "belongs to member m1");
            cluster.expectRefusal(m2.force(false).start(), "belongs to member m1");
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void restartsAMemberThatWasForcedOnTheDirectoryOfAnother(boolean ofEarlierRelease) {
            cluster.bootstrap(m1, m2, m3);
            cluster.stop(m1, m2, m3);
            m2.copyFrom(m1).directory.isCopy = false; // the operator has moved it
            cluster.expectOneStore(m2.force(true).start());
            cluster.expectOneStore(stopped(m2, ofEarlierRelease).start());
            cluster.expectOneStore(stopped(m2, ofEarlierRelease).force(false).start());
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void refusesMembersThatWereEachRestoredAlone(boolean ofEarlierRelease) {
            cluster.bootstrap(m1, m2, m3);
            Snapshot snapshot = cluster.save(m1);
            cluster.members.forEach(member -> cluster.restore(snapshot, member.lists(member)));
            cluster.members.forEach(
                    member -> stopped(member, ofEarlierRelease).listsAll().start());
            cluster.members.forEach(member -> cluster.expectRefusal(member, "Restore all members"));
            cluster.followAdvice();
        }

        @Test
        void growsARestoredMemberThatListsOnlyItself() {
            cluster.bootstrap(m1);
            cluster.restore(cluster.save(m1), m1);
            cluster.expectOneStore(m1.start());
            cluster.add(m1, m2);
            cluster.expectOneStore(m1.stop().listsAll().start(), m2);
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void restartsAForcedMember(boolean ofEarlierRelease) {
            forceFirstOfThree();
            cluster.expectOneStore(stopped(m1, ofEarlierRelease).start());
            cluster.expectOneStore(stopped(m1, ofEarlierRelease).force(false).start());
            cluster.expectOneStore(m1.stop().start());
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void restartsMembersThatHaveGrown(boolean ofEarlierRelease) {
            cluster.bootstrap(m1);
            cluster.add(m1, m2);
            cluster.add(m1, m3);
            cluster.members.forEach(member -> stopped(member, ofEarlierRelease).start());
            cluster.expectOneStore(m1, m2, m3);
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void restartsTheMemberThatIsLeftAfterRemovals(boolean ofEarlierRelease) {
            cluster.bootstrap(m1, m2, m3);
            cluster.remove(m1, m2);
            cluster.remove(m1, m3);
            cluster.expectOneStore(stopped(m1, ofEarlierRelease).start());
        }

        @Test
        void compatStartsALoneStoreUnderAnyListButNoCopy() {
            cluster.bootstrap(m1.compat());
            cluster.expectOneStore(m1.stop().listsAll().start());
            m2.compat().copyFrom(m1).start();
            cluster.expectRefusal(m2, "belongs to member m1");
        }
    }

    @Nested
    final class NewMembers {
        @Test
        void bootstrapOnlyAfterAllHaveAnswered() {
            cluster.start(m1, m2);
            cluster.expectWait(m1, "m3 at http://m3:2380");
            cluster.expectOneStore(m1, m2, m3.start());
        }

        @Test
        void stayNewAcrossARestart() {
            cluster.start(m1, m2);
            cluster.pass(ScriptedCluster.PATIENCE_MILLIS);
            cluster.start(m1.stop(), m2.stop());
            cluster.expectWait(m2, "m3 at http://m3:2380");
        }

        @Test
        void beginWithoutALostMachineAsAdvised() {
            cluster.start(m1, m2);
            cluster.expectWait(m1, "remove it from initial-cluster", "start them on empty data dirs");
            cluster.bootstrap(m1.wipe(), m2.wipe());
        }

        @Test
        void doNotCountANewMemberOfAnotherCluster() {
            cluster.start(m1, m2, m3.token("other"));
            cluster.expectWait(m1, "another initial-cluster or token");
            cluster.followAdvice();
        }

        @Test
        void countAMemberOfEtcdAsNewWhileItListsNoStartedMember() {
            cluster.bootstrap(m1, m2, m3.etcd());
            m1.wipe().start();
            m2.stop();
            cluster.expectRefusal(m1, "has already been bootstrapped");
        }

        @Test
        void needOnlyAMajorityAfterAnElection() {
            cluster.start(m1.compat(), m2.compat());
            cluster.expectOneStore(m1, m2);
            m2.stop();
            cluster.expectOneStore(m1, m3.start());
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void areRefusedIfTheirClusterKnowsThemAsStarted(boolean compat) {
            cluster.bootstrap(m1, m2, compat ? m3.compat() : m3);
            m3.wipe().start();
            cluster.expectRefusal(m3, "has already been bootstrapped");
            cluster.followAdvice();
        }

        @Test
        void formNoSecondStoreWhileTheOnlyCopyIsDown() {
            cluster.bootstrap(m1, m2, m3);
            MemberDirectory store = m3.stop().directory;
            cluster.start(m1.wipe(), m2.wipe());
            cluster.expectWait(m1, "m3 at http://m3:2380");
            m3.start();
            cluster.expectRefusal(m1, "has already been bootstrapped");
            cluster.followAdvice();
            assertThat(m3.directory).isSameAs(store);
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void replaceAnotherClusterInPlace(boolean compat) {
            cluster.bootstrap(m1, m2, m3);
            for (ScriptedMember member : cluster.members) {
                (compat ? member.compat() : member).wipe().token("new").start();
                if (member != m3) {
                    cluster.expectWait(member, "belongs to another cluster");
                }
            }
            cluster.expectOneStore(m1, m2, m3);
        }

        @Test
        void compatBootstrapsByAMajority() {
            cluster.expectOneStore(m1.compat().start(), m2.compat().start());
        }

        @Test
        void theOnlyInitialMemberExitsWhenItHasLostItsDirectory() {
            cluster.bootstrap(m1);
            cluster.add(m1, m2);
            cluster.add(m1, m3);
            m1.wipe().start();
            cluster.expectExit(m1, "split brain");
            cluster.expectRefusal(m1.start(), "split brain");
            cluster.followAdvice();
        }

        @Test
        void anOrdinaryRestartWaitsForNoAnswer() {
            cluster.bootstrap(m1, m2, m3);
            cluster.network.cut(m1, m3);
            cluster.start(m1.stop());
            cluster.pass(1);
            assertThat(m1.running().node).isNotNull();
            cluster.stop(m2, m3);
            cluster.expectOneStore(m1, m2.start());
        }
    }

    @Nested
    final class ForceNewCluster {
        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void isRefusedBesideAQuorum(boolean compat) {
            cluster.bootstrap(m1, m2, m3);
            cluster.stop(m1, m3);
            (compat ? m1.compat() : m1).force(true).start();
            cluster.expectRefusal(m1, "the data is unchanged", "make a quorum with this member", "without the flag");
            cluster.expectOneStore(m1.force(false).start(), m2);
        }

        @Test
        void actsBesideMembersThatAreNew() {
            cluster.bootstrap(m1, m2, m3);
            cluster.stop(m1, m2, m3);
            m2.wipe().start();
            cluster.expectWait(m2, "m1 at http://m1:2380");
            cluster.expectOneStore(m1.force(true).start());
            assertThat(memberCount(m1)).isOne();
        }

        @Test
        void actsBesideAMinority() {
            try (ScriptedCluster five = new ScriptedCluster(TestSeed.VALUE, 5)) {
                five.followAdvice();
                five.members.subList(1, 5).forEach(ScriptedMember::stop);
                five.expectOneStore(five.members.get(1).force(true).start());
                five.expectExit(five.members.get(0), "removed");
            }
        }

        @Test
        void actsBesideAnotherCluster() {
            cluster.bootstrap(m1, m2, m3);
            cluster.restore(cluster.save(m2), m2, m3);
            cluster.expectOneStore(m2.start(), m3.start());
            cluster.expectOneStore(m1.stop().force(true).start());
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void isSkippedBesideTheMembersThatHaveJoinedSince(boolean compat) {
            forceFirstOfThree();
            cluster.add(m1, m2);
            cluster.add(m1, m3);
            (compat ? m1.compat() : m1).stop().start();
            cluster.expectOneStore(m1, m2, m3);
        }

        @Test
        void isSkippedAfterARestoreOfAllMembers() {
            forceFirstOfThree();
            cluster.restore(cluster.save(m1), m1, m2, m3);
            m1.start();
            cluster.expectWait(m1);
            cluster.expectOneStore(m1, m2.start(), m3.start());
        }

        @Test
        void actsOnce() {
            forceFirstOfThree();
            cluster.add(m1, m2);
            cluster.stop(m1, m2);
            cluster.expectWait(m1.start());
            cluster.expectOneStore(m1, m2.start());
        }

        @Test
        void actsAtEachFailoverInCompat() {
            cluster.bootstrap(m1.compat(), m2.compat());
            for (int failover = 0; failover < 2; failover++) {
                cluster.stop(m1, m2);
                cluster.expectOneStore(m1.force(true).start());
                cluster.add(m1, m2);
            }
            assertThat(cluster.tally.of(Kind.FORCED)).isEqualTo(2);
        }

        @Test
        void actsDespiteACrashAtAnyStep() {
            cluster.bootstrap(m1, m2, m3);
            cluster.stop(m1, m2, m3);
            MemberDirectory before = m1.directory;
            for (int step = 1; cluster.tally.of(Kind.CRASH_IN_RAFT) == 0; step++) {
                MemberDirectory again = before.copy(cluster.newFolder(), cluster.rules);
                again.isCopy = false;
                cluster.expectOneStore(m1.use(again).force(true).crashAt(step).start());
            }
            assertThat(cluster.tally.of(Kind.CRASH_IN_STARTUP)).isPositive();
        }
    }

    @Nested
    final class Restores {
        @Test
        void repeatNoRevisionOfOneMember() {
            cluster.bootstrap(m1);
            Snapshot snapshot = cluster.save(m1);
            cluster.restore(snapshot, m1);
            cluster.expectOneStore(m1.start());
            long served = m1.directory.servedRevision;
            cluster.restore(snapshot, m1);
            cluster.expectOneStore(m1.start());
            assertThat(m1.directory.servedRevision).isGreaterThan(served);
        }

        @Test
        void keepOutAMemberOfTheRestoreBefore() {
            cluster.bootstrap(m1, m2, m3);
            Snapshot snapshot = cluster.save(m1);
            cluster.restore(snapshot, m1, m2, m3);
            cluster.expectOneStore(m1.start(), m2.start(), m3.start());
            m3.stop();
            cluster.restore(snapshot, m1, m2);
            cluster.expectOneStore(m1.start(), m2.start());
            cluster.expectWait(m3.start());
            cluster.followAdvice();
        }

        @Test
        void formNoClusterWithDifferentIds() {
            cluster.bootstrap(m1, m2, m3);
            Snapshot snapshot = cluster.save(m1);
            cluster.members.forEach(member -> cluster.restore(snapshot, member));
            cluster.start(m1, m2, m3);
            cluster.expectWait(m1);
        }

        @Test
        void letAnEmptyMemberWaitUntilItIsReplaced() {
            cluster.bootstrap(m1, m2, m3);
            cluster.restore(cluster.save(m1), m1, m2);
            cluster.start(m1, m2, m3.wipe());
            cluster.expectWait(m3, "if the others already serve, restore nothing", "member remove", "member add");
            cluster.followAdvice();
        }
    }
}
