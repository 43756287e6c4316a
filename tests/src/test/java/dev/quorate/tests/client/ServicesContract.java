/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.failureOf;
import static dev.quorate.tests.client.Results.get;
import static dev.quorate.tests.client.Results.take;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Locks;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.AuthUserChangePasswordRequest;
import dev.quorate.api.model.CampaignResponse;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.Leader;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchFilter;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.waiting.Conditions;
import java.io.ByteArrayOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** The behaviour of {@link Services} that a program may rely on, embedded or remote. The tests share one store. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(240)
abstract class ServicesContract {
    static final String PASSWORD = "password";

    private static final long TTL = 600;
    private static final Bytes ONE = Bytes.utf8("1");
    private static final Bytes TWO = Bytes.utf8("2");

    private int tests;

    /** Returns the services of a caller that has not logged in. */
    abstract Services services();

    /** Returns the services of a user whose password is {@link #PASSWORD}. */
    abstract Services as(String user);

    int memberCount() {
        return 1;
    }

    /** Waits until local reads see all writes, if {@link #services} goes to several members. */
    void catchUp() {}

    @BeforeEach
    void useNewKeys() {
        tests++;
        catchUp();
    }

    private Bytes key(String name) {
        return Bytes.utf8(tests + "/" + name);
    }

    private KeyRange all() {
        return KeyRange.prefix(key(""));
    }

    private Kv kv() {
        return services().kv();
    }

    /** Returns the revision of the change. */
    private long put(String name, Bytes value) {
        return get(kv().put(PutRequest.of(key(name), value))).header().revision();
    }

    private List<KeyValue> stored() {
        return get(kv().range(RangeRequest.of(all()))).kvs();
    }

    private long lease() {
        return get(services().leases().grant(new LeaseGrantRequest(TTL, 0))).id();
    }

    private WatchCreateRequest watchFrom(long revision, long id, WatchFilter... filters) {
        return new WatchCreateRequest(all(), revision, false, List.of(filters), true, id, false);
    }

    private static List<Event> events(WatchStream stream, int count) {
        List<Event> events = new ArrayList<>();
        while (events.size() < count) {
            WatchResponse response = Results.next(stream);
            assertThat(response.canceled()).as("%s", response).isFalse();
            events.addAll(response.events());
        }
        return events;
    }

    private static void refuses(CompletableFuture<?> call, EtcdError error) {
        EtcdException failure = failureOf(call);
        assertThat(failure).hasMessage(error.text());
        assertThat(failure.is(error)).as("code %s", failure.code()).isTrue();
        assertThat(failure.isOutcomeUnknown()).isFalse();
    }

    @Test
    void writesReadsAndDeletesKeys() {
        long created = put("a", ONE);
        KeyValue old = new KeyValue(key("a"), created, created, 1, ONE, 0);
        assertThat(get(kv().put(new PutRequest(key("a"), TWO, 0, true, false, false)))
                        .prevKv())
                .isEqualTo(old);
        put("b", ONE);
        List<KeyValue> current = List.of(
                new KeyValue(key("a"), created, created + 1, 2, TWO, 0),
                new KeyValue(key("b"), created + 2, created + 2, 1, ONE, 0));

        assertThat(stored()).containsExactlyElementsOf(current);
        assertThat(get(kv().range(RangeRequest.builder(all()).revision(created).build()))
                        .kvs())
                .containsExactly(old);
        RangeResponse page = get(kv().range(RangeRequest.builder(all())
                .sort(SortTarget.KEY, SortOrder.DESCEND)
                .limit(1)
                .build()));
        assertThat(page.kvs()).containsExactly(current.get(1));
        assertThat(page.more()).isTrue();
        assertThat(page.count()).isEqualTo(2);
        assertThat(get(kv().deleteRange(new DeleteRangeRequest(all(), true))).prevKvs())
                .containsExactlyElementsOf(current);
        assertThat(stored()).isEmpty();
    }

