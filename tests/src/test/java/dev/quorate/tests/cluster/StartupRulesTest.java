/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.files.DurableFiles;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.text.TextSettings;
import dev.quorate.server.embed.Snapshots;
import dev.quorate.server.offline.SnapshotRestore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows each startup rule once on servers with real files and ports. The simulation has the orders and the crashes. */
@Timeout(120)
@Tag("slow")
class StartupRulesTest {
    private static final String FORCE = "force-new-cluster=true";

    private final Map<String, String> urls = new TreeMap<>(Map.of("a", url(), "b", url(), "c", url()));
    private final List<RunningMember> launched = new ArrayList<>();
    private String program = "quorated";

    @TempDir
    Path work;

    @AfterEach
    void close() {
        launched.forEach(RunningMember::close);
    }

    @Test
    void aStoreThatHasRunAloneIsRejectedUnderALongerListAndGrowsByHand() {
        String alone = "initial-cluster=a=" + urls.get("a");
        try (RunningMember first = launch("a", alone)) {
            putKey(first);
        }

        assertThatThrownBy(() -> launch("a"))
                .isInstanceOf(BootException.class)
                .hasMessageContainingAll("has always had one member", "member add");

        urls.remove("c");
        RunningMember a = launch("a", alone).awaitReady();
        a.services().cluster().memberAdd(List.of(urls.get("b")), false).join();
        RunningMember b = launch("b", "initial-cluster-state=existing");
        assertThat(hasKey(b)).isTrue();
        a.close();
        assertThat(hasKey(launch("a"))).isTrue();
    }

    @Test
    void aStoreThatWasRestoredAloneIsRejectedUnderALongerList() throws IOException {
        Path snapshot = work.resolve("backup.db");
        try (Quorate source = Quorate.open("mem:")) {
            source.put("owner", "backup");
            Snapshots.save(source, snapshot);
        }
        SnapshotRestore.of(snapshot, work.resolve("a")).storage("h2").run();

        assertThatThrownBy(() -> launch("a"))
                .isInstanceOf(BootException.class)
                .hasMessageContaining("was restored as a cluster of one member");
        assertThat(hasKey(launch("a", "initial-cluster=a=" + urls.get("a")))).isTrue();
    }

    @Test
    void theDirectoryOfAnotherMemberIsRejected() throws IOException {
        launchAll().forEach(RunningMember::awaitReady);
        close();
        Files.move(work.resolve("b"), work.resolve("lost"));
        Files.move(work.resolve("a"), work.resolve("b"));

        assertThatThrownBy(() -> launch("b"))
                .isInstanceOf(BootException.class)
                .hasMessageContaining("belongs to member a at " + urls.get("a"));
    }

    @Test
    void aNewClusterWaitsForAllMembersAndNamesTheMissingOne() {
        RunningMember a = launch("a");
        RunningMember b = launch("b");

        assertThat(awaitWait(b).cause()).contains("c at " + urls.get("c")).doesNotContain(urls.get("a"));
        assertThat(a.ready()).isNotDone();
        assertThat(b.ready()).isNotDone();

        putKey(launch("c"));
        assertThat(hasKey(a)).isTrue();
    }

    @Test
    void theCompatProgramBootstrapsWithAMajority() {
        program = "etcd";
        RunningMember a = launch("a");
        putKey(launch("b"));

        assertThat(hasKey(a)).isTrue();
        assertThat(hasKey(launch("c"))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"quorated, grpc", "etcd, http"})
    void aNewClusterReplacesAnOldOneInPlace(String name, String transportName) throws IOException {
        program = name;
        String transport = "peer-transport=" + transportName;
        List<RunningMember> old = launchAll(transport);
        old.forEach(StartupRulesTest::putKey);

        List<RunningMember> fresh = new ArrayList<>();
        for (String member : urls.keySet()) {
            old.get(fresh.size()).close();
            DurableFiles.deleteTree(work.resolve(member));
            fresh.add(launch(member, transport, "initial-cluster-token=new"));
            if (member.equals("b")) { // the new members are now a majority
                assertThat(awaitWait(fresh.getLast()).remedy()).containsIgnoringCase("restore nothing");
                assertThat(fresh).noneMatch(waiting -> waiting.ready().isDone());
            }
        }

        assertThat(fresh).noneMatch(StartupRulesTest::hasKey);
        putKey(fresh.getFirst());
        assertThat(fresh).allMatch(StartupRulesTest::hasKey);
    }

