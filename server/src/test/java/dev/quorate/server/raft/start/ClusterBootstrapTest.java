/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.model.Member;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Ids and messages are those of real etcd 3.7.1, started with the same settings. */
class ClusterBootstrapTest {
    private static final String THREE = "a=http://127.0.0.1:22380,b=http://127.0.0.1:22480,c=http://127.0.0.1:22580";
    private static final long A = 0x9e737febb6b99eeeL;
    private static final long B = 0x77d30ea154280a1cL;
    private static final long C = 0xcf92fc647896968cL;
    private static final long CLUSTER = 0x258572a3907ef252L;
    private static final String A_URL = "http://127.0.0.1:22380";
    private static final String B_URL = "http://127.0.0.1:22480";
    private static final String C_URL = "http://127.0.0.1:22580";

    private final ScriptedPeers peers = new ScriptedPeers();

    private static MemberConfig member(String name, String url, String cluster) {
        return MemberConfig.DEFAULTS
                .with(Flags.NAME, name)
                .with(Flags.INITIAL_ADVERTISE_PEER_URLS, List.of(url))
                .with(Flags.INITIAL_CLUSTER, Optional.of(InitialCluster.parse(cluster)));
    }

    private static MemberConfig joining(String name, String url, String cluster) {
        return member(name, url, cluster).with(Flags.INITIAL_CLUSTER_STATE, Flags.ClusterState.EXISTING);
    }

    private ClusterBootstrap found(MemberConfig config) {
        return ClusterBootstrap.of(LaunchSettings.of(config), peers.survey());
    }

    private void refuses(MemberConfig config, String message) {
        assertThatThrownBy(() -> found(config))
                .isInstanceOf(BootException.class)
                .hasMessage(message);
    }

    @Test
    void derivesTheIdsThatEtcdDerives() {
        ClusterBootstrap result = found(member("b", B_URL, THREE));
        assertThat(result.identity()).isEqualTo(new ClusterBootstrap.Identity(B, CLUSTER));
        assertThat(result.initialMembers()).extracting(Member::id).containsExactly(B, A, C);
        assertThat(result.initialMembers()).extracting(Member::name).containsExactly("b", "a", "c");
    }

    @Test
    void derivesDifferentIdsFromDifferentTokens() {
        ClusterBootstrap result = found(member("b", B_URL, THREE).with(Flags.INITIAL_CLUSTER_TOKEN, "other"));
        assertThat(result.identity().clusterId()).isNotEqualTo(CLUSTER);
        assertThat(result.identity().memberId()).isNotEqualTo(B);
    }

    @Test
    void createsASingleMemberClusterByDefault() {
        ClusterBootstrap result = found(MemberConfig.DEFAULTS);
        assertThat(result.identity())
                .isEqualTo(new ClusterBootstrap.Identity(0x8e9e05c52164694dL, 0xcdf818194e3a8c32L));
        assertThat(result.initialMembers()).extracting(Member::name).containsExactly("default");
        assertThat(peers.asked).isEmpty();
    }

    @Test
    void takesSeveralUrlsOfAMember() {
        ClusterBootstrap result = found(member("a", "", "a=http://10.0.0.1:1,b=http://10.0.0.2:1,a=http://10.0.0.1:2")
                .with(Flags.INITIAL_ADVERTISE_PEER_URLS, List.of("http://10.0.0.1:2", "http://10.0.0.1:1")));
        assertThat(result.initialMembers())
                .filteredOn(member -> member.name().equals("a"))
                .singleElement()
                .satisfies(member ->
                        assertThat(member.peerUrls()).containsExactly("http://10.0.0.1:1", "http://10.0.0.1:2"));
    }

    @Test
    void refusesToBootstrapAMemberTwice() {
        peers.answer(
                A_URL,
                PeerCallNames.MEMBERS,
                CLUSTER,
                "[{\"id\":8634260996663806492,\"peerURLs\":[\"" + B_URL
                        + "\"],\"name\":\"b\",\"clientURLs\":[\"http://127.0.0.1:22479\"]}]");
        refusesAsStarted(member("b", B_URL, THREE));
    }

    @Test
    void refusesAMemberThatOnlyTheLastPeerKnowsAsStarted() {
        String b = "[{\"id\":8634260996663806492,\"peerURLs\":[\"" + B_URL + "\"],\"name\":\"b\"";
        peers.answer(A_URL, PeerCallNames.MEMBERS, CLUSTER, b + "}]")
                .answer(C_URL, PeerCallNames.MEMBERS, CLUSTER, b + ",\"started\":true}]");
        refusesAsStarted(member("b", B_URL, THREE));
    }

