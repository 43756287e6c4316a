/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.platform.Metrics;
import dev.quorate.recipe.Scheduler;
import dev.quorate.spi.Store;
import dev.quorate.spi.StoreOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509KeyManager;
import javax.net.ssl.X509TrustManager;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Options of a {@link Quorate}. {@link #open} refuses an option that has no effect for the URL, such as a user for
 * {@code mem:} or a certificate for {@code http}. Not thread-safe.
 *
 * <p>There is no option for an {@code SSLContext}, because the client could not add its certificate rules to one.
 */
@API(status = API.Status.STABLE)
public final class QuorateBuilder {
    /** Sums with the time cannot overflow. */
    private static final long NANOS_MAX = Long.MAX_VALUE / 4;

    private final Function<StoreOptions, Store> opener;
    private String user = "";
    private Supplier<String> password = () -> "";
    private Duration followInterval = Duration.ZERO;
    private @Nullable X509KeyManager keys;
    private @Nullable X509TrustManager trust;
    private @Nullable Path certificateFile;
    private @Nullable Path keyFile;
    private @Nullable Path authoritiesFile;
    private long limitNanos = TimeUnit.SECONDS.toNanos(10);
    private Duration ttl = Duration.ofSeconds(10);
    private @Nullable Executor executor;
    private @Nullable Metrics metrics;
    private @Nullable Duration startLimit;
    private @Nullable Supplier<String> currentUrl;

    QuorateBuilder(Function<StoreOptions, Store> opener) {
        this.opener = opener;
    }

    /** Logs in to a remote cluster as a user, and again whenever the token has expired. */
    public QuorateBuilder user(String name, String password) {
        Arguments.notEmpty(Arguments.utf8(password, "password"), "password");
        return user(name, () -> password);
    }

    /**
     * Logs in with a password that is renewed while the program runs.
     *
     * @param password called for each login, on a thread of the client, and may block. While it throws, calls keep
     *     trying until their time limit
     */
    public QuorateBuilder user(String name, Supplier<String> password) {
        Arguments.notEmpty(Arguments.utf8(name, "user name"), "user name");
        this.password = Arguments.present(password, "password");
        user = name;
        return this;
    }

    /**
     * Also uses the members that a remote cluster lists, so that the client still connects after those of the URL have
     * been replaced. The endpoints of the URL stay. A member is added only once it has answered at the URL that it
     * advertises.
     *
     * <p>Only voters are added. A URL is skipped if it belongs to another cluster, or has another scheme than the
     * store's URL. By default, the client never reads the list.
     *
     * @param interval how often the list is read
     */
    public QuorateBuilder followMembers(Duration interval) {
        followInterval = Arguments.positive(interval, "interval");
        return this;
    }

    /**
     * Trusts the authorities in a PEM or DER file, in place of those of the platform. Each new connection reads the
     * file again; a damaged one keeps the previous authorities.
     */
    public QuorateBuilder trust(Path authorities) {
        authoritiesFile = Arguments.present(authorities, "file");
        trust = null;
        return this;
    }

    /**
     * Checks the certificates of servers with a trust manager, in place of that of the platform. In any case, a
     * certificate must have the host of the URL among its subject alternative names.
     */
    public QuorateBuilder trust(TrustManager manager) {
        trust = x509(manager, X509TrustManager.class, "trust manager");
        authoritiesFile = null;
        return this;
    }

    /**
     * Presents the certificate of a PEM or DER file, with the unencrypted key of a PEM file. Both are read for each new
     * connection, so they may be replaced, and must stay while the store is open.
     */
    public QuorateBuilder identity(Path certificate, Path key) {
        certificateFile = Arguments.present(certificate, "certificate file");
        keyFile = Arguments.present(key, "key file");
        keys = null;
        return this;
    }

    /** Presents the certificates of a key manager. */
    public QuorateBuilder identity(KeyManager manager) {
        keys = x509(manager, X509KeyManager.class, "key manager");
        certificateFile = null;
        keyFile = null;
        return this;
    }

    private static <T> T x509(Object manager, Class<T> type, String name) {
        if (!type.isInstance(Arguments.present(manager, name))) {
            throw new IllegalArgumentException("the " + name + " is not an " + type.getSimpleName());
        }
        return type.cast(manager);
    }

    /**
     * Sets the limit of a call with all its attempts, 10 seconds by default. Waiting for a lock has none. In an update,
     * it applies to each read and write, but not to the repetitions after conflicts or the wait for other updates of
     * the key.
     */
    public QuorateBuilder timeLimit(Duration limit) {
        limitNanos = Math.min(TimeUnit.NANOSECONDS.convert(Arguments.positive(limit, "time limit")), NANOS_MAX);
        return this;
    }

    /**
     * Sets how long holds and registrations outlive a client that has died, 10 seconds by default.
     *
     * <p>That time counts only while the store runs. A restart of the store or a change of its leader renews a lease to
     * its full TTL, or to its last checkpoint if the TTL is above 5 minutes. So after a crash, a program that embeds
     * its store must run for a whole TTL before it gets the lock of the crashed run.
     *
     * @param ttl whole seconds; the store may raise a short one to its minimum
     */
    public QuorateBuilder ttl(Duration ttl) {
        if (Arguments.positive(ttl, "TTL").toNanosPart() != 0 || ttl.compareTo(Duration.ofNanos(NANOS_MAX)) > 0) {
            throw new IllegalArgumentException("the TTL must be whole seconds, and at most 73 years: " + ttl);
        }
        this.ttl = ttl;
        return this;
    }

    /**
     * Sets what runs listeners and completes futures; by default daemon threads, as many as are needed. It must not
     * block or drop a task. Those threads take over a task that it rejects or runs on the calling thread. Closing the
     * store does not shut it down. The first call of a view's listener runs on the thread that opens the view instead.
     *
     * <p>A listener is never called concurrently with itself, but different listeners and callbacks can run at once.
     */
    public QuorateBuilder executor(Executor executor) {
        this.executor = Arguments.present(executor, "executor");
        return this;
    }

    /** Sends the measurements of an embedded member to a receiver, besides its own metrics page. */
    public QuorateBuilder metrics(Metrics receiver) {
        metrics = Arguments.present(receiver, "metrics");
        return this;
    }

    /**
     * Sets how long {@link #open} waits for the store. By default, it waits for an embedded member without a limit, and
     * not at all for a remote cluster. When the limit has passed, {@code open} closes the store and throws an unchecked
     * exception whose cause is a {@link java.util.concurrent.TimeoutException}. With the autopilot, its message names
     * the missing instances.
     *
     * <p>A remote cluster is ready when it answers a linearizable read, which needs no permission. A rejected login
     * ends the wait at once, with a {@link QuorateException}.
     */
    public QuorateBuilder startLimit(Duration limit) {
        startLimit = Arguments.positive(limit, "start limit");
        return this;
    }

    /** Asks for the URL of a database again before each connection. The store keeps its first settings and schema. */
    @API(status = API.Status.INTERNAL)
    public QuorateBuilder currentUrl(Supplier<String> url) {
        currentUrl = Arguments.present(url, "URL");
        return this;
    }

    /**
     * Opens the store. An embedded member is ready on return; in a cluster, this waits for a majority of the members. A
     * new cluster waits for all listed members. With the autopilot, a seed also waits until it votes.
     *
     * <p>If the JVM shuts down during the wait for an embedded member, this throws a {@code BootException} within about
     * 3 s. So a shutdown hook can wait for the calling thread.
     *
     * @return the store; the caller closes it
     * @throws IllegalArgumentException if the URL is malformed, or an option does not suit it
     */
    public Quorate open() {
        Scheduler scheduler = Scheduler.create();
        StoreOptions.Tls tls = new StoreOptions.Tls(keys, trust, certificateFile, keyFile, authoritiesFile);
        Store store = opener.apply(new StoreOptions(
                user,
                password,
                followInterval,
                tls,
                Duration.ofNanos(limitNanos),
                scheduler,
                metrics,
                startLimit,
                currentUrl));
        Context context = new Context(new Client(store, executor, scheduler, limitNanos, ttl));
        if (startLimit != null && store.remote()) {
            RemoteStartup.await(context, startLimit);
        }
        return new DefaultQuorate(context);
    }
}
