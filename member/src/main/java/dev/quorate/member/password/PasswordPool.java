/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.password;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.security.PasswordHasher;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.FairQueue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/**
 * Checks and hashes passwords on an executor of its own.
 *
 * <ul>
 *   <li>A password that was verified before is accepted at once, on the thread of the caller, until the user changes.
 *   <li>Clients take turns, by their address, then by user. Wrong passwords from one address delay a login from another
 *       one by at most one hash.
 *   <li>A stored hash matches no password if its cost exceeds both {@value #COST_MAX} and that of new hashes.
 *   <li>Equal attempts from one address share one hash.
 *   <li>At most {@value #PENDING_MAX} hashes are pending. Beyond that, requests of the address with the most pending
 *       hashes fail with {@code REQUEST_TOO_MANY_REQUESTS}.
 * </ul>
 *
 * <p>Methods return at once and do not throw. Futures are completed on the executor. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class PasswordPool {
    static final int PENDING_MAX = 1024;
    private static final int REMEMBERED_MAX = 10_000;

    /** A hash of this cost takes seconds, and each step doubles the time. Clients can store a hash of any cost. */
    private static final int COST_MAX = 16;

    private static final Pattern COST = Pattern.compile("\\$[^$]*\\$([0-9]{2})");
    private static final Logger LOG = Logs.of(PasswordPool.class);

    private final PasswordHasher hasher;
    private final int cost;
    private final Executor executor;
    private final CheckCounts counts;
    private final RememberedPasswords remembered = new RememberedPasswords(REMEMBERED_MAX);

    /** Guards the fields below. */
    private final Object lock = new Object();

    private final FairQueue<Task<?>> pending = new FairQueue<>(PENDING_MAX);
    private final Map<Attempt, CompletableFuture<Boolean>> checks = new HashMap<>();
    private boolean stopped;

    /** A password of a user, sent from an address. */
    private record Attempt(String address, Bytes user, Bytes digest) {}

    /** A hash to compute. */
    private record Task<T>(Supplier<T> work, CompletableFuture<T> result) {
        void run() {
            try {
                result.complete(work.get());
            } catch (RuntimeException e) {
                // Password and hash are input of clients, and the message may contain them.
                LOG.warn("failed to hash a password; if the stored hash is malformed, set the user's password again");
                result.completeExceptionally(EtcdError.AUTH_FAILED.exception());
            } catch (Error e) {
                result.completeExceptionally(e);
                throw e; // ends the member
            }
        }
    }

    /**
     * Creates the pool.
     *
     * @param hasher computes the hashes
     * @param cost binary logarithm of the rounds of new hashes
     * @param executor runs a task for each hash; should have few threads, which no other work uses
     * @param metrics receives the number of checks
     */
    public PasswordPool(PasswordHasher hasher, int cost, Executor executor, Metrics metrics) {
        this.hasher = hasher;
        this.cost = cost;
        this.executor = executor;
        counts = CheckCounts.of(metrics);
    }

    /**
     * Checks the password of a login.
     *
     * @param address network address of the client, without its port
     * @param user name of the user
     * @param hash the stored hash of the user
     * @return whether the password is correct. Fails with {@code REQUEST_TOO_MANY_REQUESTS} if too many hashes are
     *     pending, with {@code AUTH_FAILED} if the hasher fails, and with {@code STOPPED} after {@link #stop}
     */
    public CompletableFuture<Boolean> check(String address, Bytes user, Bytes password, Bytes hash) {
        if (isTooCostly(user, hash)) {
            counts.wrong().add(1);
            return CompletableFuture.completedFuture(false);
        }
        Bytes digest = remembered.digest(hash, password);
        if (remembered.contains(user, hash, digest)) {
            counts.remembered().add(1);
            return CompletableFuture.completedFuture(true);
        }
        Attempt attempt = new Attempt(address, user, digest);
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        synchronized (lock) {
            CompletableFuture<Boolean> running = checks.putIfAbsent(attempt, result);
            if (running != null) {
                return running.copy();
            }
        }
        submit(address, user, new Task<>(() -> isRight(attempt, password, hash), result));
        return result.whenComplete((right, failure) -> {
                    synchronized (lock) {
                        checks.remove(attempt);
                    }
                })
                .copy();
    }

    private boolean isTooCostly(Bytes user, Bytes hash) {
        Matcher stored = COST.matcher(hash.toUtf8());
        if (!stored.lookingAt() || Integer.parseInt(stored.group(1)) <= Math.max(COST_MAX, cost)) {
            return false;
        }
        LOG.atWarn()
                .addKeyValue("user-name", user.toUtf8())
                .addKeyValue("cost", stored.group(1))
                .log(
                        "refused a login, because the stored hash is too costly; set the password again, or raise --bcrypt-cost");
        return true;
    }

    private boolean isRight(Attempt attempt, Bytes password, Bytes hash) {
        // The same password may have been checked for another address meanwhile.
        boolean right = remembered.contains(attempt.user, hash, attempt.digest) || hasher.matches(password, hash);
        if (right) {
            remembered.add(attempt.user, hash, attempt.digest);
        }
        (right ? counts.right() : counts.wrong()).add(1);
        return right;
    }

    /**
     * Hashes a new password.
     *
     * @param address network address of the client, without its port
     * @param user name of the user
     * @return the hash. Fails with {@code PASSWORD_TOO_LONG} if the password has more than
     *     {@value PasswordHasher#PASSWORD_BYTES_MAX} bytes, and otherwise as {@link #check}
     */
    public CompletableFuture<Bytes> hash(String address, Bytes user, Bytes password) {
        if (password.length() > PasswordHasher.PASSWORD_BYTES_MAX) {
            return CompletableFuture.failedFuture(EtcdError.PASSWORD_TOO_LONG.exception());
        }
        CompletableFuture<Bytes> result = new CompletableFuture<>();
        submit(address, user, new Task<>(() -> hasher.hash(password, cost), result));
        return result;
    }

    private void submit(String address, Bytes user, Task<?> task) {
        Task<?> dropped;
        EtcdError reason;
        synchronized (lock) {
            dropped = stopped ? task : pending.add(address, user, task);
            reason = stopped ? EtcdError.STOPPED : EtcdError.REQUEST_TOO_MANY_REQUESTS;
        }
        if (dropped != null) {
            counts.dropped().add(1);
            dropped.result.completeExceptionally(reason.exception());
            return; // one executor task per pending hash
        }
        try {
            executor.execute(this::runNext);
        } catch (RejectedExecutionException e) {
            stop(); // the executor was shut down
        }
    }

    private void runNext() {
        Task<?> next;
        synchronized (lock) {
            next = pending.poll();
        }
        if (next != null) {
            next.run();
        }
    }

    /**
     * Drops the remembered password of a user, because the user was changed or deleted.
     *
     * @param user name of the user
     */
    public void forget(Bytes user) {
        remembered.remove(user);
    }

    /** Fails pending requests, and new ones from then on. */
    public void stop() {
        List<Task<?>> left = new ArrayList<>();
        synchronized (lock) {
            stopped = true;
            for (Task<?> next = pending.poll(); next != null; next = pending.poll()) {
                left.add(next);
            }
        }
        left.forEach(task -> task.result.completeExceptionally(EtcdError.STOPPED.exception()));
    }
}
