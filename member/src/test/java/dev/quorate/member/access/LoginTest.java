/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.access;

import static dev.quorate.member.app.TestMember.fails;
import static dev.quorate.member.app.TestMember.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.AuthStatusResponse;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.AuthUserChangePasswordRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.security.TokenSigner;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.auth.AuthStore;
import dev.quorate.auth.Identity;
import dev.quorate.auth.SimpleTokens;
import dev.quorate.member.app.TestMember;
import dev.quorate.schema.Buckets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Logins of users, and the tokens and certificates that identify them. */
class LoginTest {
    private static final Bytes KEY = Bytes.utf8("key");

    private final TestMember test = new TestMember(TestMember.voter(1));
    private final Services all = test.services();

    @BeforeEach
    void createUsers() {
        test.log.lead(1);
        get(all.auth().userAdd(AuthUserAddRequest.of("root", "123")));
        get(all.auth().userAdd(AuthUserAddRequest.of("ann", "secret")));
        get(all.auth().userAdd(AuthUserAddRequest.withoutPassword("machine")));
        get(all.auth().userGrantRole("root", "root"));
    }

    @AfterEach
    void close() {
        test.close();
    }

    private Services with(String token) {
        return all.as(Caller.client(token, "", "10.0.0.1:4000"));
    }

    private String logIn(String user, String password) {
        return get(with("").auth().authenticate(user, password)).token();
    }

    private static CompletableFuture<?> read(Services services) {
        return services.kv().range(RangeRequest.of(KEY));
    }

    @Test
    void acceptsTheRightPasswordOnly() {
        fails(with("").auth().authenticate("root", "123"), EtcdError.AUTH_NOT_ENABLED);
        get(all.auth().enable());
        String token = logIn("root", "123");
        assertThat(token).matches("[a-zA-Z]{16}\\.[0-9]+");
        get(read(with(token)));
        fails(read(with("")), EtcdError.USER_EMPTY);
        fails(read(with(token + "0")), EtcdError.INVALID_AUTH_TOKEN);
        fails(read(with("x.18446744073709551615")), EtcdError.INVALID_AUTH_TOKEN);
        fails(with("").auth().authenticate("root", "1234"), EtcdError.AUTH_FAILED);
        fails(with("").auth().authenticate("nobody", "123"), EtcdError.AUTH_FAILED);
        fails(with("").auth().authenticate("machine", ""), EtcdError.NO_PASSWORD_USER);
    }

    @Test
    void tellsTheLocalStatusAtOnceAndToAnyCaller() {
        assertThat(get(with("").auth().localStatus()).enabled()).isFalse();
        get(all.auth().enable());
        AuthStatusResponse confirmed = get(all.auth().status());
        assertThat(confirmed.enabled()).isTrue();
        fails(with("invalid").auth().status(), EtcdError.INVALID_AUTH_TOKEN);
        assertThat(with("invalid").auth().localStatus()).isCompletedWithValue(confirmed);
    }

    @Test
    void passesTheHealthCheckOnlyWhileAuthenticationIsEnabled() {
        assertThat(get(all.health().check("authentication")).failure()).isEqualTo("authentication is not enabled");
        get(all.auth().enable());
        assertThat(get(all.health().check("authentication")).failure()).isEmpty();
        get(all.auth().disable());
        assertThat(get(all.health().check("authentication")).failure()).isNotEmpty();
    }

    @Test
    void refusesTheTokenOfADeletedUser() {
        get(all.auth().enable());
        String token = logIn("ann", "secret");
        fails(read(with(token)), EtcdError.PERMISSION_DENIED);
        get(all.auth().userDelete("ann"));
        fails(read(with(token)), EtcdError.INVALID_AUTH_TOKEN);
        fails(with(token).maintenance().status(), EtcdError.INVALID_AUTH_TOKEN);
        get(all.auth().userAdd(AuthUserAddRequest.of("ann", "secret")));
        fails(read(with(token)), EtcdError.INVALID_AUTH_TOKEN);
    }

    @Test
    void refusesOldTokensAndPasswordsAfterAPasswordChange() {
        get(all.auth().enable());
        String token = logIn("ann", "secret");
        get(all.auth().userChangePassword(AuthUserChangePasswordRequest.of("ann", "new")));
        fails(read(with(token)), EtcdError.INVALID_AUTH_TOKEN);
        fails(with("").auth().authenticate("ann", "secret"), EtcdError.AUTH_FAILED);
        logIn("ann", "new");
    }

    @Test
    void takesAHashWithLineBreaksInItsBase64() {
        get(all.auth().enable());
        for (String base64 : List.of("cHc=\n", "cH\r\nc=\r\n", "\ncHc=")) {
            long before = get(all.auth().status()).authRevision();
            get(all.auth().userChangePassword(new AuthUserChangePasswordRequest("ann", "", base64)));
            assertThat(get(all.auth().status()).authRevision()).isEqualTo(before + 1);
        }
        fails(with("").auth().authenticate("ann", "secret"), EtcdError.AUTH_FAILED);
    }

    @Test
    void extendsTheValidityOfUsedTokens() {
        get(all.auth().enable());
        String token = logIn("root", "123");
        for (int i = 0; i < 3; i++) {
            test.pass(299);
            get(read(with(token)));
        }
        test.pass(300);
        fails(read(with(token)), EtcdError.INVALID_AUTH_TOKEN);
    }

    private static final Clock CLOCK = new Clock() {
        @Override
        public long monotonicNanos() {
            return 0;
        }

        @Override
        public long wallMillis() {
            return 5;
        }
    };

    private static AuthStore users() {
        MapStorageEngine engine = new MapStorageEngine(Buckets.ALL);
        engine.write(
                new WriteBatch().put(Buckets.AUTH, Buckets.AUTH_REVISION, Buckets.longBytes(8)), engine.durableMark());
        return new AuthStore(engine, new SimpleTokens(1, 1, false));
    }

    @Test
    void usesCertificateNamesOnlyIfConfigured() {
        Caller caller = Caller.client("", "ann", "");
        assertThat(new Authenticator(users(), null, true, CLOCK).identify(caller))
                .isEqualTo(new Identity("ann", 8));
        assertThat(new Authenticator(users(), null, false, CLOCK).identify(caller))
                .isEqualTo(Identity.NONE);
    }

    @Test
    void takesTheAuthRevisionOfASignedToken() {
        TokenSigner signer = new TokenSigner() {
            @Override
            public String sign(Content content, long nowMillis) {
                throw new UnsupportedOperationException();
            }

            @Override
            public @Nullable Content verify(String token, long nowMillis) {
                return token.equals("good") && nowMillis == 5 ? new Content("ann", 3) : null;
            }
        };
        Authenticator authenticator = new Authenticator(users(), signer, true, CLOCK);
        assertThat(authenticator.identify(Caller.client("good", "bob", ""))).isEqualTo(new Identity("ann", 3));
        assertThatThrownBy(() -> authenticator.identify(Caller.client("bad", "bob", "")))
                .hasMessage(EtcdError.INVALID_AUTH_TOKEN.text());
    }
}
