/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DowngradeAction;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Requests of users with and without permissions. No request may bypass a permission check. */
class UserPermissionsTest {
    private static final Bytes SECRET = Bytes.utf8("secret");
    private static final Bytes OWN = Bytes.utf8("own");
    private static final KeyRange ALL = new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY);
    private static final long LEASE = 7;

    private final EmbeddedMember member = EmbeddedMember.inMemory().start();
    private final Services ann = member.as("ann");
    private final Services nobody = member.services().asStream(Caller.client("", "", ""));

    /** The user ann may write and read the key "own", and write the key "log". */
    @BeforeEach
    void createUsers() {
        Auth auth = member.auth();
        for (String user : List.of("root", "ann")) {
            auth.userAdd(AuthUserAddRequest.withoutPassword(user)).join();
        }
        auth.userGrantRole("root", "root").join();
        auth.roleAdd("role").join();
        grant(PermissionType.READWRITE, OWN);
        grant(PermissionType.WRITE, Bytes.utf8("log"));
        auth.userGrantRole("ann", "role").join();
        member.kv().put(PutRequest.of(SECRET, SECRET)).join();
        member.kv().put(PutRequest.of(OWN, OWN)).join();
        auth.enable().join();
    }

    private void grant(PermissionType type, Bytes key) {
        member.auth()
                .roleGrantPermission("role", new Permission(type, KeyRange.single(key)))
                .join();
    }

    @AfterEach
    void close() {
        member.close();
    }

    private static void assertFails(EtcdError error, CompletableFuture<?> response) {
        assertThatThrownBy(response::join)
                .hasCauseInstanceOf(EtcdException.class)
                .cause()
                .hasMessage(error.text());
    }

    private static void assertDenied(CompletableFuture<?> response) {
        assertFails(EtcdError.PERMISSION_DENIED, response);
    }

    private static TxnRequest txn(RequestOp... success) {
        return new TxnRequest(List.of(), List.of(success), List.of());
    }

    @Test
    void trustsTheEmbeddingProgram() {
        assertThat(member.kv().put(PutRequest.of(SECRET, OWN)).join().header().revision())
                .isPositive();
        assertThat(member.kv().range(RangeRequest.of(SECRET)).join().count()).isEqualTo(1);
        assertThat(member.locks().lock(SECRET, 0).join().key().length()).isPositive();
        assertThat(member.maintenance().status().join().version()).isNotEmpty();
        assertThat(member.auth().status().join().enabled()).isTrue();
    }

    @Test
    void limitsAUserToItsKeys() {
        assertThat(ann.kv().put(PutRequest.of(OWN, SECRET)).join().header().revision())
                .isPositive();
        assertThat(ann.kv().range(RangeRequest.of(OWN)).join().count()).isEqualTo(1);
        assertDenied(ann.kv().put(PutRequest.of(SECRET, OWN)));
        assertDenied(ann.kv().range(RangeRequest.of(SECRET)));
        assertDenied(ann.kv().range(RangeRequest.of(ALL)));
        assertDenied(ann.kv().rangeStream(RangeRequest.of(ALL)));
        assertDenied(ann.kv().range(RangeRequest.builder(ALL).serializable(true).build()));
        assertDenied(ann.kv().range(RangeRequest.builder(ALL).countOnly(true).build()));
        assertDenied(ann.kv().deleteRange(DeleteRangeRequest.of(ALL)));
        assertDenied(ann.kv().range(RangeRequest.of(new KeyRange(SECRET, OWN))));
    }

    @Test
    void checksEachOperationOfATransaction() {
        PutRequest own = PutRequest.of(OWN, OWN);
        RangeRequest secret = RangeRequest.of(SECRET);
        assertThat(ann.kv().txn(txn(txn(own.withPrevKv()))).join().succeeded()).isTrue();
        assertDenied(ann.kv().txn(txn(secret)));
        assertDenied(ann.kv().txn(txn(own, txn(secret))));
        assertDenied(ann.kv().txn(txn(txn(txn(DeleteRangeRequest.of(ALL))))));
        assertDenied(ann.kv().txn(new TxnRequest(List.of(), List.of(own), List.of(txn(secret)))));
        Compare guess = Compare.value(SECRET, CompareResult.EQUAL, SECRET);
        assertDenied(ann.kv().txn(new TxnRequest(List.of(guess), List.of(), List.of())));
        assertDenied(ann.kv().txn(txn(new TxnRequest(List.of(guess), List.of(), List.of()))));
    }

    @Test
    void requiresReadPermissionForThePreviousValue() {
        PutRequest write = PutRequest.of(Bytes.utf8("log"), OWN);
        assertThat(ann.kv().put(write).join().prevKv()).isNull();
        assertDenied(ann.kv().put(write.withPrevKv()));
        assertDenied(ann.kv().txn(txn(txn(write.withPrevKv()))));
        assertDenied(ann.kv().deleteRange(new DeleteRangeRequest(KeyRange.single(write.key()), true)));
    }

    @Test
    void protectsLeasesByTheirKeys() {
        member.leases().grant(new LeaseGrantRequest(600, LEASE)).join();
        PutRequest attach = PutRequest.of(OWN, OWN).withLease(LEASE);
        ann.kv().put(attach).join();
        assertThat(ann.leases().timeToLive(LEASE, true).join().keys()).containsExactly(OWN);
        member.kv().put(PutRequest.of(SECRET, SECRET).withLease(LEASE)).join();

        assertDenied(ann.leases().revoke(LEASE));
        assertDenied(ann.leases().keepAlive(LEASE));
        assertDenied(ann.leases().timeToLive(LEASE, true));
        assertDenied(ann.leases().leases());
        assertDenied(ann.kv().put(attach));
        assertDenied(ann.kv().txn(txn(txn(attach))));
        assertThat(ann.leases().timeToLive(LEASE, false).join().grantedTtlSeconds())
                .isEqualTo(600);
        assertThat(member.leases().revoke(LEASE).join().header().revision()).isPositive();
    }

    private static @Nullable WatchResponse firstResponse(Services services, KeyRange range) {
        try (WatchStream stream = services.watches().open(() -> {})) {
            stream.create(WatchCreateRequest.of(range));
            return stream.poll();
        }
    }

    @Test
    void checksTheWholeRangeOfAWatcher() {
        assertThat(firstResponse(ann, KeyRange.single(OWN)))
                .isNotNull()
                .extracting(WatchResponse::canceled)
                .isEqualTo(false);
        String denied = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
        for (KeyRange range : List.of(new KeyRange(OWN, KeyRange.FROM_KEY), KeyRange.single(SECRET), ALL)) {
            assertThat(firstResponse(ann, range))
                    .isNotNull()
                    .extracting(WatchResponse::watchId, WatchResponse::canceled, WatchResponse::cancelReason)
                    .containsExactly(-1L, true, denied);
        }
        assertThat(firstResponse(nobody, KeyRange.single(OWN)))
                .isNotNull()
                .extracting(WatchResponse::cancelReason)
                .isEqualTo("rpc error: code = InvalidArgument desc = etcdserver: user name is empty");
    }

    @Test
    void requiresTheRoleRootForAdministration() {
        assertDenied(ann.kv().compact(new CompactionRequest(1, false)));
        Maintenance maintenance = ann.maintenance();
        assertThat(maintenance.status().join().version()).isNotEmpty();
        assertDenied(maintenance.hash());
        assertDenied(maintenance.hashKv(0));
        assertDenied(maintenance.defragment());
        assertDenied(maintenance.snapshot());
        assertDenied(maintenance.moveLeader(1));
        assertDenied(maintenance.discardHistory());
        assertDenied(maintenance.downgrade(DowngradeAction.CANCEL, ""));
        assertDenied(maintenance.alarm(new AlarmRequest(AlarmAction.DEACTIVATE, 0, AlarmType.NONE)));
        assertThat(ann.cluster().memberList(true).join().members()).hasSize(1);
        assertDenied(ann.cluster().memberRemove(1));
        assertDenied(ann.cluster().memberPromote(1));
        assertDenied(ann.cluster().memberAdd(List.of("http://a:1"), false));
        assertDenied(ann.cluster().memberUpdate(1, List.of("http://a:1")));
        assertDenied(ann.auth().userList());
        assertDenied(ann.auth().roleAdd("other"));
        assertDenied(ann.auth().userGrantRole("ann", "root"));
        assertThat(ann.auth().userGet("ann").join().names()).containsExactly("role");
        assertThat(ann.auth().roleGet("role").join().permissions()).hasSize(2);
        assertDenied(ann.auth().userGet("root"));
        assertDenied(ann.auth().roleGet("root"));
    }

    @Test
    void servesNothingWithoutAUser() {
        List<CompletableFuture<?>> responses = List.of(
                nobody.kv().range(RangeRequest.of(OWN)),
                nobody.kv().put(PutRequest.of(OWN, OWN)),
                nobody.kv().compact(new CompactionRequest(1, false)),
                nobody.leases().grant(new LeaseGrantRequest(600, LEASE)),
                nobody.leases().keepAlive(LEASE),
                nobody.leases().leases(),
                nobody.maintenance().status(),
                nobody.maintenance().snapshot(),
                nobody.maintenance().alarm(new AlarmRequest(AlarmAction.GET, 0, AlarmType.NONE)),
                nobody.cluster().memberList(false),
                nobody.auth().userList(),
                nobody.auth().disable());
        responses.forEach(response -> assertFails(EtcdError.USER_EMPTY, response));
        assertThat(nobody.auth().status().join().enabled()).isTrue();
    }

    @Test
    void checksStreamsThatWereOpenedBeforeAuthenticationWasEnabled() {
        member.auth().disable().join();
        Services before = member.services().as(Caller.client("", "", ""));
        try (WatchStream stream = before.watches().open(() -> {})) {
            member.auth().enable().join();
            stream.create(WatchCreateRequest.of(ALL));
            assertThat(stream.poll())
                    .isNotNull()
                    .extracting(WatchResponse::canceled)
                    .isEqualTo(true);
        }
        assertFails(EtcdError.USER_EMPTY, before.kv().range(RangeRequest.of(SECRET)));
    }

    @Test
    void stopsAStreamOfChunksWhenAuthenticationIsEnabled() {
        member.auth().disable().join();
        for (int i = 0; i < 30; i++) {
            member.kv().put(PutRequest.of(Bytes.utf8("many" + i), OWN)).join();
        }
        RangeStream chunks = nobody.kv().rangeStream(RangeRequest.of(ALL)).join();
        assertThat(chunks.next()).isNotNull();
        member.auth().enable().join();
        assertThatThrownBy(chunks::next).hasMessage(EtcdError.AUTH_OLD_REVISION.text());
    }

    @Test
    void aDelegateRequiresAUserEvenIfTheEffectNamesNoKey() {
        Delegate delegate = ((Delegate.Source) member.services()).delegateOf(Caller.client("", "", ""));
        assertFails(EtcdError.USER_EMPTY, delegate.txn(txn(PutRequest.of(SECRET, OWN)), txn()));
    }

    @Test
    void stopsAStreamOfChunksWhenPermissionsChange() {
        Services root = member.as("root");
        for (int i = 0; i < 30; i++) {
            member.kv().put(PutRequest.of(Bytes.utf8("many" + i), OWN)).join();
        }
        RangeStream chunks = root.kv().rangeStream(RangeRequest.of(ALL)).join();
        assertThat(chunks.next()).isNotNull();
        member.auth().roleAdd("other").join();
        assertThatThrownBy(chunks::next).hasMessage(EtcdError.AUTH_OLD_REVISION.text());
    }
}
