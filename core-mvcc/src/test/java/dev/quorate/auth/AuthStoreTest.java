/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.RoleRecord;
import dev.quorate.schema.UserRecord;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Cases from etcd's own tests of its auth store ({@code server/auth/store_test.go}) that concern replicated commands.
 */
class AuthStoreTest {
    private static final long SECOND = 1_000_000_000;
    private static final Bytes ROOT = Bytes.utf8("root");
    private static final Bytes ANN = Bytes.utf8("ann");
    private static final Bytes READER = Bytes.utf8("reader");
    private static final KeyRange A_TO_C = range("a", "c");

    private final MapStorageEngine engine = new MapStorageEngine(Buckets.ALL);
    private final AuthStore store = new AuthStore(engine, new SimpleTokens(SECOND, 3, false));

    @BeforeEach
    void endReplay() {
        store.tokens().acceptLoginsAfter(0);
    }

    private static KeyRange range(String key, String end) {
        return new KeyRange(Bytes.utf8(key), Bytes.utf8(end));
    }

    private static AuthCommand add(Bytes user) {
        return new AuthCommand.UserAdd(user, Bytes.EMPTY, Bytes.EMPTY, Bytes.utf8("cHc="));
    }

    private static AuthCommand grant(PermissionType type, KeyRange range) {
        return new AuthCommand.RoleGrantPermission(READER, new Permission(type, range));
    }

    private static EtcdError error(EtcdException failure) {
        return Arrays.stream(EtcdError.values()).filter(failure::is).findFirst().orElseThrow();
    }

    /** Applies a command and returns its error, or null. A rejected command must not change any rows. */
    private @Nullable EtcdError apply(AuthCommand command) {
        WriteBatch batch = new WriteBatch();
        EtcdError failure = null;
        try {
            command.applyTo(store, batch);
        } catch (EtcdException e) {
            failure = error(e);
            assertThat(batch.size()).as("rows of a rejected command").isZero();
        }
        engine.write(batch, engine.durableMark());
        return failure;
    }

    private Bytes row(Bucket bucket, Bytes key) {
        return Objects.requireNonNull(engine.get(bucket, key));
    }

    private long revision() {
        return Buckets.longValue(row(Buckets.AUTH, Buckets.AUTH_REVISION));
    }

    @BeforeEach
    void begin() {
        WriteBatch batch = new WriteBatch();
        store.begin(batch);
        engine.write(batch, 0);
        assertThat(revision()).isEqualTo(1);
    }

    @Test
    void storesUsersAndRolesLikeEtcd() {
        assertThat(apply(add(ANN))).isNull();
        assertThat(apply(new AuthCommand.RoleAdd(READER))).isNull();
        assertThat(apply(grant(PermissionType.READ, range("x", "")))).isNull();
        assertThat(apply(grant(PermissionType.READWRITE, A_TO_C))).isNull();
        assertThat(apply(new AuthCommand.UserGrantRole(ANN, READER))).isNull();
        assertThat(apply(new AuthCommand.UserGrantRole(ANN, ROOT))).isNull();
        assertThat(revision()).isEqualTo(7);
        assertThat(engine.get(Buckets.AUTH_USERS, ANN))
                .isEqualTo(new UserRecord(ANN, Bytes.utf8("pw"), List.of(READER, ROOT), Bytes.EMPTY).encode());
        assertThat(RoleRecord.decode(row(Buckets.AUTH_ROLES, READER)).permissions())
                .containsExactly(
                        new Permission(PermissionType.READWRITE, A_TO_C),
                        new Permission(PermissionType.READ, range("x", "")));

        assertThat(apply(new AuthCommand.RoleRevokePermission(READER, Bytes.utf8("a"), Bytes.utf8("c"))))
                .isNull();
        assertThat(apply(new AuthCommand.RoleDelete(READER))).isNull();
        assertThat(UserRecord.decode(row(Buckets.AUTH_USERS, ANN)).roles()).containsExactly(ROOT);
        assertThat(apply(new AuthCommand.UserDelete(ANN))).isNull();
        assertThat(engine.get(Buckets.AUTH_USERS, ANN)).isNull();
        assertThat(revision()).isEqualTo(10);
    }