    @Test
    void carriesLargeValuesAndManyCallsAtOnce() {
        byte[] large = new byte[1 << 20];
        Arrays.fill(large, (byte) 7);
        put("large", Bytes.wrap(large));
        for (int i = 0; i < 20; i++) { // more than the flow-control windows of a connection
            assertThat(stored().get(0).value()).isEqualTo(Bytes.wrap(large));
        }
        List<CompletableFuture<PutResponse>> puts = IntStream.range(0, 200)
                .mapToObj(i -> kv().put(PutRequest.of(key("hot"), ONE)))
                .toList();
        assertThat(puts.stream().map(put -> get(put).header().revision())).doesNotHaveDuplicates();
        assertThat(stored().get(0).version()).isEqualTo(200);
    }

    @Test
    void runsOneBranchOfATransaction() {
        TxnRequest nested = new TxnRequest(List.of(), List.of(PutRequest.of(key("b"), TWO)), List.of());
        TxnRequest create = new TxnRequest(
                List.of(Compare.number(key("a"), CompareTarget.CREATE, CompareResult.EQUAL, 0)),
                List.of(PutRequest.of(key("a"), ONE), nested),
                List.of(RangeRequest.of(all())));

        TxnResponse first = get(kv().txn(create));
        assertThat(first.succeeded()).isTrue();
        assertThat(first.responses()).hasExactlyElementsOfTypes(PutResponse.class, TxnResponse.class);
        TxnResponse second = get(kv().txn(create));
        assertThat(second.succeeded()).isFalse();
        assertThat(((RangeResponse) second.responses().get(0)).kvs())
                .extracting(KeyValue::modRevision)
                .containsExactly(first.header().revision(), first.header().revision());
    }

    @Test
    void failsWithTheErrorsOfEtcd() {
        long revision = put("a", ONE);
        PutRequest put = PutRequest.of(key("a"), TWO);
        refuses(kv().put(PutRequest.of(Bytes.EMPTY, ONE)), EtcdError.EMPTY_KEY);
        refuses(kv().put(new PutRequest(key("none"), Bytes.EMPTY, 0, false, true, false)), EtcdError.KEY_NOT_FOUND);
        refuses(kv().put(new PutRequest(key("a"), TWO, 12345, false, false, false)), EtcdError.LEASE_NOT_FOUND);
        refuses(kv().put(PutRequest.of(key("a"), Bytes.wrap(new byte[1_600_000]))), EtcdError.REQUEST_TOO_LARGE);
        refuses(kv().txn(new TxnRequest(List.of(), List.of(put, put), List.of())), EtcdError.DUPLICATE_KEY);
        refuses(
                kv().txn(new TxnRequest(List.of(), Collections.nCopies(129, RangeRequest.of(all())), List.of())),
                EtcdError.TOO_MANY_OPS);
        refuses(kv().range(RangeRequest.builder(all()).revision(revision + 1000).build()), EtcdError.FUTURE_REV);
        assertThat(stored()).extracting(KeyValue::modRevision).containsExactly(revision);
    }

    @Test
    void watchesThePastAndThePresentUntilItIsCanceled() {
        long first = put("a", ONE);
        try (WatchStream stream = services().watches().open(() -> {})) {
            stream.create(watchFrom(first, 7));
            WatchResponse created = Results.next(stream);
            assertThat(created.created()).isTrue();
            assertThat(created.watchId()).isEqualTo(7);
            get(kv().deleteRange(DeleteRangeRequest.of(all())));

            KeyValue old = new KeyValue(key("a"), first, first, 1, ONE, 0);
            assertThat(events(stream, 2))
                    .containsExactly(
                            new Event(EventType.PUT, old, null),
                            new Event(EventType.DELETE, new KeyValue(key("a"), 0, first + 1, 0, Bytes.EMPTY, 0), old));
            stream.create(watchFrom(0, 7));
            assertThat(Results.next(stream).cancelReason()).contains("duplicate watch ID");
            stream.cancel(7);
            WatchResponse canceled = Results.next(stream);
            assertThat(canceled.canceled()).isTrue();
            assertThat(canceled.watchId()).isEqualTo(7);
        }
    }

