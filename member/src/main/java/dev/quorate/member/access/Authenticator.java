/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.access;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.security.TokenSigner;
import dev.quorate.auth.AuthState;
import dev.quorate.auth.AuthStore;
import dev.quorate.auth.Identity;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Finds the user of a caller by its token or certificate. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code AuthInfoFromCtx} in {@code server/etcdserver/v3_server.go}, and
 * {@code server/auth/store.go}.
 */
@API(status = API.Status.INTERNAL)
public final class Authenticator {
    private final AuthStore auth;
    private final @Nullable TokenSigner signer;
    private final boolean acceptsCertificates;
    private final Clock clock;

    /**
     * Creates the authenticator of a member.
     *
     * @param auth users and simple tokens
     * @param signer verifies tokens; null if the member uses simple tokens
     * @param acceptsCertificates whether the common name of a client certificate is a user
     * @param clock decides which tokens have expired
     */
    Authenticator(AuthStore auth, @Nullable TokenSigner signer, boolean acceptsCertificates, Clock clock) {
        this.auth = auth;
        this.signer = signer;
        this.acceptsCertificates = acceptsCertificates;
        this.clock = clock;
    }

    public AuthState state() {
        return auth.state();
    }

    /**
     * Returns the identity of a caller.
     *
     * @throws dev.quorate.api.error.EtcdException {@code INVALID_AUTH_TOKEN}
     */
    public Identity identify(Caller caller) {
        long revision = auth.state().revision();
        if (caller.trusted()) {
            return caller.user().isEmpty() ? Identity.ROOT : new Identity(caller.user(), revision);
        }
        if (!caller.token().isEmpty()) {
            return userOf(caller.token(), revision);
        }
        return acceptsCertificates && !caller.certificateName().isEmpty()
                ? new Identity(caller.certificateName(), revision)
                : Identity.NONE;
    }

    /**
     * Verifies a signed token at once, and defers the part of {@link #identify} that depends on the applied entries.
     * The result runs no code of the signer, so a read may call it.
     */
    Supplier<Identity> prepare(Caller caller) {
        if (signer == null || caller.trusted() || caller.token().isEmpty()) {
            return () -> identify(caller);
        }
        Identity signed = verify(signer, caller.token());
        return () -> validSigned(signed);
    }

    private Identity userOf(String token, long revision) {
        if (signer != null) {
            return validSigned(verify(signer, token));
        }
        String user = auth.tokens().use(token, clock.monotonicNanos());
        return valid(user == null ? null : new Identity(user, revision));
    }

    private @Nullable Identity verify(TokenSigner verifier, String token) {
        if (token.length() > Caller.TOKEN_CHARS_MAX) {
            return null;
        }
        try {
            TokenSigner.Content content = verifier.verify(token, clock.wallMillis());
            return content == null ? null : new Identity(content.user(), content.revision());
        } catch (RuntimeException e) {
            return null; // the signer may be that of another provider, and no token may end the member
        }
    }

    /** The caller has waited for the log, so a JWT that is still ahead is from a login that the log has lost. */
    private Identity validSigned(@Nullable Identity signed) {
        boolean lost = auth.skipsRevisions() && isAhead(signed);
        return valid(signed == null || lost || auth.isRevoked(signed.revision()) ? null : signed);
    }

    private boolean isAhead(@Nullable Identity signed) {
        return signed != null && Long.compareUnsigned(signed.revision(), state().revision()) > 0;
    }

    private static Identity valid(@Nullable Identity identity) {
        if (identity == null) {
            throw EtcdError.INVALID_AUTH_TOKEN.exception();
        }
        return identity;
    }

    /** Returns whether the login that created a token may not be applied on this member yet. */
    boolean mayBeTooEarly(Caller caller, long appliedIndex) {
        String token = caller.token();
        if (signer != null) {
            return auth.skipsRevisions() && isAhead(verify(signer, token));
        }
        int point = token.lastIndexOf('.');
        if (point < 0) {
            return false;
        }
        try {
            return Long.compareUnsigned(Long.parseUnsignedLong(token, point + 1, token.length(), 10), appliedIndex)
                    >= 0;
        } catch (NumberFormatException e) {
            return false;
        }
    }
}