    @Test
    void rejectsCommandsThatEtcdRejects() {
        assertThat(apply(new AuthCommand.Enable())).isEqualTo(EtcdError.ROOT_USER_NOT_EXIST);
        apply(add(ROOT));
        assertThat(apply(add(ROOT))).isEqualTo(EtcdError.USER_ALREADY_EXIST);
        assertThat(apply(add(Bytes.EMPTY))).isEqualTo(EtcdError.USER_EMPTY);
        assertThat(apply(new AuthCommand.Enable())).isEqualTo(EtcdError.ROOT_ROLE_NOT_EXIST);
        assertThat(apply(new AuthCommand.UserGrantRole(ROOT, READER))).isEqualTo(EtcdError.ROLE_NOT_FOUND);
        assertThat(apply(new AuthCommand.UserRevokeRole(ROOT, READER))).isEqualTo(EtcdError.ROLE_NOT_GRANTED);
        assertThat(apply(grant(PermissionType.READ, A_TO_C))).isEqualTo(EtcdError.ROLE_NOT_FOUND);
        apply(new AuthCommand.RoleAdd(READER));
        assertThat(apply(grant(PermissionType.READ, range("c", "a")))).isEqualTo(EtcdError.INVALID_AUTH_MGMT);
        assertThat(apply(new AuthCommand.RoleGrantPermission(READER, null))).isEqualTo(EtcdError.PERMISSION_NOT_GIVEN);
        assertThat(apply(new AuthCommand.RoleRevokePermission(READER, ANN, Bytes.EMPTY)))
                .isEqualTo(EtcdError.PERMISSION_NOT_GRANTED);
        apply(new AuthCommand.UserGrantRole(ROOT, ROOT));
        long before = revision();
        assertThat(apply(new AuthCommand.Enable())).isNull();
        assertThat(revision()).as("enabling does not change the auth revision").isEqualTo(before);
        assertThat(apply(new AuthCommand.UserDelete(ROOT))).isEqualTo(EtcdError.INVALID_AUTH_MGMT);
        assertThat(apply(new AuthCommand.UserRevokeRole(ROOT, ROOT))).isEqualTo(EtcdError.INVALID_AUTH_MGMT);
        assertThat(apply(new AuthCommand.RoleDelete(ROOT))).isEqualTo(EtcdError.INVALID_AUTH_MGMT);
        assertThat(apply(new AuthCommand.Disable())).isNull();
        assertThat(revision()).isEqualTo(before + 1);
        assertThat(apply(new AuthCommand.UserDelete(ROOT))).isNull();
    }

    private @Nullable EtcdError access(String user, long revision, KeyRange range, boolean write) {
        try {
            store.state().requirePermission(new Identity(user, revision), range, write);
            return null;
        } catch (EtcdException e) {
            return error(e);
        }
    }

    @Test
    void combinesPermissionsOfAllRolesOfAUser() {
        assertThat(access("", 0, A_TO_C, true)).as("authentication is disabled").isNull();
        apply(add(ROOT));
        apply(new AuthCommand.UserGrantRole(ROOT, ROOT));
        apply(add(ANN));
        apply(new AuthCommand.RoleAdd(READER));
        apply(grant(PermissionType.READ, A_TO_C));
        apply(grant(PermissionType.READ, range("b", "f")));
        apply(grant(PermissionType.READWRITE, range("x", "\0")));
        apply(new AuthCommand.UserGrantRole(ANN, READER));
        apply(new AuthCommand.Enable());
        long now = revision();
        assertThat(access("", 0, A_TO_C, false)).isEqualTo(EtcdError.USER_EMPTY);
        assertThat(access("root", now - 1, A_TO_C, false)).isEqualTo(EtcdError.AUTH_OLD_REVISION);
        assertThat(access("root", now, range("\0", "\0"), true)).isNull();
        assertThat(access("ann", now, range("a", "f"), false)).isNull();
        assertThat(access("ann", now, range("a", "g"), false)).isEqualTo(EtcdError.PERMISSION_DENIED);
        assertThat(access("ann", now, range("a", "f"), true)).isEqualTo(EtcdError.PERMISSION_DENIED);
        assertThat(access("ann", now, range("f", ""), false)).isEqualTo(EtcdError.PERMISSION_DENIED);
        assertThat(access("ann", now, range("e", ""), false)).isNull();
        assertThat(access("ann", now, range("y", "\0"), true)).isNull();
        assertThat(access("ann", now, range("e", "\0"), false)).isEqualTo(EtcdError.PERMISSION_DENIED);
        assertThat(access("bob", now, range("e", ""), false)).isEqualTo(EtcdError.PERMISSION_DENIED);
    }