    @Test
    void filtersEventsAndReportsProgress() {
        AtomicInteger signals = new AtomicInteger();
        try (WatchStream stream = services().watches().open(signals::incrementAndGet)) {
            stream.create(watchFrom(0, 0, WatchFilter.NO_PUT));
            Conditions.await("the signal of the first response", () -> signals.get() > 0);
            assertThat(Results.next(stream).created()).isTrue();
            long revision = put("a", ONE) + 1;
            get(kv().deleteRange(DeleteRangeRequest.of(all())));
            assertThat(events(stream, 1)).extracting(Event::type).containsExactly(EventType.DELETE);

            Conditions.await("progress", () -> {
                stream.requestProgress(); // dropped while the watcher counts as behind
                WatchResponse progress = stream.poll();
                return progress != null
                        && progress.watchId() == -1
                        && progress.header().revision() == revision;
            });
        }
    }

    @Test
    void refusesReadsAndWatchesOfACompactedRevision() {
        long first = put("a", ONE);
        long second = put("a", TWO);
        get(kv().compact(new CompactionRequest(second, true)));
        catchUp();

        refuses(kv().range(RangeRequest.builder(all()).revision(first).build()), EtcdError.COMPACTED);
        refuses(kv().compact(new CompactionRequest(second, false)), EtcdError.COMPACTED);
        try (WatchStream stream = services().watches().open(() -> {})) {
            stream.create(watchFrom(first, 0));
            assertThat(Results.next(stream).created()).isTrue();
            WatchResponse end = Results.next(stream);
            assertThat(end.canceled()).isTrue();
            assertThat(end.compactRevision()).isEqualTo(second);
        }
    }

    @Test
    void grantsRenewsAndRevokesALease() {
        Leases leases = services().leases();
        long id = lease();
        get(kv().put(new PutRequest(key("a"), ONE, id, false, false, false)));

        refuses(leases.grant(new LeaseGrantRequest(TTL, id)), EtcdError.LEASE_EXIST);
        assertThat(get(leases.keepAlive(id)).ttlSeconds()).isEqualTo(TTL);
        LeaseTimeToLiveResponse life = get(leases.timeToLive(id, true));
        assertThat(life.grantedTtlSeconds()).isEqualTo(TTL);
        assertThat(life.ttlSeconds()).isPositive();
        assertThat(get(leases.leases()).ids()).contains(id);
        Conditions.await(
                "the key in the leader",
                () -> get(leases.timeToLive(id, true)).keys().equals(List.of(key("a"))));

        get(leases.revoke(id));
        assertThat(stored()).isEmpty();
        refuses(leases.revoke(id), EtcdError.LEASE_NOT_FOUND);
        Conditions.await(
                "the revocation in the leader",
                () -> get(leases.timeToLive(id, false)).ttlSeconds() == -1);
        assertThat(get(leases.keepAlive(id)).ttlSeconds()).isZero();
    }

    @Test
    void passesALockOnInTheOrderOfRequests() {
        Locks locks = services().locks();
        Bytes held = get(locks.lock(key("lock"), lease())).key();
        long secondLease = lease();
        CompletableFuture<LockResponse> second = locks.lock(key("lock"), secondLease);
        Conditions.await("the second key", () -> stored().size() == 2);
        CompletableFuture<LockResponse> third = locks.lock(key("lock"), lease());
        Conditions.await("the third key", () -> stored().size() == 3);
        assertThat(second).isNotDone();

        get(locks.unlock(held));
        assertThat(get(second).key()).isEqualTo(key("lock/" + Long.toHexString(secondLease)));
        assertThat(third).isNotDone();
        get(services().leases().revoke(secondLease));
        Bytes last = get(third).key();
        assertThat(stored()).extracting(KeyValue::key).containsExactly(last);
    }

