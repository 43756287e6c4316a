/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.AuthStatusResponse;
import dev.quorate.keys.v2.KeySpace;
import dev.quorate.keys.v2.KeySpaceState;
import dev.quorate.transport.http.route.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Identifies the users of v2 clients, which send a name and a password with each request. The users and roles are those
 * of v3. Thread-safe.
 */
final class Users {
    private static final String BASIC = "Basic ";
    private static final int TOKENS_MAX = 1000;

    private final Services services;
    private final KeySpaceState state;

    /** Logins by hash of the request's header, so that a password is not checked for each request. */
    private final Map<Bytes, Login> logins = new ConcurrentHashMap<>();

    /** Result of a login. It is valid for one auth revision, since any change can be that of the password. */
    private record Login(String token, long authRevision) {}

    Users(Services services, KeySpaceState state) {
        this.services = services;
        this.state = state;
    }

    /**
     * Executes a request for keys with the permissions of its user. Needs a leader only for a login.
     *
     * @param action runs only for a valid user; may run twice, if the token has expired
     */
    <T> CompletableFuture<T> withKeys(HttpRequest request, Function<KeySpace, CompletableFuture<T>> action) {
        Function<Caller, CompletableFuture<T>> asCaller = caller -> {
            KeySpace keys = new KeySpace(((Delegate.Source) services).delegateOf(caller), state);
            return keys.requireUser().thenCompose(valid -> action.apply(keys));
        };
        Auth auth = anonymous(request).auth();
        return auth.localStatus()
                .thenCompose(before -> withCaller(request, before, asCaller)
                        .exceptionallyCompose(failure -> auth.localStatus()
                                .thenCompose(now ->
                                        // This member had not applied a change of users yet, or the change came during
                                        // the request.
                                        isRefusedLogin(failure)
                                                        && (now.enabled() != before.enabled()
                                                                || now.authRevision() != before.authRevision())
                                                ? withCaller(request, now, asCaller)
                                                : CompletableFuture.failedFuture(failure))));
    }

    /**
     * Executes a request with the permissions that its user has at the time of each call.
     *
     * @param action may run twice, if the token has expired
     */
    <T> CompletableFuture<T> withServices(HttpRequest request, Function<Services, CompletableFuture<T>> action) {
        Auth auth = anonymous(request).auth();
        boolean reads = request.method().equals("GET") || request.method().equals("HEAD");
        return (reads ? auth.localStatus() : auth.status())
                .thenCompose(status -> withCaller(request, status, caller -> action.apply(services.asStream(caller))));
    }

    private <T> CompletableFuture<T> withCaller(
            HttpRequest request, AuthStatusResponse status, Function<Caller, CompletableFuture<T>> action) {
        String credentials = request.caller().token();
        if (!credentials.startsWith(BASIC)) {
            return action.apply(request.caller());
        }
        if (!status.enabled()) {
            return action.apply(caller(request, ""));
        }
        Login known = logins.get(hash(credentials));
        if (known == null || known.authRevision() != status.authRevision()) {
            return logIn(request, status).thenCompose(action);
        }
        return action.apply(caller(request, known.token()))
                .exceptionallyCompose(failure -> isExpired(failure)
                        ? logIn(request, status).thenCompose(action)
                        : CompletableFuture.failedFuture(failure));
    }

    private static boolean isExpired(Throwable failure) {
        return EtcdException.causeOf(failure) instanceof EtcdException known
                && (known.code() == StatusCode.UNAUTHENTICATED || known.is(EtcdError.AUTH_OLD_REVISION));
    }

    private static boolean isRefusedLogin(Throwable failure) {
        return isExpired(failure)
                || (EtcdException.causeOf(failure) instanceof EtcdException known
                        && (known.is(EtcdError.USER_EMPTY) || known.is(EtcdError.AUTH_NOT_ENABLED)));
    }

    private Services anonymous(HttpRequest request) {
        return services.asStream(Caller.client("", "", request.caller().address()));
    }

    private static Caller caller(HttpRequest request, String token) {
        return Caller.client(
                token, request.caller().certificateName(), request.caller().address());
    }

    private static Bytes hash(String credentials) {
        try {
            return Bytes.wrap(
                    MessageDigest.getInstance("SHA-256").digest(credentials.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("each JVM has SHA-256", e);
        }
    }

    /** @param before the status before the login, so that a concurrent change makes the login stale */
    private CompletableFuture<Caller> logIn(HttpRequest request, AuthStatusResponse before) {
        String credentials = request.caller().token();
        String text;
        try {
            byte[] decoded = Base64.getDecoder()
                    .decode(credentials.substring(BASIC.length()).strip());
            text = new String(decoded, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            text = ":"; // fails like a wrong password
        }
        String[] parts = text.split(":", 2);
        return services.asStream(caller(request, ""))
                .auth()
                .authenticate(parts[0], parts.length > 1 ? parts[1] : "")
                .thenApply(done -> {
                    if (logins.size() >= TOKENS_MAX) {
                        logins.clear(); // the users log in again
                    }
                    logins.put(hash(credentials), new Login(done.token(), before.authRevision()));
                    return caller(request, done.token());
                });
    }
}