    /** Enables authentication, and lets ann read and write from "a" to "f", by two permissions. */
    private void permitAnn() {
        enable();
        apply(new AuthCommand.RoleAdd(READER));
        apply(grant(PermissionType.READWRITE, A_TO_C));
        apply(grant(PermissionType.READWRITE, range("c", "f")));
        apply(new AuthCommand.UserGrantRole(ANN, READER));
        assertThat(access("ann", revision(), range("a", "f"), true)).isNull();
    }

    @Test
    void aRevokedPermissionStaysRevokedAfterAReload() {
        permitAnn();
        apply(new AuthCommand.RoleRevokePermission(READER, A_TO_C.key(), A_TO_C.end()));
        store.reload(engine);
        assertThat(access("ann", revision(), A_TO_C, false)).isEqualTo(EtcdError.PERMISSION_DENIED);
        assertThat(access("ann", revision(), range("c", "f"), true)).isNull();
    }

    @Test
    void aRevokedRoleStaysRevokedAfterAReload() {
        permitAnn();
        long before = revision();
        apply(new AuthCommand.UserRevokeRole(ANN, READER));
        store.reload(engine);
        assertThat(access("ann", before, A_TO_C, false)).isEqualTo(EtcdError.AUTH_OLD_REVISION);
        assertThat(access("ann", revision(), A_TO_C, false)).isEqualTo(EtcdError.PERMISSION_DENIED);
    }

    @Test
    void grantingARangeAgainReplacesItsPermission() {
        permitAnn();
        for (KeyRange range : List.of(A_TO_C, range("c", "f"))) {
            apply(grant(PermissionType.READ, range));
            assertThat(access("ann", revision(), range, true)).isEqualTo(EtcdError.PERMISSION_DENIED);
            assertThat(access("ann", revision(), range, false)).isNull();
        }
    }

    @Test
    void addingARoleAgainKeepsItsPermissions() {
        permitAnn();
        assertThat(apply(new AuthCommand.RoleAdd(READER))).isEqualTo(EtcdError.ROLE_ALREADY_EXIST);
        assertThat(access("ann", revision(), A_TO_C, true)).isNull();
    }

    @Test
    void aDeletedRoleStaysDeletedAfterAReload() {
        permitAnn();
        apply(new AuthCommand.RoleDelete(READER));
        store.reload(engine);
        assertThat(store.state().roles()).isEmpty();
    }

    @Test
    void aNewPasswordIsStoredAndOutdatesEarlierLogins() {
        permitAnn();
        long before = revision();
        apply(new AuthCommand.UserChangePassword(ANN, Bytes.EMPTY, Bytes.utf8("bmV3")));
        assertThat(UserRecord.decode(row(Buckets.AUTH_USERS, ANN)).password()).isEqualTo(Bytes.utf8("new"));
        assertThat(access("ann", before, A_TO_C, false)).isEqualTo(EtcdError.AUTH_OLD_REVISION);
    }

    @Test
    void raisesItsRevisionAndRevokesTheTokensBelowIt() {
        WriteBatch batch = new WriteBatch();
        store.raiseRevision(100, batch);
        engine.write(batch, engine.durableMark());
        assertThat(revision()).isEqualTo(100);
        store.revokeBelow(100);
        assertThat(store.isRevoked(99)).isTrue();
        assertThat(store.isRevoked(100)).isFalse();
    }

    private String logIn(Bytes user, long index, long nowNanos) {
        return store.authenticate(new Command.Authenticate(user, Bytes.EMPTY, Bytes.utf8("abc")), index, nowNanos);
    }

    private void enable() {
        apply(add(ROOT));
        apply(add(ANN));
        apply(new AuthCommand.UserGrantRole(ROOT, ROOT));
        apply(new AuthCommand.Enable());
    }

