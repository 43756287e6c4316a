/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import static dev.quorate.member.app.TestMember.fails;
import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.member.app.TestMember;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.MemberConfig;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Behaviour that the feature gates of etcd change. */
class FeatureGatesTest {
    private static TestMember leader(UnaryOperator<MemberConfig> gates) {
        TestMember test = new TestMember(gates, voter(1));
        test.log.lead(1);
        get(test.services().leases().grant(new LeaseGrantRequest(60, 7)));
        return test;
    }

    @Test
    void renewsKnownLeasesWithoutWaitingForTheApplyThread() {
        try (TestMember test = leader(config -> config)) {
            test.log.hold();
            test.log.lag(1);
            assertThat(get(test.services().leases().keepAlive(7)).ttlSeconds()).isEqualTo(60);
        }
    }

    @Test
    void waitsForTheApplyThreadWithoutFastKeepAlive() {
        try (TestMember test = leader(config -> config.with(FeatureGate.FAST_LEASE_KEEP_ALIVE, false))) {
            assertThat(get(test.services().leases().keepAlive(7)).ttlSeconds()).isEqualTo(60);
            test.log.hold();
            test.log.lag(1);
            fails(test.services().leases().keepAlive(7), EtcdError.TIMEOUT_WAIT_APPLIED_INDEX);
        }
    }

    @Test
    void revokesLeasesUnderLoadWithPriority() {
        try (TestMember test = leader(config -> config.with(FeatureGate.PRIORITY_REQUEST, true))) {
            test.log.hold(); // a proposal of a new leader's background tasks would end the lag
            test.log.lag(5001);
            CompletableFuture<?> put = test.services().kv().put(PutRequest.of(Bytes.utf8("k"), Bytes.utf8("v")));
            fails(put, EtcdError.REQUEST_TOO_MANY_REQUESTS);
            test.log.resume();
            get(test.services().leases().revoke(7));
            test.log.hold();
            test.log.lag(10_001);
            fails(test.services().leases().revoke(7), EtcdError.REQUEST_TOO_MANY_REQUESTS);
        }
        try (TestMember test = leader(config -> config)) {
            Leases leases = test.services().leases();
            test.log.hold();
            test.log.lag(5001);
            fails(leases.revoke(7), EtcdError.REQUEST_TOO_MANY_REQUESTS);
        }
    }

    @Test
    void stopsServingDuringDefragmentations() {
        Defragmentations defragmentations = new Defragmentations(true);
        List<Boolean> serving = new CopyOnWriteArrayList<>();
        defragmentations.whenServingChanges(serving::add);
        defragmentations.run(() -> {
            assertThat(defragmentations.isRunning()).isTrue();
            defragmentations.run(() -> assertThat(serving).containsExactly(true, false));
            assertThat(serving).containsExactly(true, false);
        });
        assertThat(defragmentations.isRunning()).isFalse();
        assertThat(serving).containsExactly(true, false, true);
    }

    @Test
    void reportsDefragmentationsToTheHealthServiceOnlyIfConfigured() {
        for (boolean stops : List.of(true, false)) {
            try (TestMember test =
                    new TestMember(config -> config.with(FeatureGate.STOP_GRPC_SERVICE_ON_DEFRAG, stops), voter(1))) {
                List<Boolean> serving = new CopyOnWriteArrayList<>();
                test.services().health().whenServingChanges(serving::add);
                get(test.services().maintenance().defragment());
                assertThat(serving).isEqualTo(stops ? List.of(true, false, true) : List.of(true));
            }
        }
    }
}
