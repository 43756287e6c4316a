/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.access;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.security.SnapshotToken;
import dev.quorate.api.text.AddressText;
import dev.quorate.auth.AuthState;
import dev.quorate.auth.Identity;
import dev.quorate.member.apply.KeyMemory;
import dev.quorate.member.replication.WriteOrder;
import dev.quorate.member.runtime.Audit;
import dev.quorate.schema.Command;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Executes the requests of one caller with its permissions. The user is looked up for each request again, because a
 * token can become invalid meanwhile.
 *
 * <p>Reads and administrative requests are checked here. Commands carry the user in their header, and all members check
 * them when they are applied. While authentication is disabled, nothing is looked up. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Access implements KeyMemory.Permissions {
    private final AccessControl control;
    private final Caller caller;
    private final boolean unrestricted;
    private final WriteOrder.@Nullable Turn turn;

    Access(AccessControl control, Caller caller, WriteOrder.@Nullable Turn turn) {
        this.turn = turn;
        this.control = control;
        this.caller = caller;
        unrestricted = caller.trusted() && caller.user().isEmpty();
    }

    public void auditDeniedWatch(KeyRange range, Throwable failure) {
        Audit audit = control.audit();
        if (audit != null) {
            audit.addDeniedWatch(caller, control::userOf, range, failure);
        }
    }

    public Caller caller() {
        return caller;
    }

    public void countRejection(String error, Bytes key) {
        control.clients().rejected(caller, error, key);
    }

    /** Returns the user of the caller, or its host if it has none. */
    public String tenant() {
        String user = control.userOf(caller);
        return user.isEmpty() ? "host " + AddressText.hostOf(caller.address()) : "user " + user;
    }

    public void countGrant() {
        control.clients().granted(caller);
    }

    /** Counts a login that has succeeded, or has failed because of its credentials. */
    public void countLogin(Bytes user, @Nullable Throwable failure) {
        if (failure == null
                || (EtcdException.causeOf(failure) instanceof EtcdException known
                        && (known.is(EtcdError.AUTH_FAILED) || known.is(EtcdError.NO_PASSWORD_USER)))) {
            control.clients().login(caller.address(), user, failure == null);
        }
    }

    /** Returns whether the caller has to wait for a reload, which may have revived former users and roles. */
    public boolean isSetBack() {
        return !unrestricted && control.replication().roster().isSetBack();
    }

    /** Returns the users and roles that decide about the caller. Throws {@code NO_LEADER} if {@link #isSetBack}. */
    public AuthState state() {
        AuthState auth = control.authenticator().state();
        if (isSetBack()) {
            throw EtcdError.NO_LEADER.exception();
        }
        return auth == control.authenticator().state() ? auth : state(); // a reload may have ended in between
    }

    /** Starts a request, unless this member knows that its data is wrong. That refuses a trusted caller too. */
    public <T> CompletableFuture<T> unlessOutvoted(Supplier<CompletableFuture<T>> request) {
        return isOutvoted() ? CompletableFuture.failedFuture(EtcdException.outvoted()) : request.get();
    }

    public boolean isOutvoted() {
        return control.replication().quarantine().isOutvotedAlone();
    }

    /** Returns whether requests of the caller need no permissions. */
    public boolean isOpen() {
        return unrestricted || control.isDisabled();
    }

    /** Returns whether the caller has all permissions. Does not wait for a login that is not applied yet. */
    public boolean isAdmin() {
        try {
            return isOpen() || state().isAdmin(identity());
        } catch (EtcdException e) {
            return false;
        }
    }

    /** Returns the network address of the caller; empty if it has none. */
    public String address() {
        return caller.address();
    }

    /** Returns the token that identifies the caller; empty if there is none, or if the caller needs no permissions. */
    public String token() {
        return isOpen() || caller.trusted() ? "" : caller.token();
    }

    /**
     * Starts a write that reaches the log after the earlier writes of the same connection, or of the embedding program.
     *
     * @param write proposes at most one command, with its argument
     */
    public <R> CompletableFuture<R> inOrder(Function<Access, CompletableFuture<R>> write) {
        WriteOrder order = control.replication().proposals().order();
        return order.submit(caller.address(), next -> write.apply(new Access(control, caller, next)));
    }

    /** Proposes a command with the identity of the caller. */
    public <R> CompletableFuture<R> propose(Command<R> command) {
        return propose(command, ResponseMemory.UNLIMITED);
    }

    /** Proposes a command with the identity of the caller, and counts its response in a reservation. */
    public <R> CompletableFuture<R> propose(Command<R> command, ResponseMemory response) {
        if (isOutvoted() && !(unrestricted && command instanceof Command.Compaction)) { // the member compacts itself
            return CompletableFuture.failedFuture(EtcdException.outvoted());
        } else if (control.isDisabled()) {
            return control.replication().proposals().propose(command, Identity.NONE, response, turn);
        }
        return identified(identity -> control.replication().proposals().propose(command, identity, response, turn));
    }

    /**
     * Returns the identity of the caller.
     *
     * @throws EtcdException {@code INVALID_AUTH_TOKEN} or {@code NO_LEADER}
     */
    private Identity identity() {
        return unrestricted || state().enabled() ? control.authenticator().identify(caller) : Identity.NONE;
    }

    /**
     * Identifies the caller for a read. Called before the read, in which an unexpected exception stops the member.
     *
     * @return returns the identity when the read may start; throws {@code INVALID_AUTH_TOKEN}
     */
    public Supplier<Identity> reader() {
        return control.authenticator().prepare(caller);
    }

    /** Executes a request with the identity of the caller. */
    private <T> CompletableFuture<T> identified(Function<Identity, CompletableFuture<T>> request) {
        if (SnapshotToken.is(caller.token())) {
            return refuseSnapshotToken();
        }
        if (isSetBack() || control.mayBeTooEarly(caller)) {
            return control.replication().reads().confirm().thenCompose(applied -> request.apply(identity()));
        }
        try {
            return request.apply(identity());
        } catch (EtcdException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Waits for the database first. Otherwise the client would log in again at once, and use up its attempts. */
    private <T> CompletableFuture<T> refuseSnapshotToken() {
        return control.replication().reads().confirm().handle((applied, failure) -> {
            throw (isSetBack() ? EtcdError.NO_LEADER : EtcdError.INVALID_AUTH_TOKEN).exception();
        });
    }

    /**
     * Executes a request after a check.
     *
     * @param rule throws {@link EtcdException} if the caller lacks a permission; not called if it needs none
     */
    public <T> CompletableFuture<T> checked(
            BiConsumer<AuthState, Identity> rule, Supplier<CompletableFuture<T>> request) {
        if (isOpen()) {
            return request.get();
        }
        return identified(identity -> {
            AuthState auth = state();
            if (auth.enabled()) {
                rule.accept(auth, identity);
            }
            return request.get();
        });
    }

    /** Runs a step before the proposal of a request, if the caller has the permissions for that request. */
    @Override
    public <T> CompletableFuture<T> permitted(RequestOp request, Supplier<CompletableFuture<T>> step) {
        return checked((auth, identity) -> control.rules().require(auth, identity, request), step);
    }

    /** Executes a request that requires the role {@code root}. */
    public <T> CompletableFuture<T> asAdmin(Supplier<CompletableFuture<T>> request) {
        return checked(AuthState::requireAdmin, request);
    }

    /**
     * Opens a snapshot, which requires the role {@code root} or one of the {@link SnapshotLogins}. A client without a
     * deadline retries a timeout forever, so a reload that the database holds up fails it with {@code NO_LEADER}.
     */
    public <T> CompletableFuture<T> forSnapshot(Supplier<CompletableFuture<T>> request) {
        if (isSetBack()) {
            return control.replication()
                    .reads()
                    .confirm()
                    .exceptionallyCompose(late -> CompletableFuture.failedFuture(
                            control.replication().roster().lacksDatabase() ? EtcdError.NO_LEADER.exception() : late))
                    .thenCompose(current -> asAdmin(request));
        }
        return snapshotLogins().userOf(caller.token()) != null ? request.get() : asAdmin(request);
    }

    SnapshotLogins snapshotLogins() {
        return control.snapshotLogins();
    }

    /** Executes a request that any user may execute. */
    @Override
    public <T> CompletableFuture<T> asUser(Supplier<CompletableFuture<T>> request) {
        return checked((auth, identity) -> requireUser(identity), request);
    }

    public static void requireUser(Identity identity) {
        if (identity.revision() == 0) {
            throw EtcdError.USER_EMPTY.exception();
        }
    }

    /**
     * Waits, if necessary, until this member has applied the login of the caller, and has caught up after a reload.
     * Linearizable reads need not wait for that.
     */
    public <T> CompletableFuture<T> afterLogin(Supplier<CompletableFuture<T>> read) {
        if (SnapshotToken.is(caller.token()) && !isOpen()) {
            return refuseSnapshotToken();
        }
        return isOpen() || !(isSetBack() || control.mayBeTooEarly(caller))
                ? read.get()
                : control.replication().reads().confirm().thenCompose(applied -> read.get());
    }

    /**
     * Checks the permissions for a read. Called when the read may start.
     *
     * @return the argument for {@link #recheck}
     * @throws EtcdException if the caller lacks a permission
     */
    public AuthState check(Supplier<Identity> reader, RequestOp request) {
        AuthState auth = state();
        if (auth.enabled() && !unrestricted) {
            control.rules().require(auth, reader.get(), request);
        }
        return auth;
    }

    /**
     * Checks that permissions have not changed during a read. Otherwise the result could contain keys that were written
     * after the caller had lost a permission.
     *
     * @throws EtcdException {@code AUTH_OLD_REVISION}
     */
    public void recheck(AuthState before) {
        AuthState now = state();
        if (now != before && !unrestricted && isRestrictedSince(before, now)) {
            throw EtcdError.AUTH_OLD_REVISION.exception();
        }
    }

    private static boolean isRestrictedSince(AuthState before, AuthState now) {
        return before.enabled() ? now.revision() != before.revision() : now.enabled();
    }
}