    @Test
    void createsTheTokensOfEtcd() {
        assertThatThrownBy(() -> logIn(ANN, 7, 0)).hasMessage(EtcdError.AUTH_NOT_ENABLED.text());
        enable();
        apply(new AuthCommand.UserAdd(READER, Bytes.EMPTY, Bytes.wrap(new byte[] {8, 1}), Bytes.EMPTY));
        assertThatThrownBy(() -> logIn(READER, 7, 0)).hasMessage(EtcdError.AUTH_FAILED.text());
        assertThatThrownBy(() -> logIn(Bytes.utf8("bob"), 7, 0)).hasMessage(EtcdError.AUTH_FAILED.text());
        assertThat(logIn(ANN, 7, 0)).isEqualTo("abc.6");
        assertThat(store.tokens().use("abc.6", 0)).isEqualTo("ann");
        assertThat(store.tokens().use("abc.7", 0)).isNull();
    }

    @Test
    void theLoggedHashOfATokenIsNoToken() {
        SimpleTokens tokens = new SimpleTokens(SECOND, 3, true);
        tokens.acceptLoginsAfter(0);
        String logged = tokens.logged("secret") + ".6";
        tokens.add(logged, ANN, 7, 0);
        assertThat(tokens.use("secret.6", 0)).isEqualTo("ann");
        assertThat(tokens.use("other.6", 0)).isNull();
        assertThat(tokens.use(logged, 0)).isNull();
    }

    @Test
    void extendsTheValidityOfUsedTokens() {
        enable();
        String used = logIn(ANN, 1, 0);
        String unused = logIn(ANN, 2, 0);
        assertThat(store.tokens().use(used, SECOND - 1)).isEqualTo("ann");
        assertThat(store.tokens().use(unused, SECOND)).isNull();
        assertThat(store.tokens().use(used, 2 * SECOND - 2)).isEqualTo("ann");
        assertThat(store.tokens().use(used, 3 * SECOND - 2)).isNull();
    }

    @Test
    void discardsTheLeastRecentlyUsedToken() {
        enable();
        String first = logIn(ANN, 1, 0);
        String second = logIn(ANN, 2, 0);
        logIn(ANN, 3, 0);
        store.tokens().use(first, 0);
        logIn(ANN, 4, 0);
        assertThat(store.tokens().use(first, 0)).isEqualTo("ann");
        assertThat(store.tokens().use(second, 0)).isNull();
    }

    @Test
    void acceptsOnlyLoginsThatFollowTheFirstReadIndexAfterAReload() {
        enable();
        store.reload(engine);
        assertThat(store.tokens().use(logIn(ANN, 1, 0), 0)).isNull();
        store.tokens().acceptLoginsAfter(2);
        store.tokens().acceptLoginsAfter(9);
        assertThat(store.tokens().use(logIn(ANN, 2, 0), 0)).isNull();
        assertThat(store.tokens().use(logIn(ANN, 3, 0), 0)).isEqualTo("ann");
    }

    @Test
    void keepsUsedTokensButIgnoresLoginsAfterOneTtlWithoutContact() {
        enable();
        store.tokens().caughtUp(0, 0);
        String timely = logIn(ANN, 1, SECOND);
        assertThat(store.tokens().use(logIn(ANN, 2, SECOND + 1), SECOND + 1)).isNull();
        assertThat(store.tokens().use(timely, SECOND + 1)).isEqualTo("ann");
        store.tokens().caughtUp(2, 2 * SECOND);
        assertThat(store.tokens().use(logIn(ANN, 3, 2 * SECOND), 2 * SECOND)).isEqualTo("ann");
    }

    @Test
    void invalidatesTokensLikeEtcd() {
        enable();
        String token = logIn(ANN, 1, 0);
        String other = logIn(ROOT, 2, 0);
        apply(new AuthCommand.UserChangePassword(ANN, Bytes.EMPTY, Bytes.utf8("cHc=")));
        assertThat(store.tokens().use(token, 0)).isNull();
        assertThat(store.tokens().use(other, 0)).isEqualTo("root");
        token = logIn(ANN, 3, 0);
        apply(new AuthCommand.UserDelete(ANN));
        assertThat(store.tokens().use(token, 0)).isNull();
        apply(new AuthCommand.Disable());
        assertThat(store.tokens().use(other, 0)).isNull();
        apply(new AuthCommand.Enable());
        other = logIn(ROOT, 4, 0);
        store.reload(engine);
        assertThat(store.tokens().use(other, 0)).isNull();
    }
}