    @Test
    void aForcedStartSparesARunningCluster() {
        List<RunningMember> members = launchAll();
        members.forEach(StartupRulesTest::putKey);
        members.getFirst().close();

        assertThatThrownBy(() -> launch("a", FORCE))
                .isInstanceOf(BootException.class)
                .hasMessageContaining("force-new-cluster is refused");

        assertThat(size(launch("a"))).isEqualTo(3);
    }

    /** A supervisor of two machines forces the survivor each time that its peer fails. */
    @Test
    void theCompatProgramForcesTheSameSurvivorTwice() {
        program = "etcd";
        urls.remove("c");
        launchAll().forEach(StartupRulesTest::putKey);
        close();
        RunningMember survivor = launch("a", FORCE);
        assertThat(size(survivor)).isOne();
        survivor.services().cluster().memberAdd(List.of(urls.get("b")), false).join();
        survivor.close();

        RunningMember again = launch("a", FORCE);

        assertThat(size(again)).isOne();
        assertThat(hasKey(again)).isTrue();
    }

    private static Problem awaitWait(RunningMember member) {
        return Conditions.retry(
                        "the report of the wait",
                        () -> member.services().problems().stream()
                                .filter(ProblemCode.MEMBERS_BOOTSTRAP_WAITS::is)
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private static int size(RunningMember member) {
        Cluster cluster = member.awaitReady().services().cluster();
        return cluster.memberList(false).join().members().size();
    }

    /** Retries the put, because a busy machine can cause an election. */
    private static void putKey(RunningMember member) {
        PutRequest request = PutRequest.of(Bytes.utf8("owner"), Bytes.utf8("test"));
        Conditions.await(
                "an acknowledged put",
                () -> member.awaitReady()
                        .services()
                        .kv()
                        .put(request)
                        .handle((response, failure) -> failure == null)
                        .join());
    }

    private static boolean hasKey(RunningMember member) {
        RangeRequest request = RangeRequest.of(Bytes.utf8("owner"));
        return !member.awaitReady().services().kv().range(request).join().kvs().isEmpty();
    }

    private static String url() {
        return "http://127.0.0.1:" + FreePort.next();
    }

    private List<RunningMember> launchAll(String... flags) {
        return urls.keySet().stream().map(name -> launch(name, flags)).toList();
    }

    private RunningMember launch(String name, String... flags) {
        Map<String, String> all = new HashMap<>(Map.of(
                "name",
                name,
                "data-dir",
                work.resolve(name).toString(),
                "storage",
                "h2",
                "listen-peer-urls",
                urls.getOrDefault(name, ""),
                "initial-advertise-peer-urls",
                urls.getOrDefault(name, ""),
                "initial-cluster",
                urls.entrySet().stream().map(Object::toString).collect(Collectors.joining(",")),
                "heartbeat-interval",
                "50",
                "election-timeout",
                "500"));
        Stream.of(flags).map(flag -> flag.split("=", 2)).forEach(flag -> all.put(flag[0], flag[1]));
        LaunchSettings settings = LaunchSettings.of(TextSettings.of(all).applyTo(MemberConfig.DEFAULTS))
                .withProgram(program);
        RunningMember member = RunningMember.launch(settings, Metrics.NONE, Adapters.INSTALLED, new StartWaits());
        launched.add(member);
        return member;
    }
}
