/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.model.Member;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.membership.Membership;
import dev.quorate.membership.MembershipChange;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.schema.Buckets;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.embed.EmbeddedMember;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The questions that a member asks before it converts its data directory. */
class OldEtcdGuardTest {
    private static final String ABSENT = "http://127.0.0.1:22380";
    private static final String PEER = "http://127.0.0.1:22480";
    private static final String OLD = "{\"etcdserver\":\"3.4.23\",\"etcdcluster\":\"3.4.0\"}";

    private final ScriptedPeers peers = new ScriptedPeers().answer(PEER, PeerCallNames.VERSION, 0, OLD);

    @TempDir
    Path data;

    @BeforeEach
    void createMember() {
        EmbeddedMember.on(data).storage("h2").start().close();
    }

    private void store(String clusterVersion) {
        try (DataDir directory = DataDir.open(data, null);
                StorageEngine engine = StorageEngines.named("h2").open(directory.store("h2"), Buckets.ALL)) {
            Membership rows = Membership.restore(engine);
            WriteBatch batch = new WriteBatch();
            rows.apply(new MembershipChange.Add(new Member(2, "b", List.of(ABSENT), List.of(), false)), batch);
            rows.apply(new MembershipChange.Add(new Member(3, "c", List.of(PEER), List.of(), false)), batch);
            rows.setClusterVersion(clusterVersion, batch);
            engine.write(batch, engine.durableMark());
            engine.flush();
        }
    }

    private void check(MemberConfig config) {
        try (DataDir directory = DataDir.open(data, null);
                StorageEngine engine = StorageEngines.named("h2").open(directory.store("h2"), Buckets.ALL)) {
            var log = Wal.read(directory.wal(), Long.MAX_VALUE, 0).orElseThrow();
            new OldEtcdGuard(config, peers.survey()).check(new StoredMember(config, engine, directory, log, null));
        }
    }

    @Test
    void rejectsAnOldPeerAfterAnAbsentOne() {
        store("3.4.0");
        assertThatThrownBy(() -> check(MemberConfig.DEFAULTS))
                .isInstanceOf(BootException.class)
                .hasMessageContainingAll("member 3 runs etcd 3.4.23", "Upgrade etcd", "stop all members");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"etcdserver\":\"3.5.0\",\"etcdcluster\":\"3.4.0\"}", "{}", "<html>"})
    void acceptsAnyOtherAnswer(String answer) {
        store("3.4.0");
        peers.answer(PEER, PeerCallNames.VERSION, 0, answer);
        check(MemberConfig.DEFAULTS);
        assertThat(peers.asked).contains(ABSENT + " members", PEER + " version");
    }

    @Test
    void ignoresAMemberOfAnotherCluster() {
        store("3.4.0");
        peers.answer(PEER, PeerCallNames.MEMBERS, 7, "[]");
        check(MemberConfig.DEFAULTS);
        assertThat(peers.asked).contains(PEER + " members");
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.0.0", "3.5.0"})
    void doesNotAskInItsOwnNewClusterOrFromVersion35On(String clusterVersion) {
        store(clusterVersion);
        check(MemberConfig.DEFAULTS);
        assertThat(peers.asked).isEmpty();
    }

    @Test
    void doesNotAskBeforeAForcedStartup() {
        store("3.4.0");
        check(MemberConfig.DEFAULTS.with(Flags.FORCE_NEW_CLUSTER, true));
        assertThat(peers.asked).isEmpty();
    }
}
