/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.DowngradeInfo;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.problem.Blame;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.seed.TestSeed;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Builds the answers of random clusters without problem lists, with a known fault, and expects just that fault. */
class DiagnosisTest {
    private static final List<String> PEERS = List.of("http://peer:2");
    private static final String INSTANCE = "quorate_log_info{kind=\"database\"} 1";
    private static final long NOW = 1_800_000_000;

    private final long seed = TestSeed.VALUE;
    private final Random random = new Random(seed);
    private final Set<String> expected = new TreeSet<>();

    @Test
    @Tag("slow")
    void reportsExactlyTheFaults() {
        assertThat(checkRandomClusters(3000))
                .hasSize(Check.values().length - 7); // those of endpoints and lists are not made here
    }

    @Test
    void reportsExactlyTheFaultsInAShortRun() {
        assertThat(checkRandomClusters(100)).isNotEmpty();
    }

    @Test
    void givesTheProgressOfAJoinInsteadOfItsClosedPort() {
        String lag = "9000 entries behind the leader. It receives 5 entries per second, and 9 are written";
        for (String name : List.of("m2", "")) {
            assertThat(problemsOfAJoin(name, "refused", ProblemCode.LAG_FOLLOWER.of("2", "m2 is " + lag), 9000))
                    .containsExactly(lag);
            assertThat(problemsOfAJoin(name, "refused", ProblemCode.LAG_SNAPSHOT.of("2", "about 40 s left"), 10))
                    .containsExactly("about 40 s left");
        }
        assertThat(problemsOfAJoin("m2", Source.LATE, ProblemCode.LAG_FOLLOWER.of("2", "m2 is " + lag), 9000))
                .containsExactly(Source.LATE, lag);
    }

    @Test
    void namesTheMissingFlagOnlyForAMemberThatHasNeverStarted() {
        Problem mismatch = ProblemCode.MEMBERS_MISMATCH.of("2", "cannot connect to 2: cluster ID mismatch");
        assertThat(findingsOfAJoin("", "refused", mismatch, 0, 0).map(Findings.Finding::remedy))
                .singleElement()
                .asString()
                .contains("move its data directory", "--initial-cluster-state=existing");
        assertThat(findingsOfAJoin("m2", "refused", mismatch, 0, 0).map(Findings.Finding::remedy))
                .containsExactly(ProblemCode.MEMBERS_MISMATCH.remedy());
    }

    @Test
    void doesNotBlameTheCredentialsForALoginThatTimesOut() {
        assertThat(remedyOfARefusal("context deadline exceeded")).startsWith("repeat with a longer --command-timeout");
        assertThat(remedyOfARefusal("etcdserver: user name is empty")).startsWith("give a valid --user");
    }

    private static String remedyOfARefusal(String reason) {
        Map<Check, String> gaps = new HashMap<>(Map.of(Check.VERSIONS, reason));
        Source source =
                new Source("h:1", true, "", null, List.of(), null, 0, Samples.parse(""), "", List.of(), gaps, 0, null);
        return Diagnosis.of(List.of(source), Map.of(), List.of(), Instant.ofEpochSecond(NOW)).problems.keySet().stream()
                .filter(finding -> finding.check() == Check.ACCESS)
                .findFirst()
                .orElseThrow()
                .remedy();
    }

    /** Each of three members has these gaps, and reports the problem at its position. */
    private static Findings findingsOf(Map<Check, String> gaps, List<List<Problem>> problems) {
        return findingsOf(gaps, problems, 9, hash(0, 5));
    }