    @Test
    void electsProclaimsAndResigns() {
        Elections elections = services().elections();
        Bytes name = key("election");
        assertThat(failureOf(elections.leader(name))).hasMessage(EtcdError.ELECTION_NO_LEADER.text());
        Leader leader = get(elections.campaign(name, lease(), ONE)).leader();
        BlockingQueue<Object> seen = new LinkedBlockingQueue<>();
        Elections.Observation observation = elections.observe(name, new Elections.Observer() {
            @Override
            public void onLeader(LeaderResponse response) {
                seen.add(response.kv().value());
            }

            @Override
            public void onEnd(Throwable cause) {
                seen.add(cause);
            }
        });
        assertThat(take(seen)).isEqualTo(ONE);
        CompletableFuture<CampaignResponse> rival = elections.campaign(name, lease(), name);

        get(elections.proclaim(leader, TWO));
        assertThat(take(seen)).isEqualTo(TWO);
        assertThat(get(elections.leader(name)).kv().key()).isEqualTo(leader.key());
        assertThat(rival).isNotDone();
        get(elections.resign(leader));
        assertThat(get(rival).leader().name()).isEqualTo(name);
        assertThat(take(seen)).isEqualTo(name);
        observation.cancel();
        assertThat(failureOf(elections.proclaim(leader, ONE))).hasMessage(EtcdError.ELECTION_NOT_LEADER.text());
    }

    @Test
    void listsMembersAndRefusesChangesOfUnknownOnes() {
        Cluster cluster = services().cluster();
        MemberListResponse list = get(cluster.memberList(true));
        assertThat(list.members())
                .hasSize(memberCount())
                .anyMatch(each -> each.id() == list.header().memberId());
        refusesAdministration();
    }

    void refusesAdministration() {
        Cluster cluster = services().cluster();

        refuses(cluster.memberUpdate(12345, List.of("http://127.0.0.1:1")), EtcdError.MEMBER_NOT_FOUND);
        refuses(cluster.memberPromote(12345), EtcdError.MEMBER_NOT_FOUND);
        refuses(cluster.memberAdd(List.of("no URL"), true), EtcdError.MEMBER_BAD_URLS);
        assertThat(failureOf(services().maintenance().moveLeader(12345)).getMessage())
                .isIn(EtcdError.BAD_LEADER_TRANSFEREE.text(), EtcdError.NOT_LEADER.text());
        assertThat(failureOf(services().maintenance().discardHistory()).code())
                .isIn(StatusCode.FAILED_PRECONDITION, StatusCode.UNIMPLEMENTED); // the latter from etcd
    }

    @Test
    void reportsStatusAndHashesThatSurviveDefragmentation() {
        Maintenance maintenance = services().maintenance();
        long revision = put("a", ONE);
        catchUp();
        StatusResponse status = get(maintenance.status());
        assertThat(status.version()).startsWith("3.");
        assertThat(get(services().cluster().memberList(true)).members()).anyMatch(each -> each.id() == status.leader());

        int hash = get(maintenance.hashKv(revision)).hash();
        get(maintenance.defragment());
        put("a", TWO);
        catchUp();
        assertThat(get(maintenance.hashKv(revision)).hash()).isEqualTo(hash);
        assertThat(get(maintenance.hashKv(revision + 1)).hash()).isNotEqualTo(hash);
    }

