/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.security.TokenSigner;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.auth.AuthStore;
import dev.quorate.auth.Identity;
import dev.quorate.auth.SimpleTokens;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.schema.Buckets;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Signed tokens on a log that can lose entries. A token is the auth revision of its login, and the store has 8. */
class AuthenticatorTest {
    private static final TokenSigner SIGNER = new TokenSigner() {
        @Override
        public String sign(Content content, long nowMillis) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Content verify(String token, long nowMillis) {
            return new Content("ann", Long.parseLong(token));
        }
    };

    private final AuthStore auth = new AuthStore(new MapStorageEngine(Buckets.ALL), new SimpleTokens(1, 1, false));
    private final Authenticator authenticator = new Authenticator(auth, SIGNER, false, new SystemClock());

    @BeforeEach
    void raiseRevision() {
        auth.raiseRevision(8, new WriteBatch());
    }

    private void assertAccepted(long revision) {
        Caller caller = Caller.client(Long.toString(revision), "", "");
        assertThat(authenticator.identify(caller)).isEqualTo(new Identity("ann", revision));
        assertThat(authenticator.prepare(caller).get()).isEqualTo(new Identity("ann", revision));
    }

    private void assertRefused(long revision) {
        Caller caller = Caller.client(Long.toString(revision), "", "");
        assertThatThrownBy(() -> authenticator.identify(caller)).hasMessage(EtcdError.INVALID_AUTH_TOKEN.text());
        assertThatThrownBy(authenticator.prepare(caller)::get).hasMessage(EtcdError.INVALID_AUTH_TOKEN.text());
    }

    @Test
    void refusesATokenWhoseLoginTheLogHasLost() {
        assertAccepted(9); // on other logs, this member only lags
        auth.skipTo(100);
        assertAccepted(8);
        assertRefused(9);
    }

    @Test
    void refusesARevokedToken() {
        auth.revokeBelow(8);
        assertAccepted(8);
        assertRefused(7);
    }
}
