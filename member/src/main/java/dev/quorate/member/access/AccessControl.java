/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.access;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.security.SnapshotToken;
import dev.quorate.auth.AuthState;
import dev.quorate.auth.RequestRules;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.Audit;
import dev.quorate.member.runtime.Credentials;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.MemberSettings;
import java.util.Objects;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Parts that the checks of all callers share.
 *
 * @param authenticator finds the users of callers
 * @param rules permissions that requests need
 * @param replication proposes commands, and waits for logins that this member has not applied yet
 * @param audit the audit log; null if there is none
 * @param clients counts rejected and expensive requests
 * @param snapshotLogins the logins that permit only a snapshot
 */
@API(status = API.Status.INTERNAL)
public record AccessControl(
        Authenticator authenticator,
        RequestRules rules,
        Replication replication,
        @Nullable Audit audit,
        ClientCounts clients,
        SnapshotLogins snapshotLogins) {
    public static AccessControl of(
            MemberState state, Replication replication, MemberSettings settings, Environment environment) {
        Credentials credentials = environment.credentials();
        Authenticator authenticator = new Authenticator(
                state.auth(),
                credentials == null ? null : credentials.signer(),
                settings.certificatesAreUsers(),
                environment.clock());
        return new AccessControl(
                authenticator,
                new RequestRules(state.lessor()),
                replication,
                environment.audit(),
                new ClientCounts(environment.clock(), caller -> userOf(authenticator, caller)),
                new SnapshotLogins(state.auth(), replication.roster(), environment.clock()));
    }

    public Access of(Caller caller) {
        return new Access(this, caller, null);
    }

    /** Returns whether authentication is disabled, and not merely because a reload has set the store back. */
    public boolean isDisabled() {
        AuthState auth = authenticator.state(); // read twice, since a reload may end in between
        return !auth.enabled() && !replication.roster().isSetBack() && auth == authenticator.state();
    }

    /** Returns whether the login that created the token of a caller may not be applied on this member yet. */
    boolean mayBeTooEarly(Caller caller) {
        return !caller.token().isEmpty()
                && authenticator.mayBeTooEarly(
                        caller, replication.consensus().status().appliedIndex());
    }

    /** Returns the user of a caller for the audit log; empty if there is none or its token is not valid. */
    public String userOf(Caller caller) {
        return SnapshotToken.is(caller.token())
                ? Objects.requireNonNullElse(snapshotLogins.userOf(caller.token()), "")
                : userOf(authenticator, caller);
    }

    private static String userOf(Authenticator authenticator, Caller caller) {
        if (!authenticator.state().enabled() || caller.equals(Caller.TRUSTED)) {
            return "";
        }
        try {
            return authenticator.identify(caller).user();
        } catch (EtcdException e) {
            return "";
        }
    }
}