    private void refusesAsStarted(MemberConfig config) {
        assertThatThrownBy(() -> found(config))
                .isInstanceOf(BootException.class)
                .hasMessageStartingWith("member 77d30ea154280a1c has already been bootstrapped");
    }

    @Test
    void bootstrapsIfTheMemberHasNeverStarted() {
        peers.answer(
                A_URL,
                PeerCallNames.MEMBERS,
                CLUSTER,
                "[{\"id\":8634260996663806492,\"peerURLs\":[\"" + B_URL + "\"],\"name\":\"b\"}]");
        assertThat(found(member("b", B_URL, THREE)).identity().memberId()).isEqualTo(B);
        assertThat(peers.asked).contains(A_URL + " members", C_URL + " members");
    }

    @Test
    void refusesSettingsThatContradictOneAnother() {
        refuses(member("d", B_URL, THREE), "couldn't find local name \"d\" in the initial cluster configuration");
        refuses(
                member("a", "http://127.0.0.1:1", THREE),
                "--initial-cluster has a=http://127.0.0.1:22380 but missing from"
                        + " --initial-advertise-peer-urls=http://127.0.0.1:1"
                        + " (resolved urls: \"http://127.0.0.1:1\" != \"http://127.0.0.1:22380\")");
        refuses(
                member("a", A_URL, THREE).with(Flags.INITIAL_ADVERTISE_PEER_URLS, List.of(A_URL, "http://127.0.0.1:1")),
                "--initial-advertise-peer-urls has http://127.0.0.1:1 but missing from --initial-cluster="
                        + "a=http://127.0.0.1:1,a=http://127.0.0.1:22380");
        refuses(
                member("a", A_URL, "a=" + A_URL + ",b=" + A_URL),
                "initial cluster a=http://127.0.0.1:22380,b=http://127.0.0.1:22380 has duplicate url");
    }

    @Test
    void takesIdsFromTheClusterThatItJoins() {
        peers.answer(
                        B_URL,
                        PeerCallNames.MEMBERS,
                        7,
                        "[{\"id\":18446744073709551615,\"peerURLs\":[\"" + A_URL + "\"],\"name\":\"\"},"
                                + " {\"id\":5,\"peerURLs\":[\"" + B_URL + "\"],\"name\":\"b\"}]")
                .answer(B_URL, PeerCallNames.VERSION, 7, "{\"etcdserver\":\"3.7.1\",\"etcdcluster\":\"3.7.0\"}");
        ClusterBootstrap result = found(joining("a", A_URL, "a=" + A_URL + ",b=" + B_URL));
        assertThat(result.identity()).isEqualTo(new ClusterBootstrap.Identity(-1L, 7));
        assertThat(result.initialMembers()).isEmpty();
        assertThat(result.known()).extracting(Member::id).containsExactly(5L, -1L);
    }

    @Test
    void refusesToJoinIfNoMemberResponds() {
        refuses(
                joining("a", A_URL, THREE),
                "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs");
    }

    @Test
    void refusesToJoinIfTheInitialClusterDoesNotMatch() {
        peers.answer(B_URL, PeerCallNames.MEMBERS, 7, "[{\"id\":5,\"peerURLs\":[\"" + B_URL + "\"],\"name\":\"b\"}]");
        refuses(
                joining("a", A_URL, "a=" + A_URL + ",b=" + B_URL),
                "error validating peerURLs {ClusterID:7 Members:[&{ID:5 RaftAttributes:{PeerURLs:["
                        + "http://127.0.0.1:22480] IsLearner:false} Attributes:{Name:b ClientURLs:[]}}]"
                        + " RemovedMemberIDs:[]}: member count is unequal");
    }

    @Test
    void refusesToJoinAClusterOfANewerVersion() {
        peers.answer(
                        B_URL,
                        PeerCallNames.MEMBERS,
                        7,
                        "[{\"id\":4,\"peerURLs\":[\"" + A_URL + "\"]},{\"id\":5,\"peerURLs\":[\"" + B_URL + "\"]}]")
                .answer(B_URL, PeerCallNames.VERSION, 7, "{\"etcdserver\":\"3.8.0\",\"etcdcluster\":\"3.8.0\"}");
        refuses(joining("a", A_URL, "a=" + A_URL + ",b=" + B_URL), "incompatible with current running cluster");
    }

