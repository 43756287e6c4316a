/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.access;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.security.SnapshotToken;
import dev.quorate.auth.AuthState;
import dev.quorate.auth.AuthStore;
import dev.quorate.auth.Identity;
import dev.quorate.member.replication.Roster;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The logins with which root saves the last copy. Only this instance knows them. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class SnapshotLogins {
    private static final long TTL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int COUNT_MAX = 1000;

    /** @param checked has the password that was checked; each change of users, and each reload, replaces it */
    private record Login(String user, AuthState checked, long nanos) {}

    private final AuthStore auth;
    private final Roster roster;
    private final Clock clock;
    private final Map<String, Login> logins = new LinkedHashMap<>();

    SnapshotLogins(AuthStore auth, Roster roster, Clock clock) {
        this.auth = auth;
        this.roster = roster;
        this.clock = clock;
    }

    /**
     * Returns whether a login is of this kind. Go's client logs in for each new stream, and sends its former token. It
     * must keep an ordinary one, which its other calls still use.
     */
    boolean isDue(Caller caller, String user) {
        return (caller.token().isEmpty() || SnapshotToken.is(caller.token())) && permits(auth.state(), user);
    }

    private boolean permits(AuthState checked, String user) {
        return roster.holdsLastCopy()
                && checked == auth.state()
                && checked.enabled()
                && checked.isAdmin(new Identity(user, checked.revision()));
    }

    /** Returns the token. */
    synchronized String add(String secret, String user, AuthState checked) {
        String token = SnapshotToken.PREFIX + secret;
        logins.put(token, new Login(user, checked, clock.monotonicNanos()));
        if (logins.size() > COUNT_MAX) {
            logins.remove(logins.keySet().iterator().next());
        }
        return token;
    }

    /** Returns the user of a valid token, or null. */
    synchronized @Nullable String userOf(String token) {
        Login login = logins.get(token);
        return login != null && clock.monotonicNanos() - login.nanos < TTL_NANOS && permits(login.checked, login.user)
                ? login.user
                : null;
    }
}
