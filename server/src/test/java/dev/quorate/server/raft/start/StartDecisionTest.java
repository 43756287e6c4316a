/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.raft.start.ClusterBootstrap.Identity;
import dev.quorate.server.raft.start.Directory.Stage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The table of {@link StartDecision}, for the member a. A letter is a member, and a capital letter is a learner. The
 * directory begins with its members, of which the first is its owner. The settings begin with the initial cluster. The
 * answers are those of b, c and so on.
 */
class StartDecisionTest {
    private static final long CLUSTER = 7;

    @ParameterizedTest(name = "case {0}: {1} / {2} / {3}")
    @CsvSource(delimiter = '|', textBlock = """
             1 | a split          | a force         |                       | REFUSE NONE    | delete the-mark
             2 | abc hadForce     | abc force       |                       | START SKIP     |
             2 | abc hadForce restored | abc force  |                       | START SKIP     |
             2 | abc hadForce new | abc force       |                       | WAIT SKIP      |
             2 | bac hadForce     | abc force       |                       | REFUSE SKIP    | belongs to member b
             2 | ab hadForce      | ab force etcd late | silent             | START ACT      |
             3 | abc hadForce     | abc force etcd  | running               | START SKIP     |
             3 | abc forced       | abc force       | running silent        | START SKIP     |
             4 | abc              | abc force       | running               | REFUSE NONE    | b at http://b:1 make a quorum
             4 | abc              | abc force etcd  | silent restored       | REFUSE NONE    | make a quorum
             4 | abc              | abc force       | etcdRunning           | REFUSE NONE    | make a quorum
             4 | abc              | abc force       | replaying             | REFUSE NONE    | make a quorum
             4 | abcde            | abcde force     | running running       | REFUSE NONE    | make a quorum
             4 | abCD             | abcd force      | running               | REFUSE NONE    | make a quorum
             5 | abc              | abc force       | silent silent         | WAIT UNDECIDED |
             5 | abc              | abc force late  | silent                | WAIT UNDECIDED |
             6 | abc              | abc force late  | silent silent         | START ACT      |
             6 | abc              | abc force late  | new etcdNew           | START ACT      |
             6 | abc              | abc force late  | releaseNew foreign    | START ACT      |
             6 | abcde            | abcde force late | running silent silent silent | START ACT |
             6 | abC              | abc force late  | silent running        | START ACT      |
             6 | Abc              | abc force late  | running silent        | START ACT      |
             6 | aB               | ab force        |                       | START ACT      |
             6 | a alone          | abc force       |                       | START ACT      |
             6 | abc new          | abc force late  | silent silent         | START ACT      |
             7 | bac              | abc             |                       | REFUSE NONE    | belongs to member b at http://b:1
             7 | bac              | abc etcd        |                       | REFUSE NONE    | belongs to member b
             7 | bac              | abc autopilot   |                       | REFUSE NONE    | belongs to member b
             7 | b forcedElsewhere | abc            |                       | REFUSE NONE    | belongs to member b
             8 | a alone          | abc             |                       | REFUSE NONE    | list just that member
             8 | x alone          | abc             |                       | REFUSE NONE    | member update
             8 | x alone restored | abc             |                       | REFUSE NONE    | Restore all members
             8 | a alone forcedElsewhere hadForce | abc force |             | REFUSE SKIP    | always had one member
             9 | abc joining      | abc             | knowsA                | REFUSE NONE    | already been bootstrapped
            10 | abc empty        | abc             | new knowsA            | REFUSE NONE    | already been bootstrapped
            10 | abc new          | abc etcd        | restored              | REFUSE NONE    | already been bootstrapped
            11 | abc empty        | abc             | replacedA             | REFUSE NONE    | initial-cluster-state=existing
            12 | abc new          | abc             | running               | START NONE     |
            12 | abc new          | abc             | elected silent        | START NONE     |
            12 | abc new          | abc             | etcdRunning foreign   | START NONE     |
            12 | abcde new        | abcde           | running new           | START NONE     |
            13 | abc new          | abc             | new foreign           | WAIT NONE      | if the others already serve
            13 | abc new          | abc etcd        | new foreign           | WAIT NONE      | restored from different files
            13 | abc new          | abc             | new removedA          | WAIT NONE      | members of its cluster have changed
            14 | abc new          | abc             | new new               | START NONE     |
            14 | abc empty        | abc force       | etcdNew releaseNew    | START NONE     |
            14 | abc new          | abc etcd        | new silent            | START NONE     |
            14 | abc new          | abc autopilot   | new silent            | START NONE     |
            15 | abc new          | abc             | new silent            | WAIT NONE      | from c at http://c:1 (refused)
            15 | abc new          | abc             | etcdNew silent        | WAIT NONE      | without a lost machine
            15 | abc new          | abc             | releaseNew silent     | WAIT NONE      |
            15 | abc new          | abc             | new foreignNew        | WAIT NONE      | another initial-cluster or token
            15 | abc new          | abc             | foreignNew foreignNew | WAIT NONE      | acts only on an empty data dir
            15 | abc new          | abc             | successor silent      | WAIT NONE      |
            15 | abc new          | abc etcd        | new                   | WAIT NONE      |
            15 | abc new          | abc etcd        | silent silent         | WAIT NONE      |
            15 | abcd new         | abcd            | running silent silent | WAIT NONE      |
            16 | abc              | abc             |                       | START NONE     |
            16 | abc restored     | abc             |                       | START NONE     |
            16 | abc              | a               |                       | START NONE     |
            16 | a                | abc             |                       | START NONE     |
            16 | a empty          | a               |                       | START NONE     |
            16 | a alone          | a               |                       | START NONE     |
            16 | a alone          | abc etcd        |                       | START NONE     |
            16 | a alone          | abc autopilot   |                       | START NONE     |
            16 | a alone forced   | abc             |                       | START NONE     |
            16 | b forced         | abc             |                       | START NONE     |
            16 | xbc              | abc             |                       | START NONE     |
            16 | abc              | abc force autopilot |                   | START NONE     |
            16 | abc joining      | abc             | running               | START NONE     |
            """)
    void decides(int number, String directory, String settings, String answers, String decision, String text) {
        List<String> words = List.of(settings.split(" "));
        MemberConfig config = config(words);
        List<String> data = List.of(directory.split(" "));
        List<Member> members = members(data.getFirst());
        Map<String, PeerAnswer> byUrl = new HashMap<>();
        char peer = 'b';
        for (String kind : answers == null ? List.<String>of() : List.of(answers.split(" "))) {
            byUrl.put(url(peer), answer(kind, peer++, members));
        }

        StartDecision actual = StartDecision.of(
                directory(data, config),
                config,
                words.contains("etcd") ? "etcd" : "quorated",
                byUrl,
                words.contains("late"));

        assertThat(actual.outcome() + " " + actual.force()).as("case " + number).isEqualTo(decision);
        assertThat(actual.cause() + " " + actual.remedy()).contains(text == null ? "" : text);
    }