    private static Findings findingsOf(
            Map<Check, String> gaps, List<List<Problem>> problems, long thirdRevision, Blame.@Nullable Hash hash) {
        List<Member> members = LongStream.rangeClosed(1, 3)
                .mapToObj(id -> new Member(id, "m" + id, PEERS, List.of("http://h" + id + ":1"), false))
                .toList();
        List<Source> sources = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            StatusResponse status = statusOf(id);
            sources.add(new Source(
                    "h" + id + ":1",
                    true,
                    "",
                    status,
                    members,
                    hash,
                    0,
                    Samples.parse(""),
                    "",
                    List.of(),
                    new HashMap<>(gaps),
                    id == 3 ? thirdRevision : 9,
                    problems.get(id - 1)));
        }
        return Diagnosis.of(sources, Map.of(7L, 9L), List.of(), Instant.ofEpochSecond(NOW));
    }

    @ParameterizedTest
    @ValueSource(strings = {"quorate_log_info{kind=\"database\"} 1", ""})
    void advisesSnapshotsBeforeInstancesOfTwoPrimariesDiscardTheirData(String metrics) {
        assertThat(findingsOfTwoStrangers(metrics, 2).problems.keySet())
                .extracting(Findings.Finding::remedy)
                .singleElement()
                .asString()
                .containsSubsequence("save a snapshot", "one primary");
    }

    @Test
    void findsNoSplitBrainInTheIncompleteListsOfInstancesWithOneLeader() {
        assertThat(findingsOfTwoStrangers(INSTANCE, 1).problems).isEmpty();
    }

    @Test
    void namesTheCauseOfAStuckReloadWithoutAStatus() {
        Problem fault = ProblemCode.DATABASE_UNAVAILABLE.of("commits wait for a standby");
        String metrics = INSTANCE + "\netcd_server_has_leader 0\netcd_server_id{server_id=\"2\"} 1";
        assertThat(problemsOf(late(true, metrics, List.of(fault)))).containsExactly(fault.cause());
        assertThat(problemsOf(late(true, "", List.of(fault)))).containsExactly(fault.cause());
        assertThat(problemsOf(late(true, metrics, List.of())))
                .singleElement()
                .asString()
                .contains("loading the store");
        assertThat(problemsOf(late(true, "", null))).containsExactly(Source.LATE);

        Source listed = late(false, metrics, List.of(fault));
        assertThat(problemsOf(listing(new Member(2, "m2", List.of(), List.of("h1:1"), false), "database"), listed))
                .containsExactly(fault.cause());
        assertThat(problemsOf(listing(new Member(1, "m1", List.of(), List.of("h1:1"), false), "database"), listed))
                .as("an advertised URL that leads to another store")
                .isEmpty();
    }

    private static Source late(boolean given, String metrics, @Nullable List<Problem> problems) {
        Map<Check, String> gaps = new HashMap<>(Map.of(Check.VERSIONS, Source.LATE, Check.QUORUM, Source.LATE));
        Samples samples = Samples.parse(metrics);
        return new Source(
                "h2:1", given, Source.LATE, null, List.of(), null, 0, samples, "", List.of(), gaps, 0, problems);
    }

    private static Stream<String> problemsOf(Source... sources) {
        Findings findings = Diagnosis.of(List.of(sources), Map.of(7L, 9L), List.of(), Instant.ofEpochSecond(NOW));
        return findings.problems.keySet().stream().map(Findings.Finding::text);
    }

    /** Two instances list only themselves. The first one is a leader. */
    private static Findings findingsOfTwoStrangers(String metrics, long leaderOfSecond) {
        List<Source> sources = new ArrayList<>();
        for (int id = 1; id <= 2; id++) {
            Member only = new Member(id, "m" + id, List.of(), List.of("http://h" + id + ":1"), false);
            sources.add(new Source(
                    "h" + id + ":1",
                    true,
                    "",
                    statusOf(id, id == 1 ? 1 : leaderOfSecond),
                    List.of(only),
                    null,
                    0,
                    Samples.parse(metrics),
                    "",
                    List.of(),
                    new HashMap<>(),
                    9,
                    List.of()));
        }
        return Diagnosis.of(sources, Map.of(7L, 9L), List.of(), Instant.ofEpochSecond(NOW));
    }

    @ParameterizedTest
    @ValueSource(strings = {"database", "raft"})
    void passesBehindAProxyOnlyIfItAlsoReachesAMember(String log) {
        Source proxy = listing(new Member(0, "proxy", List.of(), List.of("proxy:1"), false), log);
        Source member = listing(new Member(1, "m1", PEERS, List.of("h1:1"), false), log);
        Instant now = Instant.ofEpochSecond(NOW);

        Findings hidden = Diagnosis.of(List.of(proxy), Map.of(7L, 9L), List.of(), now);
        assertThat(hidden.passed()).isFalse();
        assertThat(hidden.summary).doesNotContain("responded");
        assertThat(hidden.problems.keySet()).extracting(Findings.Finding::check).containsExactly(Check.ENDPOINTS);
        assertThat(hidden.unchecked.keySet()).anyMatch(one -> one.text().contains("gRPC proxy"));

        Findings both = Diagnosis.of(List.of(proxy, member), Map.of(7L, 9L), List.of(), now);
        assertThat(both.problems).isEmpty();
        assertThat(both.summary).contains("1 of 1");
    }

    /** Returns a source that has the status of member 1, and lists only the given member. */
    private static Source listing(Member only, String log) {
        return new Source(
                only.clientUrls().get(0),
                true,
                "",
                statusOf(1),
                List.of(only),
                null,
                0,
                Samples.parse("quorate_log_info{kind=\"" + log + "\"} 1"),
                "",
                List.of(),
                new HashMap<>(),
                9,
                List.of());
    }

    @Test
    void countsNoWaitingFollowerTowardsTheQuorum() {
        Findings needed = findingsWhileTheSecondWaits(0);
        assertThat(needed.quorum).isEqualTo(Findings.Quorum.MISSING);
        assertThat(needed.summary).contains("the quorum needs a follower that waits");
        assertThat(needed.problems.keySet()).noneMatch(one -> one.remedy().contains("member remove"));

        Findings spare = findingsWhileTheSecondWaits(1);
        assertThat(spare.quorum).isEqualTo(Findings.Quorum.WORKS);
        assertThat(spare.problems.keySet())
                .extracting(Findings.Finding::remedy)
                .containsExactly(ProblemCode.HASHES_NO_SOURCE.remedy());
    }

    private static Findings findingsWhileTheSecondWaits(int thirdConnected) {
        List<Member> members = LongStream.rangeClosed(1, 3)
                .mapToObj(id -> new Member(id, "m" + id, PEERS, List.of("http://h" + id + ":1"), false))
                .toList();
        Samples page = Samples.parse("etcd_network_active_peers{Local=\"1\",Remote=\"2\"} 1\n"
                + "etcd_network_active_peers{Local=\"1\",Remote=\"3\"} " + thirdConnected);
        Samples none = Samples.parse("");
        List<Problem> waits = List.of(ProblemCode.HASHES_NO_SOURCE.of("2", "m2 waits"));
        List<Source> sources = List.of(
                new Source("h1:1", true, "", statusOf(1), members, null, 0, page, "", List.of(), Map.of(), 9, waits),
                new Source("h2:1", true, "refused", null, List.of(), null, 0, none, "", List.of(), Map.of(), 0, null));
        return Diagnosis.of(sources, Map.of(7L, 9L), List.of(), Instant.ofEpochSecond(NOW));
    }

    @Test
    void aReadThatOnlyOneMemberLeavesUnansweredIsAProblem() {
        List<Member> members = LongStream.rangeClosed(1, 3)
                .mapToObj(id -> new Member(id, "m" + id, PEERS, List.of("http://h" + id + ":1"), false))
                .toList();
        List<Source> sources = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            Map<Check, String> gaps = id == 3 ? Map.of(Check.QUORUM, Source.LATE) : Map.of();
            sources.add(new Source(
                    "h" + id + ":1",
                    true,
                    "",
                    statusOf(id),
                    members,
                    hash(0, 5),
                    0,
                    Samples.parse(""),
                    "",
                    List.of(),
                    gaps,
                    9,
                    List.of()));
        }
        Findings findings = Diagnosis.of(sources, Map.of(7L, 9L), List.of(), Instant.ofEpochSecond(NOW));
        assertThat(findings.passed()).isFalse();
        assertThat(findings.problems.keySet())
                .singleElement()
                .matches(one -> one.text().contains("linearizable read"));
    }

    @Test
    void aLateAnswerIsUnknownAndNoFaultOfTheCluster() {
        Findings findings = findingsOf(
                Map.of(Check.QUORUM, Source.LATE, Check.TASKS, Source.LATE, Check.SETTINGS, "status 403"),
                List.of(List.of(), List.of(), List.of()));
        assertThat(findings.quorum).isEqualTo(Findings.Quorum.UNKNOWN);
        assertThat(findings.summary).contains("--command-timeout");
        assertThat(findings.passed()).isFalse();
        assertThat(findings.problems).isEmpty();
        assertThat(findings.unchecked.keySet())
                .extracting(Findings.Finding::check)
                .contains(Check.QUORUM, Check.TASKS, Check.SETTINGS);
    }

    @Test
    void advisesAReplacementOnlyForAMemberThatAloneDiffersFromAWorkingMajority() {
        List<Problem> third = List.of(ProblemCode.HASHES_MINORITY.of("3", "m3 differs"));
        List<Problem> first = List.of(ProblemCode.HASHES_DIFFER.of("1", "m1 differs"));
        assertThat(findingsOf(Map.of(), List.of(third, third, first)).problems.keySet())
                .singleElement()
                .matches(one -> one.remedy().contains("member remove 3"));
        assertThat(findingsOf(Map.of(Check.SETTINGS, Source.LATE), List.of(third, first, third))
                        .problems
                        .keySet())
                .isNotEmpty()
                .allMatch(one -> one.remedy().startsWith("first repeat this command"));
        for (Findings doubtful : List.of(
                findingsOf(Map.of(), List.of(third, first, third)),
                findingsOf(Map.of(), List.of(third, third, third), 12, hash(0, 5)),
                findingsOf(Map.of(), List.of(third, third, third), 9, null),
                findingsOf(Map.of(), List.of(List.of(), List.of(), first)),
                findingsOf(Map.of(Check.QUORUM, Source.LATE), List.of(third, third, third)))) {
            assertThat(doubtful.problems.keySet())
                    .extracting(Findings.Finding::remedy)
                    .containsOnly(Agreement.CHOOSE);
        }
    }

    @Test
    void advisesNoReplacementOnTheHashOfACopyOrOfDataOfUnknownOrigin() {
        for (List<Problem> saved :
                List.of(List.<Problem>of(), List.of(ProblemCode.HASHES_MINORITY.of("3", "m3 differs")))) {
            assertThat(remediesForTheThird("0:0", saved))
                    .singleElement()
                    .asString()
                    .startsWith("save its keys")
                    .containsSubsequence("#save-and-compare-keys", "compare them", "member remove 3");
            assertThat(remediesForTheThird("5:1 3:0", saved))
                    .singleElement()
                    .asString()
                    .contains("member remove 3");
            for (String origin : List.of("5:1", "5:1 1:0", "5:abc", "")) {
                assertThat(remediesForTheThird(origin, saved)).as(origin).containsOnly(Agreement.CHOOSE);
            }
        }
    }

    @Test
    void countsCopiesOnceAlsoWithoutAComparableHashOfTheOutvotedMember() {
        List<Problem> verdict = List.of(ProblemCode.HASHES_MINORITY.of("3", "m3 differs"));
        assertThat(remediesForTheThird("5:1", verdict, null)).containsOnly(Agreement.CHOOSE);
        assertThat(remediesForTheThird("5:1", verdict, hash(1, 4))).containsOnly(Agreement.CHOOSE);
        assertThat(remediesForTheThird("0:0", verdict, null))
                .singleElement()
                .asString()
                .contains("member remove 3");
    }

    @Test
    void blamesNoMemberForItsHashAtARevisionWithoutKeys() {
        Blame.Hash majority = new Blame.Hash(9, 5, 0, false);
        Findings ambiguous = findingsOfHashes("0:0", List.of(), majority, new Blame.Hash(9, 5, 1, false));
        assertThat(ambiguous.problems).isEmpty();
        assertThat(ambiguous.conclusion()).isEqualTo("No problem found, but not all hashes were compared.\n");
        assertThat(ambiguous.unchecked)
                .containsEntry(
                        new Findings.Finding(Check.HASHES, "no other member gave a comparable hash", ""), Set.of("m3"));
        assertThat(findingsOfHashes("0:0", List.of(), majority, hash(1, 5))
                        .problems
                        .values())
                .containsExactly(Set.of("m3"));
    }

    /** The hash of member 3 differs. Only member 2 may have installed a snapshot. */
    private static Stream<String> remediesForTheThird(String secondOrigin, List<Problem> problems) {
        return remediesForTheThird(secondOrigin, problems, hash(1, 5));
    }

    private static Stream<String> remediesForTheThird(
            String secondOrigin, List<Problem> problems, Blame.@Nullable Hash third) {
        return findingsOfHashes(secondOrigin, problems, hash(0, 5), third).problems.keySet().stream()
                .map(Findings.Finding::remedy);
    }

    private static Findings findingsOfHashes(
            String secondOrigin, List<Problem> problems, Blame.Hash others, Blame.@Nullable Hash third) {
        List<Member> members = LongStream.rangeClosed(1, 3)
                .mapToObj(id -> new Member(id, "m" + id, PEERS, List.of("http://h" + id + ":1"), false))
                .toList();
        List<Source> sources = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            Samples page =
                    Samples.parse("quorate_data_origin_info{origin=\"" + (id == 2 ? secondOrigin : "0:0") + "\"} 1");
            sources.add(new Source(
                    "h" + id + ":1",
                    true,
                    "",
                    statusOf(id),
                    members,
                    id == 3 ? third : others,
                    0,
                    page,
                    "",
                    List.of(),
                    new HashMap<>(),
                    9,
                    problems));
        }
        return Diagnosis.of(sources, Map.of(7L, 9L), List.of(), Instant.ofEpochSecond(NOW));
    }

    @Test
    void aMemberThatLacksASimpleTokenHasNoWrongSetting() {
        List<Member> members = LongStream.rangeClosed(1, 2)
                .mapToObj(id -> new Member(id, "m" + id, PEERS, List.of("http://h" + id + ":1"), false))
                .toList();
        StatusResponse status = statusOf(1);
        Map<Check, String> rejected = Map.of(Check.VERSIONS, EtcdError.INVALID_AUTH_TOKEN.text());
        for (String type : List.of("simple", "jwt")) {
            String setting = "quorate_setting_info{flag=\"auth-token\",value=\"" + type + "\"} 1\n";
            Samples second = Samples.parse(setting + "etcd_server_id{server_id=\"2\"} 1\n");
            List<Source> sources = List.of(
                    new Source(
                            "h1:1",
                            true,
                            "",
                            status,
                            members,
                            null,
                            0,
                            Samples.parse(setting),
                            "",
                            List.of(),
                            new HashMap<>(),
                            9,
                            List.of()),
                    new Source(
                            "h2:1",
                            true,
                            "",
                            null,
                            List.of(),
                            null,
                            0,
                            second,
                            "",
                            List.of(),
                            new HashMap<>(rejected),
                            0,
                            List.of()));
            Findings findings = Diagnosis.of(sources, Map.of(7L, 9L), List.of(), Instant.ofEpochSecond(NOW));
            assertThat((type.equals("simple") ? findings.unchecked : findings.problems).keySet())
                    .anyMatch(one -> one.text().contains("token that m1 accepts"));
            assertThat(findings.problems.keySet()).hasSize(type.equals("simple") ? 0 : 1);
        }
    }

    private static StatusResponse statusOf(long id) {
        return statusOf(id, 1);
    }

    private static StatusResponse statusOf(long id, long leader) {
        ResponseHeader header = new ResponseHeader(7, id, 9, 2);
        return new StatusResponse(
                header, "3.7.1", 1, 1, 1000, leader, 50, 2, 50, List.of(), false, "", new DowngradeInfo(false, ""));
    }

    private static Stream<String> problemsOfAJoin(String name, String silence, Problem problem, long lag) {
        return findingsOfAJoin(name, silence, problem, lag, 1).map(Findings.Finding::text);
    }

    /** Member 1 leads and has this problem. Member 2 is a learner that does not serve clients yet. */
    private static Stream<Findings.Finding> findingsOfAJoin(
            String name, String silence, Problem problem, long lag, int connected) {
        List<Member> members = List.of(
                new Member(1, "m1", PEERS, List.of("http://h1:1"), false),
                new Member(2, name, PEERS, List.of("http://h2:1"), true));
        StatusResponse status = statusOf(1);
        Samples page = Samples.parse("etcd_network_active_peers{Local=\"1\",Remote=\"2\"} " + connected + "\n"
                + "quorate_follower_lag_entries{To=\"2\"} " + lag);
        Samples none = Samples.parse("");
        List<Source> sources = List.of(
                new Source(
                        "h1:1", true, "", status, members, null, 0, page, "", List.of(), Map.of(), 9, List.of(problem)),
                new Source("h2:1", true, silence, null, List.of(), null, 0, none, "", List.of(), Map.of(), 0, null));
        return Diagnosis.of(sources, Map.of(7L, 9L), List.of(), Instant.ofEpochSecond(NOW)).problems.keySet().stream();
    }

    /** Returns the checks that found a problem. */
    private Set<String> checkRandomClusters(int rounds) {
        Set<String> seen = new TreeSet<>();
        for (int round = 0; round < rounds; round++) {
            expected.clear();
            Findings findings =
                    Diagnosis.of(cluster(3 + random.nextInt(3)), Map.of(7L, 9L), List.of(), Instant.ofEpochSecond(NOW));
            boolean works = findings.quorum == Findings.Quorum.WORKS;
            assertThat(findings.problems.keySet())
                    .noneMatch(one ->
                            one.remedy().contains("force") || (one.remedy().contains("remove") && !works));
            List<String> found = new ArrayList<>();
            findings.problems.forEach(
                    (finding, names) -> names.forEach(name -> found.add(finding.check() + " " + name)));
            assertThat(found)
                    .as("round %d of -Dquorate.seed=%d", round, seed)
                    .containsExactlyInAnyOrderElementsOf(expected);
            found.forEach(problem -> seen.add(problem.substring(0, problem.indexOf(' '))));
        }
        return seen;
    }

    /** Returns 1 for a fault, which puts a figure just beyond its limit, and 0 for a figure at the limit. */
    private int fault(Check check, long id) {
        boolean faulty = expected.isEmpty() && random.nextInt(50) == 0; // one cause may hide another
        if (faulty) {
            expected.add(check + " m" + id);
        }
        return faulty ? 1 : 0;
    }

    /** Member 1 leads. The last one may be down, or unreachable only from here, or of another version or content. */
    private List<Source> cluster(int size) {
        List<Member> members = LongStream.rangeClosed(1, size)
                .mapToObj(id -> new Member(id, "m" + id, PEERS, List.of("http://h" + id + ":1"), false))
                .toList();
        boolean down = fault(Check.MEMBERS, size) == 1;
        boolean hidden = down || random.nextInt(5) == 0;
        boolean older = !hidden && fault(Check.VERSIONS, size) == 1;
        boolean compacted = random.nextInt(4) == 0;
        int hash = hidden ? 0 : compacted ? random.nextInt() : fault(Check.HASHES, size);
        List<Source> sources = new ArrayList<>();
        for (int id = 1; id <= size; id++) {
            if (older) {
                expected.add("VERSIONS m" + id);
            }
            String peers = "etcd_network_active_peers{Local=\"" + id + "\",Remote=\"" + size + "\"} " + (down ? 0 : 1);
            if (id < size) {
                sources.add(member(id, members, "3.7.1", hash(0, 5), peers));
            } else if (hidden) {
                sources.add(new Source(
                        "h" + id + ":1",
                        false,
                        "refused",
                        null,
                        List.of(),
                        null,
                        0,
                        Samples.parse(""),
                        "",
                        List.of(),
                        Map.of(),
                        0,
                        null));
            } else {
                sources.add(member(id, members, older ? "3.6.0" : "3.7.1", hash(hash, compacted ? 6 : 5), ""));
            }
        }
        sources.add(sources.get(random.nextInt(size - 1))); // a second address of a member
        Collections.shuffle(sources, random);
        return sources;
    }

    private static Blame.Hash hash(int hash, long compactRevision) {
        return new Blame.Hash(9, compactRevision, hash, true);
    }

    private Source member(int id, List<Member> members, String version, Blame.Hash hash, String peers) {
        int disk = fault(Check.DISK, id);
        long[][] syncs = {{1000, 500 + disk, 10}, {1000, 20, 10 + disk}, {4 + disk, 4 + disk, 4 + disk}
        }; // all, slow, very slow
        boolean bySpace = random.nextInt(4) == 0;
        long[] sync = bySpace ? new long[] {1000, 0, 0} : syncs[random.nextInt(syncs.length)];
        int memory = fault(Check.MEMORY, id) == 1 ? 701 : random.nextBoolean() ? 700 : 500;
        int history = fault(Check.HISTORY, id);
        boolean small = history == 0 && memory == 500 && random.nextBoolean(); // so its history does no harm
        String certificate = "{file=\"a\\\\b\",subject=\"CN=\\\"x\\\",use=\\\"y}\\n\",use=\"peer\"} ";
        String page = String.join(
                "\n",
                "# HELP etcd_server_is_leader 1",
                "etcd_server_id{server_id=\"" + id + "\"} 1",
                "etcd_server_is_leader " + (id == 1 ? 1 : 0),
                "quorate_follower_lag_entries{To=\"" + members.size() + "\"} " + (id == 1 ? "5000" : "NaN"),
                "quorate_disk_replacement_missing_bytes " + (bySpace ? disk : 0),
                "quorate_backup_overdue " + (id == 1 ? fault(Check.BACKUP, id) : 0),
                "quorate_memory_used_bytes{share=\"requests\"} 1e+06",
                "quorate_memory_used_bytes{share=\"keys\"} " + memory,
                "quorate_memory_limit_bytes{share=\"keys\"} 1e+03",
                "etcd_debugging_mvcc_keys_total 100",
                fault(Check.AUTOPILOT, id) == 1
                        ? "quorate_autopilot_problem{problem=\"split\",remedy=\"choose\"} 1"
                        : "",
                "etcd_debugging_mvcc_compact_revision 1000",
                "etcd_debugging_mvcc_current_revision " + (small || id == 2 ? 9999 : 1200 + history),
                id == 2 ? "quorate_history_revisions " + (200 + history) : "",
                "etcd_disk_wal_fsync_duration_seconds_count " + sync[0],
                "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.128\"} " + (sync[0] - sync[1]),
                "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.512\"} " + (sync[0] - sync[2]),
                "quorate_certificate_expiry_timestamp_seconds" + certificate + "1.9E9",
                "quorate_certificate_renew_by_timestamp_seconds" + certificate + (NOW - fault(Check.CERTIFICATES, id)),
                peers);
        List<String> errors = fault(Check.ALARMS, id) == 1 ? List.of("memberID:" + id + "  alarm:NOSPACE ") : List.of();
        long leader = 1L - fault(Check.QUORUM, id);
        StatusResponse status = new StatusResponse(
                new ResponseHeader(7, id, 9, 2),
                version,
                800L + fault(Check.QUOTA, id),
                small ? 500 : 501,
                1000,
                leader,
                50,
                2,
                50,
                errors,
                false,
                "",
                new DowngradeInfo(false, ""));
        return new Source(
                "h" + id + ":1",
                id == 1,
                "",
                status,
                members,
                hash,
                5000L + fault(Check.LAG, id),
                Samples.parse(page),
                "x".repeat(fault(Check.STALL, id)),
                List.of(),
                new HashMap<>(),
                9,
                null);
    }

    @Test
    @Tag("slow")
    void parsesDamagedAndLargePagesWithoutAFailure() {
        String line = "etcd_server_id{a=\"\\\"\\\\\",server_id=\"ffffffffffffffff\"} 1.5e+3\n";
        assertThat(Samples.parse(line).memberId()).isEqualTo(-1);
        assertThat(Samples.parse(line).value("etcd_server_id", "\"\\")).isEqualTo(1500);
        for (int round = 0; round < 5000; round++) {
            char[] page = line.toCharArray();
            page[random.nextInt(page.length)] = line.charAt(random.nextInt(line.length()));
            Samples samples = Samples.parse(new String(page));
            assertThat(samples.memberId() == 0 || samples.all().size() == 1).isTrue();
        }
        for (String part : List.of("\\\"", "a\\n", ",a=\"", "} 1", "x")) {
            String page = "etcd_a{a=\"" + part.repeat((4 << 20) / part.length()) + "\"} 1";
            assertThat(Samples.parse(page).value("etcd_a")).isEqualTo(1);
        }
    }
}
