/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.access;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.text.AddressText;
import dev.quorate.member.password.PasswordPool;
import dev.quorate.member.runtime.Credentials;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Checks and hashes the passwords of users, if the class path has an implementation of bcrypt. Otherwise the futures
 * fail with {@link UnsupportedOperationException}. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class PasswordChecks {
    private final @Nullable PasswordPool pool;

    private PasswordChecks(@Nullable PasswordPool pool) {
        this.pool = pool;
    }

    public static PasswordChecks of(@Nullable Credentials credentials, int cost, Metrics metrics) {
        return new PasswordChecks(
                credentials == null
                        ? null
                        : new PasswordPool(credentials.hasher(), cost, credentials.executor(), metrics));
    }

    /**
     * Returns whether a password is that of a user.
     *
     * @param address network address of the client
     * @param user name of the user
     * @param password plain password of the login
     * @param hash stored hash of the user
     */
    CompletableFuture<Boolean> matches(String address, Bytes user, Bytes password, Bytes hash) {
        PasswordPool present = pool;
        return present == null ? missing() : present.check(AddressText.hostOf(address), user, password, hash);
    }

    /**
     * Hashes a new password.
     *
     * @param address network address of the client
     * @param user name of the user
     * @param password plain password
     */
    public CompletableFuture<Bytes> hash(String address, Bytes user, Bytes password) {
        PasswordPool present = pool;
        return present == null ? missing() : present.hash(AddressText.hostOf(address), user, password);
    }

    private static <T> CompletableFuture<T> missing() {
        return CompletableFuture.failedFuture(
                new UnsupportedOperationException("no CredentialProvider is on the class path: add quorate-security"));
    }

    /** Drops a remembered password, because its user does not exist any more. */
    void forget(Bytes user) {
        PasswordPool present = pool;
        if (present != null) {
            present.forget(user);
        }
    }

    /**
     * Computes a hash, so that the JVM has compiled bcrypt before the first login. Otherwise the first login takes up
     * to two seconds on a busy machine, which exceeds the timeout of etcd's clients.
     */
    public void warmUp() {
        hash("", Bytes.EMPTY, Bytes.EMPTY);
    }

    /** Fails pending and later checks. */
    public void stop() {
        PasswordPool present = pool;
        if (present != null) {
            present.stop();
        }
    }
}