    private static MemberConfig config(List<String> words) {
        String list = members(words.getFirst()).stream()
                .map(member -> member.name() + "=" + member.peerUrls().getFirst())
                .collect(Collectors.joining(","));
        return MemberConfig.DEFAULTS
                .with(Flags.NAME, "a")
                .with(Flags.INITIAL_ADVERTISE_PEER_URLS, List.of(url('a')))
                .with(Flags.INITIAL_CLUSTER, Optional.of(InitialCluster.parse(list)))
                .with(Flags.FORCE_NEW_CLUSTER, words.contains("force"))
                .with(Flags.AUTOPILOT, words.contains("autopilot"));
    }

    private static Directory directory(List<String> words, MemberConfig config) {
        Origin origin = Origin.EMPTY;
        Stage stage = Stage.ESTABLISHED;
        for (String word : words) {
            switch (word) {
                case "restored" -> origin = Origin.RESTORED;
                case "forced" -> origin = Origin.forcedWith(config);
                case "forcedElsewhere" -> origin = Origin.forcedWith(MemberConfig.DEFAULTS);
                case "joining" -> stage = Stage.JOINING;
                case "empty" -> stage = Stage.BOOTSTRAPPING;
                case "new" -> stage = Stage.BOOTSTRAPPED;
                default -> {}
            }
        }
        List<Member> members = members(words.getFirst());
        return new Directory(
                new Identity(members.getFirst().id(), CLUSTER),
                origin,
                stage,
                members,
                words.contains("alone"),
                words.contains("hadForce"),
                words.contains("split") ? "the-mark" : "");
    }

    private static PeerAnswer answer(String kind, long id, List<Member> all) {
        String isNew = PeerAnswer.standing(new Identity(id, CLUSTER), true);
        String isOld = PeerAnswer.standing(new Identity(id, CLUSTER), false);
        List<Member> others = all.subList(1, all.size());
        return switch (kind) {
            case "silent" -> PeerAnswer.silent("refused");
            case "new" -> answer(CLUSTER, all, Set.of(), isNew);
            case "elected" -> answer(CLUSTER, all, Set.of(), isOld);
            case "running" -> answer(CLUSTER, all, Set.of(id), isOld);
            case "restored", "knowsA" -> answer(CLUSTER, all, Set.of(id, (long) 'a'), isOld);
            case "replaying" -> new PeerAnswer("starting", CLUSTER, List.of(), Set.of(), Bytes.EMPTY, isOld);
            case "etcdNew" -> answer(CLUSTER, all, Set.of(), "");
            case "etcdRunning" -> answer(CLUSTER, all, Set.of(id), "");
            case "releaseNew" -> answer(CLUSTER, all, Set.of(), "MEMBER 7 " + id + " -4711 b at http://b:1");
            case "foreign" -> answer(8, all, Set.of(id, (long) 'a'), isOld);
            case "foreignNew" -> answer(8, all, Set.of(), isNew);
            case "removedA" -> answer(CLUSTER, others, Set.of(id), isOld);
            case "successor" -> answer(CLUSTER, all, Set.of(), PeerAnswer.standing(new Identity(1, CLUSTER), false));
            case "replacedA" ->
                answer(CLUSTER, List.of(new Member(1, "", List.of(url('a')), List.of(), false)), Set.of(), isOld);
            default -> throw new IllegalArgumentException(kind);
        };
    }

    private static PeerAnswer answer(long cluster, List<Member> members, Set<Long> started, String standing) {
        return new PeerAnswer("", cluster, members, started, Bytes.EMPTY, standing);
    }

    private static List<Member> members(String letters) {
        return letters.chars()
                .mapToObj(letter -> {
                    char name = (char) Character.toLowerCase(letter);
                    return new Member(name, String.valueOf(name), List.of(url(name)), List.of(), name != letter);
                })
                .toList();
    }

    private static String url(char member) {
        return "http://" + member + ":1";
    }
}
