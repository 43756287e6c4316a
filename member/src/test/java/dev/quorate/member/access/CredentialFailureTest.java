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
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.security.PasswordHasher;
import dev.quorate.api.security.TokenSigner;
import dev.quorate.member.app.TestMember;
import dev.quorate.member.runtime.Credentials;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Exceptions of the libraries for tokens and passwords fail one request, and not the member. */
class CredentialFailureTest {
    private static final Bytes KEY = Bytes.utf8("key");

    private static final class FailingLibrary implements PasswordHasher, TokenSigner {
        private int checkedBytes;
        private int verifiedChars;

        @Override
        public Bytes hash(Bytes password, int cost) {
            return password;
        }

        @Override
        public boolean matches(Bytes password, Bytes hash) {
            checkedBytes = password.length();
            if (hash.toUtf8().equals("malformed")) {
                throw new IllegalArgumentException("invalid cost");
            }
            return password.equals(hash);
        }

        @Override
        public String sign(Content content, long nowMillis) {
            throw new IllegalStateException("invalid key");
        }

        @Override
        public Content verify(String token, long nowMillis) {
            verifiedChars = token.length();
            throw new ClassCastException(token);
        }
    }

    private final FailingLibrary library = new FailingLibrary();
    private final TestMember test =
            new TestMember(new Credentials(library, Runnable::run, library), config -> config, TestMember.voter(1));
    private final Services client = test.services().asStream(Caller.client("token", "", "10.0.0.1:4000"));

    @BeforeEach
    void enableAuthentication() {
        test.log.lead(1);
        get(test.services().auth().userAdd(AuthUserAddRequest.of("root", "123")));
        get(test.services().auth().userAdd(AuthUserAddRequest.of("ann", "malformed")));
        get(test.services().auth().userGrantRole("root", "root"));
        get(test.services().auth().enable());
    }

    @AfterEach
    void memberIsRunning() {
        try (test) {
            assertThat(test.fault).isNotDone();
        }
    }

    @Test
    void refusesATokenOnWhichTheSignerFails() {
        RangeRequest range = RangeRequest.of(KEY);
        fails(client.kv().range(range), EtcdError.INVALID_AUTH_TOKEN);
        fails(client.kv().range(range.toBuilder().serializable(true).build()), EtcdError.INVALID_AUTH_TOKEN);
        fails(client.kv().rangeStream(range), EtcdError.INVALID_AUTH_TOKEN);
        fails(client.kv().txn(new TxnRequest(List.of(), List.of(range), List.of())), EtcdError.INVALID_AUTH_TOKEN);
        fails(client.kv().put(PutRequest.of(KEY, KEY)), EtcdError.INVALID_AUTH_TOKEN);
        fails(client.auth().userList(), EtcdError.INVALID_AUTH_TOKEN);
        fails(client.leases().leases(), EtcdError.INVALID_AUTH_TOKEN);
        fails(client.cluster().memberList(true), EtcdError.INVALID_AUTH_TOKEN);
    }

    @Test
    void refusesALoginOnWhichTheHasherFails() {
        fails(client.auth().authenticate("ann", "x"), EtcdError.AUTH_FAILED);
    }

    @Test
    void failsALoginWhoseTokenCannotBeSigned() {
        assertThatThrownBy(() -> get(client.auth().authenticate("root", "123")))
                .hasRootCauseMessage("auth: failed to sign a token; see the log of the member");
    }

    @Test
    void passesNoLongTokenToTheSigner() {
        for (int length : new int[] {Caller.TOKEN_CHARS_MAX, Caller.TOKEN_CHARS_MAX + 1}) {
            Services caller = test.services().as(Caller.client("t".repeat(length), "", ""));
            fails(caller.kv().range(RangeRequest.of(KEY)), EtcdError.INVALID_AUTH_TOKEN);
            assertThat(library.verifiedChars).isEqualTo(Caller.TOKEN_CHARS_MAX);
        }
    }

    @Test
    void keepsOnlyTheStartOfALongPassword() {
        fails(client.auth().authenticate("root", "p".repeat(1 << 20)), EtcdError.AUTH_FAILED);
        assertThat(library.checkedBytes).isEqualTo(PasswordHasher.PASSWORD_BYTES_MAX + 1);
    }
}