    @Test
    void refusesToJoinEtcdBelow35() {
        peers.answer(
                        B_URL,
                        PeerCallNames.MEMBERS,
                        7,
                        "[{\"id\":4,\"peerURLs\":[\"" + A_URL + "\"]},{\"id\":5,\"peerURLs\":[\"" + B_URL + "\"]}]")
                .answer(B_URL, PeerCallNames.VERSION, 7, "{\"etcdserver\":\"3.4.23\",\"etcdcluster\":\"3.4.0\"}");
        assertThatThrownBy(() -> found(joining("a", A_URL, "a=" + A_URL + ",b=" + B_URL)))
                .isInstanceOf(BootException.class)
                .hasMessageStartingWith("member 5 runs etcd 3.4.23");
    }

    @Test
    void refusesTooManyLearners() {
        peers.answer(
                        B_URL,
                        PeerCallNames.MEMBERS,
                        7,
                        "[{\"id\":4,\"peerURLs\":[\"" + A_URL + "\"],\"isLearner\":true},{\"id\":5,\"peerURLs\":[\""
                                + B_URL + "\"]}]")
                .answer(B_URL, PeerCallNames.VERSION, 7, "{\"etcdserver\":\"3.7.1\",\"etcdcluster\":\"3.7.0\"}");
        refuses(
                joining("a", A_URL, "a=" + A_URL + ",b=" + B_URL).with(Flags.MAX_LEARNERS, 0),
                "membership: too many learner members in cluster");
    }

    @Test
    void reportsInvalidUrls() {
        assertThatThrownBy(() -> InitialCluster.parse("a=localhost:1").normalized())
                .hasMessage("error setting up initial cluster: URL scheme must be http, https, unix, or unixs:"
                        + " localhost:1");
        assertThatThrownBy(() -> InitialCluster.parse("a=127.0.0.1:1").normalized())
                .hasMessage("error setting up initial cluster: parse \"127.0.0.1:1\": first path segment in URL cannot"
                        + " contain colon");
        assertThatThrownBy(() -> InitialCluster.parse("a=http://h").normalized())
                .hasMessage("error setting up initial cluster: URL address does not have the form \"host:port\":"
                        + " http://h");
        assertThatThrownBy(() -> InitialCluster.parse("a=http://h:1/x").normalized())
                .hasMessage("error setting up initial cluster: URL must not contain a path: http://h:1/x");
    }

    /** Ids of members are computed from the texts of their URLs. */
    @Test
    void writesTheUrlsOfTheInitialClusterAsEtcdDoes() {
        assertThat(InitialCluster.parse("a=HTTP://app_etcd_1:1,b=https://[::1]:2")
                        .normalized())
                .hasToString("a=http://app_etcd_1:1,b=https://[::1]:2");
    }

    @ParameterizedTest
    @CsvSource({"3.5.32, 3.5.33", "3.6.13, 3.6.14", "3.7.0, 3.7.1"})
    void joinsAnOldPatchReleaseOnlyOnRequestOrBesideQuorate(String old, String fixed) {
        String members = "[{\"id\":4,\"peerURLs\":[\"" + A_URL + "\"]},{\"id\":5,\"peerURLs\":[\"" + B_URL
                + "\"]},{\"id\":6,\"peerURLs\":[\"" + C_URL + "\"]}]";
        String version = "{\"etcdserver\":\"%s\",\"etcdcluster\":\"3.5.0\"}";
        MemberConfig config = joining("a", A_URL, "a=" + A_URL + ",b=" + B_URL + ",c=" + C_URL);
        peers.answer(B_URL, PeerCallNames.MEMBERS, 7, members)
                .answer(B_URL, PeerCallNames.VERSION, 7, version.formatted(fixed));
        assertThat(found(config).identity().memberId()).isEqualTo(4);

        peers.answer(B_URL, PeerCallNames.VERSION, 7, version.formatted(old));
        assertThatThrownBy(() -> found(config))
                .hasMessageContainingAll("member 5 runs etcd " + old, fixed, "--allow-old-etcd", "Kubernetes");
        assertThat(found(config.with(Flags.ALLOW_OLD_ETCD, true)).identity().memberId())
                .isEqualTo(4);

        peers.answer(C_URL, PeerAnswer.STANDING_CALL, 7, "MEMBER 7 6 0 c");
        assertThat(found(config).identity().memberId()).isEqualTo(4);
    }
}
