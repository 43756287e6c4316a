/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.LoopbackNetwork;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Members get the same result from each entry, whatever their own settings are. */
class LocalSettingsIT {
    private final LoopbackNetwork network = new LoopbackNetwork();
    private final List<Member> members = new ArrayList<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    @AfterEach
    void stop() {
        members.forEach(Member::close);
    }

    private Member member(Path program, String... own) {
        String name = "m" + members.size();
        List<String> flags = new ArrayList<>(List.of(own));
        flags.add("--strict-reconfig-check=false");
        members.add(new Member(name, program, network.host(members.size()), List.of(), work.resolve(name), flags));
        return members.getLast();
    }

    private void start(Member one, Member other) throws IOException, InterruptedException {
        String cluster = one.name() + "=" + one.peerUrl() + "," + other.name() + "=" + other.peerUrl();
        one.spawn(cluster, "new");
        other.spawn(cluster, "new");
        one.process().awaitReady();
        other.process().awaitReady();
    }

    /** Returns whether the learner was added. It is never started. */
    private boolean addLearner(Member through, int number) {
        String url = "--peer-urls=http://" + network.host(number) + ":" + Ports.next();
        List<Program> tries = new ArrayList<>();
        ClusterProcess.retryUntilSuccess(() -> {
            Program result = through.etcdctl("member", "add", "l" + number, "--learner", url);
            tries.add(result);
            boolean decided = result.err().matches("(?s).*(too many learner|already exists).*");
            return decided ? new Program(0, "", "") : result;
        });
        return !tries.getLast().err().contains("too many learner");
    }

    /** The list is read on each member, after a linearizable read. */
    private void assertLearners(int count) {
        for (Member member : members) {
            ClusterProcess.retryUntilSuccess(() -> member.etcdctl("get", "any"));
            String list = ClusterProcess.retryUntilSuccess(() -> member.etcdctl("member", "list"));
            assertThat(list.lines().filter(line -> line.endsWith("true")))
                    .as("learners at %s", member.name())
                    .hasSize(count);
        }
    }

    @Test
    void rejectsTheSameLearnersAsRealEtcdAlsoInAReplay() throws IOException, InterruptedException {
        Member etcd = member(TestPrograms.etcdProgramOrSkip("etcd"));
        Member ours = member(TestPrograms.quorate(), "--storage=rocksdb"); // replays its log after a kill
        start(etcd, ours);
        assertThat(addLearner(ours, 2)).isTrue();
        assertThat(addLearner(etcd, 3)).isFalse();
        assertThat(addLearner(ours, 4)).isFalse();
        assertLearners(1);
        ours.process().kill();
        ours.restart();
        assertLearners(1);
    }

    @Test
    void followsTheLimitsOfTheMemberThatReceivedTheRequest() throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        Member usual = member(TestPrograms.quorate());
        Member other = member(TestPrograms.quorate(), "--max-learners=2", "--election-timeout=20000");
        start(usual, other);
        assertThat(addLearner(usual, 2)).isTrue();
        assertThat(addLearner(usual, 3)).isFalse();
        assertLearners(1);
        assertThat(addLearner(other, 4)).isTrue();
        assertLearners(2);

        String granted = ClusterProcess.retryUntilSuccess(() -> other.etcdctl("lease", "grant", "1"));
        assertThat(granted).contains("TTL(30s)");
        assertThat(ClusterProcess.retryUntilSuccess(() -> usual.etcdctl("lease", "timetolive", granted.split(" ")[1])))
                .contains("granted with TTL(30s)");

        usual.process().kill();
        other.process().kill();
        other.spawn();
        usual.restart();
        assertLearners(2);
    }
}