    @Test
    void refusesWritesDuringAnAlarm() {
        Maintenance maintenance = services().maintenance();
        long member = get(maintenance.status()).header().memberId();
        AlarmRequest list = new AlarmRequest(AlarmAction.GET, 0, AlarmType.NONE);
        get(maintenance.alarm(new AlarmRequest(AlarmAction.ACTIVATE, member, AlarmType.NOSPACE)));
        try {
            assertThat(get(maintenance.alarm(list)).alarms())
                    .containsExactly(new AlarmMember(member, AlarmType.NOSPACE));
            assertThat(failureOf(kv().put(PutRequest.of(key("a"), ONE))).is(EtcdError.NO_SPACE))
                    .isTrue();
        } finally {
            get(maintenance.alarm(new AlarmRequest(AlarmAction.DEACTIVATE, member, AlarmType.NOSPACE)));
        }
        assertThat(get(maintenance.alarm(list)).alarms()).isEmpty();
        assertThat(put("a", ONE)).isPositive();
    }

    @Test
    void streamsASnapshotThatEndsWithItsChecksum() throws NoSuchAlgorithmException {
        put("a", Bytes.wrap(new byte[200_000]));
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        try (SnapshotStream stream = get(services().maintenance().snapshot())) {
            for (SnapshotResponse part = stream.next(); part != null; part = stream.next()) {
                file.writeBytes(part.blob().toArray());
            }
        }
        byte[] bytes = file.toByteArray();
        assertThat(bytes)
                .endsWith(MessageDigest.getInstance("SHA-256").digest(Arrays.copyOf(bytes, bytes.length - 32)));
    }

    @Test
    void enforcesThePermissionsOfUsers() {
        Auth auth = services().auth();
        Permission permission = new Permission(PermissionType.READWRITE, KeyRange.single(key("own")));
        refuses(auth.enable(), EtcdError.ROOT_USER_NOT_EXIST);
        for (String name : List.of("root", "app")) {
            get(auth.userAdd(AuthUserAddRequest.of(name, PASSWORD)));
            get(auth.roleAdd(name));
            get(auth.userGrantRole(name, name));
        }
        get(auth.roleGrantPermission("app", permission));
        refuses(auth.roleAdd("app"), EtcdError.ROLE_ALREADY_EXIST);
        assertThat(get(auth.userList()).names()).containsExactly("app", "root");
        assertThat(get(auth.userGet("app")).names()).containsExactly("app");
        assertThat(get(auth.roleGet("app")).permissions()).containsExactly(permission);

        Services app = as("app"); // its first call comes before authentication is enabled
        get(app.kv().put(PutRequest.of(key("other"), ONE)));
        get(auth.enable());
        catchUp();
        Auth root = as("root").auth();
        try {
            assertThat(get(root.status()).enabled()).isTrue();
            refuses(auth.authenticate("app", "wrong"), EtcdError.AUTH_FAILED);
            get(app.kv().put(PutRequest.of(key("own"), ONE)));
            refuses(app.kv().put(PutRequest.of(key("other"), TWO)), EtcdError.PERMISSION_DENIED);
            refuses(app.auth().userList(), EtcdError.PERMISSION_DENIED);
            try (WatchStream stream = app.watches().open(() -> {})) {
                stream.create(watchFrom(0, 0));
                assertThat(Results.next(stream).cancelReason()).endsWith(EtcdError.PERMISSION_DENIED.text());
            }
            get(root.userChangePassword(AuthUserChangePasswordRequest.of("app", PASSWORD))); // ends its tokens
            catchUp();
            assertThat(get(app.kv().range(RangeRequest.of(key("own")))).count()).isEqualTo(1);
            get(root.roleRevokePermission("app", permission.range()));
            catchUp();
            refuses(app.kv().put(PutRequest.of(key("own"), TWO)), EtcdError.PERMISSION_DENIED);
        } finally {
            get(root.disable());
            catchUp();
        }
        get(auth.userRevokeRole("app", "app"));
        get(auth.roleDelete("app"));
        get(auth.userDelete("app"));
        assertThat(get(auth.roleList()).names()).containsExactly("root");
        refuses(auth.userGet("app"), EtcdError.USER_NOT_FOUND);
    }
}
