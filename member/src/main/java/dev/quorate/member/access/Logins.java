/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.access;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.model.AuthenticateResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.security.PasswordHasher;
import dev.quorate.api.security.SnapshotToken;
import dev.quorate.api.security.TokenSigner;
import dev.quorate.auth.AuthState;
import dev.quorate.auth.AuthStore;
import dev.quorate.logging.Logs;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.schema.Command;
import dev.quorate.schema.UserRecord;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Logs users in. The password is checked on this member, outside the log. Then the login is replicated, so that all
 * members know the token. If users or passwords have changed in between, the password is checked again.
 *
 * <p>Thread-safe. Source: etcd v3.7.1, {@code Authenticate} in {@code server/etcdserver/v3_server.go}.
 */
@API(status = API.Status.INTERNAL)
public final class Logins {
    private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    private static final int TOKEN_LETTERS = 16;
    private static final long SNAPSHOT_PAUSE_MILLIS = 1000;
    private static final Logger LOG = Logs.of(Logins.class);

    private final AuthStore auth;
    private final Replication replication;
    private final PasswordChecks passwords;
    private final @Nullable TokenSigner signer;
    private final Clock clock;
    private final AsyncDelays delays;
    private final SecureRandom random = new SecureRandom();

    /** @param signer signs tokens; null if the member uses simple tokens */
    public Logins(
            AuthStore auth,
            Replication replication,
            PasswordChecks passwords,
            @Nullable TokenSigner signer,
            Clock clock,
            AsyncDelays delays) {
        this.auth = auth;
        this.replication = replication;
        this.passwords = passwords;
        this.signer = signer;
        this.clock = clock;
        this.delays = delays;
    }

    /**
     * Checks a password and creates a token.
     *
     * @param name name of the user
     * @param password plain password
     * @param header gives the header for one of the {@link SnapshotLogins}, which is not replicated
     * @return the token. Fails with {@code AUTH_NOT_ENABLED}, {@code AUTH_FAILED} or {@code NO_PASSWORD_USER}
     */
    public CompletableFuture<AuthenticateResponse> logIn(
            Access access, Bytes name, Bytes password, Supplier<ResponseHeader> header) {
        // A pending login retains the password. The extra byte keeps a long one different from all that can be set.
        int length = Math.min(password.length(), PasswordHasher.PASSWORD_BYTES_MAX + 1);
        Bytes kept = Bytes.copyOf(password.toArray(), 0, length);
        SnapshotLogins local = access.snapshotLogins();
        AuthState state = auth.state();
        if (local.isDue(access.caller(), name.toUtf8())) {
            // Other instances reject the token at once, so a client of several would log in in a tight loop.
            boolean again = SnapshotToken.is(access.caller().token());
            return check(state, access.address(), name, kept)
                    .thenCompose(right -> delays.afterMillis(again ? SNAPSHOT_PAUSE_MILLIS : 0))
                    .thenApply(right -> local.add(randomLetters().toUtf8(), name.toUtf8(), state))
                    .thenApply(token -> new AuthenticateResponse(header.get(), token));
        }
        return replication.reads().confirm().thenCompose(confirmed -> checkAndLogIn(access, name, kept));
    }

    private CompletableFuture<AuthenticateResponse> checkAndLogIn(Access access, Bytes name, Bytes password) {
        AuthState state = access.state();
        return check(state, access.address(), name, password)
                .thenCompose(right -> replicate(name))
                .thenCompose(response -> auth.state().revision() == state.revision()
                        ? withSignedToken(response, name, state.revision())
                        : checkAndLogIn(access, name, password));
    }

    /** Fails unless the password is right. */
    private CompletableFuture<Void> check(AuthState state, String address, Bytes name, Bytes password) {
        if (!state.enabled()) {
            return CompletableFuture.failedFuture(EtcdError.AUTH_NOT_ENABLED.exception());
        }
        UserRecord user = state.users().get(name);
        if (user == null) {
            passwords.forget(name);
            return CompletableFuture.failedFuture(EtcdError.AUTH_FAILED.exception());
        }
        if (UserRecord.hasNoPassword(user.options())) {
            return CompletableFuture.failedFuture(EtcdError.NO_PASSWORD_USER.exception());
        }
        if (password.isEmpty()) { // etcd stores one if a script's variable is unset, and then admits every client
            return CompletableFuture.failedFuture(EtcdError.AUTH_FAILED.exception());
        }
        return passwords.matches(address, name, password, user.password()).thenAccept(matches -> {
            if (!matches) {
                throw EtcdError.AUTH_FAILED.exception();
            }
        });
    }

    private CompletableFuture<AuthenticateResponse> replicate(Bytes name) {
        String secret = randomLetters().toUtf8();
        String logged = auth.tokens().logged(secret);
        return replication
                .proposals()
                .propose(new Command.Authenticate(name, Bytes.EMPTY, Bytes.utf8(logged)))
                .thenApply(login ->
                        new AuthenticateResponse(login.header(), login.token().replace(logged, secret)));
    }

    private CompletableFuture<AuthenticateResponse> withSignedToken(
            AuthenticateResponse response, Bytes user, long revision) {
        TokenSigner present = signer;
        return present == null
                ? CompletableFuture.completedFuture(response)
                : replication
                        .reads()
                        .readOnPool(() -> new AuthenticateResponse(response.header(), sign(present, user, revision)));
    }

    /** Throws only {@link EtcdException}, because other exceptions on the pool for reads stop the member. */
    private String sign(TokenSigner present, Bytes user, long revision) {
        try {
            String token = present.sign(new TokenSigner.Content(user.toUtf8(), revision), clock.wallMillis());
            if (token.length() > Caller.TOKEN_CHARS_MAX) {
                throw new EtcdException(StatusCode.INVALID_ARGUMENT, "auth: user name is too long for a signed token");
            }
            return token;
        } catch (EtcdException e) {
            throw e;
        } catch (RuntimeException e) {
            LOG.atError().setCause(e).log("failed to sign a token");
            throw new EtcdException(StatusCode.INTERNAL, "auth: failed to sign a token; see the log of the member");
        }
    }

    private Bytes randomLetters() {
        byte[] letters = new byte[TOKEN_LETTERS];
        for (int i = 0; i < letters.length; i++) {
            letters[i] = (byte) LETTERS.charAt(random.nextInt(LETTERS.length()));
        }
        return Bytes.wrap(letters);
    }
}
