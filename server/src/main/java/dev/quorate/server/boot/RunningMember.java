/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.Member;
import dev.quorate.member.app.RestartException;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.raft.spi.LogDatabase;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.text.DatabaseFlags;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.feature.FeatureException;
import dev.quorate.server.feature.MemberFeature;
import dev.quorate.server.raft.start.RaftStartup;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Life cycle of a member: finds the adapters on the class path, opens storage and ports, and starts and closes the
 * member.
 *
 * <pre>
 * launch ──► ports reserved ──► peer port open, Raft runs ──► leader elected, name published ──► client ports open: ready
 * </pre>
 *
 * <p>A member of a cluster becomes ready when a majority runs. It waits for that without a time limit. With the
 * autopilot, an instance without data already waits in {@code launch}, until it has a cluster.
 *
 * <p>Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class RunningMember implements AutoCloseable {
    private static final Logger LOG = Logs.of(RunningMember.class);

    /** Time for accepted requests to complete when the member stops. */
    private static final long DRAIN_MILLIS = 2000;

    private final long electionMillis;
    private final MemberLifecycle lifecycle = new MemberLifecycle();
    private final MemberStartup startup;
    private final Object closing = new Object();

    private RunningMember(LaunchSettings settings, Metrics metrics, Adapters adapters, @Nullable Carryover carryover) {
        MemberConfig config = settings.config();
        electionMillis = config.get(Flags.ELECTION_TIMEOUT);
        startup = new MemberStartup(settings, metrics, adapters, carryover, lifecycle);
        if (!config.get(Flags.LISTEN_PEER_URLS).isEmpty()
                || !config.get(Flags.LISTEN_CLIENT_URLS).isEmpty()) {
            startDelayThread();
        }
    }

    /**
     * The transports use the timeouts of {@link CompletableFuture}. Their thread never ends, and inherits the context
     * class loader of its first user, so a servlet container would report it as a leak of the application.
     */
    private static void startDelayThread() {
        Thread thread = Thread.currentThread();
        ClassLoader context = thread.getContextClassLoader();
        thread.setContextClassLoader(ClassLoader.getSystemClassLoader());
        try {
            var _ = new CompletableFuture<Boolean>().completeOnTimeout(true, 0, TimeUnit.NANOSECONDS);
        } finally {
            thread.setContextClassLoader(context);
        }
    }

    /**
     * Starts a member and waits until it serves clients. In a cluster this takes until a majority of the members run,
     * so a program that starts several members has to {@linkplain #launch launch} them.
     *
     * @param config configuration of the member
     * @return the member; the caller closes it
     * @throws BootException if the member cannot start; everything it had opened is closed again
     */
    public static RunningMember start(MemberConfig config) {
        return launch(config).awaitReady();
    }

    /**
     * Waits until the member serves clients.
     *
     * @throws BootException if the member fails or the thread is interrupted before; the member is closed then
     */
    public RunningMember awaitReady() {
        try {
            lifecycle.ready().get();
            return this;
        } catch (ExecutionException e) {
            close();
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw cause instanceof BootException reason
                    ? reason
                    : new BootException(FailureText.withRemedy(cause), cause);
        } catch (InterruptedException e) {
            close();
            Thread.currentThread().interrupt();
            throw new BootException("the start of the member was interrupted", e);
        }
    }

    /**
     * Starts a member without waiting for other members. When this method returns, its peer port is open; clients are
     * served when it is {@linkplain #ready ready}. Metrics go to the implementation on the class path, if there is one.
     *
     * @param config configuration of the member
     * @return the member; the caller closes it
     * @throws BootException if the member cannot start; everything it had opened is closed again
     */
    public static RunningMember launch(MemberConfig config) {
        return launch(config, Adapters.INSTALLED.first(Metrics.class).orElse(Metrics.NONE));
    }

    /**
     * Starts a member without waiting for other members, see {@link #launch(MemberConfig)}.
     *
     * @param config configuration of the member
     * @param metrics receives the measurements
     * @return the member; the caller closes it
     * @throws BootException if the member cannot start; everything it had opened is closed again
     */
    public static RunningMember launch(MemberConfig config, Metrics metrics) {
        return launch(
                LaunchSettings.of(config),
                metrics,
                DatabaseFlags.addTo(Adapters.INSTALLED, config, null),
                new StartWaits());
    }

    /** Starts a member with the adapters of an embedding program, which can end its waits for other machines. */
    @API(status = API.Status.INTERNAL)
    public static RunningMember launch(LaunchSettings settings, Metrics metrics, Adapters adapters, StartWaits waits) {
        return launch(settings, metrics, adapters, waits, null);
    }

    /**
     * Starts a member that may be one of a series.
     *
     * @param carryover shared by the series, and closed by the caller; null if the member stands alone
     */
    @API(status = API.Status.INTERNAL)
    public static RunningMember launch(
            LaunchSettings settings,
            Metrics metrics,
            Adapters adapters,
            StartWaits waits,
            @Nullable Carryover carryover) {
        MemberConfig config = settings.config();
        try {
            if (adapters.passed(LogDatabase.class).isPresent()) {
                DatabaseFlags.refuseRaftSettings(config);
            }
            ConfigRules.check(config, StorageEngines.isDurable(config, adapters));
        } catch (IllegalArgumentException e) {
            throw new BootException(FailureText.withRemedy(e), e);
        }
        Throwable cause;
        LaunchSettings next = settings;
        do {
            RunningMember running = new RunningMember(next, metrics, adapters, carryover);
            next = settings.forRestart();
            try {
                DataDir.checkComplete(config.get(Flags.DATA_DIR)); // before self-signed certificates are written there
                running.startup.run(waits);
                return running;
            } catch (RuntimeException | Error e) {
                try {
                    cause = running.lifecycle.judged(e);
                } finally {
                    running.close();
                }
                running.closeFailures().stream()
                        .filter(Predicate.not(cause::equals))
                        .forEach(cause::addSuppressed);
            }
        } while (cause instanceof RestartException); // the autopilot has marked the data as corrupt
        if (cause instanceof StorageException
                || cause instanceof FeatureException
                || cause instanceof SnapshotException
                || RaftStartup.isCorruptWal(cause)
                || cause instanceof UncheckedIOException
                || cause instanceof IllegalArgumentException) {
            throw new BootException(FailureText.withRemedy(cause), cause);
        } else if (MemberLifecycle.explained(cause) instanceof BootException conflict) {
            throw conflict;
        } else if (cause instanceof Error error) {
            throw error;
        }
        throw (RuntimeException) cause;
    }

    /** Returns a feature of the member, if it is on. */
    @API(status = API.Status.INTERNAL)
    public <T extends MemberFeature> Optional<T> feature(Class<T> type) {
        return lifecycle.features().stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst();
    }

    /**
     * Returns the services of the member.
     *
     * @throws IllegalStateException if the start has failed
     */
    public Services services() {
        Member running = lifecycle.member();
        if (running == null) {
            throw new IllegalStateException("the member does not run");
        }
        return running.services();
    }

    /**
     * Returns the URLs of the client ports.
     *
     * @return URLs with the actual port numbers; empty until the member is ready
     */
    public List<String> clientUrls() {
        return startup.clients().urls();
    }

    /**
     * Returns a future that completes when clients are served.
     *
     * @return fails with a {@link BootException} if the member fails or is closed before
     */
    public CompletableFuture<Void> ready() {
        return lifecycle.ready().copy();
    }

    /**
     * Returns a future that completes when the member fails: because of its disk, a broken invariant, or its removal
     * from the cluster ({@link MemberRemovedException}). The owner then has to close the member.
     *
     * @return the cause
     */
    public CompletableFuture<Throwable> failure() {
        return lifecycle.failure().copy();
    }

    /**
     * Transfers leadership, sends clients to other members, waits up to two seconds for accepted writes, fails the
     * remaining calls, and closes the member. Concurrent calls wait until the member is closed.
     */
    @Override
    public void close() {
        boolean interrupted = Thread.interrupted(); // would cut short the waits for threads, and close files
        try {
            closeParts();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Returns what the parts of the member have thrown while they closed. */
    @API(status = API.Status.INTERNAL)
    public List<Throwable> closeFailures() {
        return lifecycle.parts().closeFailures();
    }

    /** The revision that a member has reached. */
    @API(status = API.Status.INTERNAL)
    public record Progress(long clusterId, long memberId, long revision) {
        /** Returns whether the IDs of the cluster and the member are equal. */
        public boolean isOfSameMember(Progress other) {
            return clusterId == other.clusterId && memberId == other.memberId;
        }
    }

    /** Returns the progress of a member that was launched, also after it has closed. */
    @API(status = API.Status.INTERNAL)
    public Progress progress() {
        Member member = member();
        return new Progress(member.settings().clusterId(), member.settings().memberId(), member.revision());
    }

    /** Returns the member, which must have been launched. */
    @API(status = API.Status.INTERNAL)
    public Member member() {
        return Objects.requireNonNull(lifecycle.member());
    }

    /** Lets TTLs pass although this member restarts with its application, and returns this member. */
    @API(status = API.Status.INTERNAL)
    public RunningMember saveLeasesByDefault() {
        var _ = lifecycle.ready().thenRun(() -> member().saveLeasesByDefault());
        return this;
    }

    private void closeParts() {
        synchronized (closing) {
            try {
                leave();
            } finally {
                lifecycle.close();
            }
        }
    }

    private void leave() {
        Member running = lifecycle.member();
        if (running != null) {
            // The timer that ends a transfer may itself have failed.
            running.handOver()
                    .completeOnTimeout(null, 3 * electionMillis, TimeUnit.MILLISECONDS)
                    .join();
        }
        startup.clients().drain();
        if (running != null && lifecycle.isServing()) {
            drain(running);
        }
    }

    private void drain(Member running) {
        try {
            CompletableFuture.anyOf(running.drain(), lifecycle.failure()).get(DRAIN_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            LOG.warn("stopping before all accepted requests were answered; pending writes may still take effect");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
