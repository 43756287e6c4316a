/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.shared.DatabaseMonitor;
import dev.quorate.log.shared.SharedMember;
import dev.quorate.log.shared.log.LogOptions;
import dev.quorate.log.shared.log.SharedConsensus;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.Member;
import dev.quorate.member.problem.check.MemberProblems;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.LogKind;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.raft.spi.LogDatabase;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.datadir.DirectoryLock;
import dev.quorate.server.datadir.InstanceDir;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.feature.MemberFeature;
import dev.quorate.server.startup.LogStartup;
import dev.quorate.server.startup.StartupHost;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;

/** Starts an instance whose log is in a database. It begins with an empty store and a new ID. */
final class SharedStartup implements LogStartup {
    private static final Logger LOG = Logs.of(SharedStartup.class);
    private static final long RETRY_MILLIS = 500;
    private static final long LEAVE_MILLIS = 2000;

    private final LaunchSettings settings;
    private final LogDatabase database;
    private final StorageEngineProvider provider;
    private final InstanceDir folder;
    private final DirectoryLock lock;
    private volatile List<Problem> obstacles = List.of(); // until the log is open
    private volatile long waitedNanos;

    SharedStartup(LaunchSettings settings, Adapters adapters, DirectoryLock lock, LogDatabase database) {
        this.settings = settings;
        this.lock = lock;
        this.database = database;
        folder = new InstanceDir(settings.config().get(Flags.DATA_DIR));
        provider = StorageEngines.named(settings.config().get(Flags.STORAGE), adapters);
    }

    @Override
    public LogKind kind() {
        return LogKind.DATABASE;
    }

    @Override
    public String joinedMessage() {
        return "joined the store in the database";
    }

    @Override
    public boolean mayWait() {
        return true;
    }

    @Override
    public Started start(StartupHost host) {
        SharedLog log = host.parts().own(database.connect());
        host.problems().watch(() -> obstacles);
        describeWait(host, () -> obstacles);
        LOG.atInfo().addKeyValue("database", database.toString()).log("opening the log in the database");
        long storeId = host.waits().await(() -> open(log, host));
        host.steps().completed("open database");
        boolean onDisk = provider.durable();
        if (onDisk) {
            folder.acquire(lock);
        }
        StorageEngine engine = host.storage()
                .own(
                        onDisk
                                ? provider.open(folder.store(), Buckets.ALL, host.engineContext(/* syncs= */ false))
                                : provider.open(folder.store(), Buckets.ALL));
        Environment environment = host.environment();
        SharedMember shared = SharedMember.assemble(
                new MemberSettings(storeId, new SecureRandom().nextLong(1, Long.MAX_VALUE), settings, !onDisk, kind()),
                new SharedMember.Ports(
                        environment,
                        engine,
                        log,
                        host.threads().ticks(),
                        host.random(),
                        onDisk ? folder.scratch() : null),
                options());
        Member member = shared.member();
        host.restored(member);
        host.dispatchWatches(member);
        SharedConsensus consensus = host.parts().own(shared.log());
        host.parts().own(() -> leave(consensus, host));
        Volume volume = onDisk ? Volume.of(folder.store(), false) : Volume.UNLIMITED;
        host.started(member, volume);
        MemberProblems.watchInstance(member, environment, volume.freeBytes());
        DatabaseMonitor monitor = new DatabaseMonitor(
                log, consensus::contact, engine::sizeOnDisk, environment.clock(), environment.metrics());
        host.problems().watch(() -> monitor.poll(host.isReady()));
        for (MemberFeature feature : host.features()) {
            feature.startInstance(new MemberFeature.StartingInstance(member, environment, volume), host::isReady);
            host.parts().own(feature::stop);
        }
        describeWait(host, consensus::problems);
        consensus.startAfterOutage(waitedNanos);
        return new Instance(member, consensus);
    }

    private record Instance(Member member, SharedConsensus log) implements Started {
        @Override
        public CompletableFuture<?> join() {
            return log.ready().thenCompose(caughtUp -> member.publish());
        }
    }

    private void describeWait(StartupHost host, Supplier<List<Problem>> problems) {
        host.waits()
                .describeBy(() -> "the database " + database
                        + problems.get().stream()
                                .findFirst()
                                .map(problem -> ": " + problem.cause() + "; " + problem.remedy())
                                .orElse(""));
    }

    /** Returns the ID of the store, as soon as the database has a usable one. */
    private long open(SharedLog log, StartupHost host) {
        long beganNanos = host.clock().monotonicNanos();
        try {
            while (true) {
                try {
                    long storeId = open(log).get();
                    waitedNanos = obstacles.isEmpty() ? 0 : host.clock().monotonicNanos() - beganNanos;
                    obstacles = List.of();
                    return storeId;
                } catch (ExecutionException e) {
                    obstacles = List.of(obstacleOf(e));
                    host.threads().timer().execute(host.problems()::poll); // logs it even if the wait is short
                    CountDownLatch due = new CountDownLatch(1);
                    var _ = host.threads().timer().schedule(due::countDown, RETRY_MILLIS, TimeUnit.MILLISECONDS);
                    due.await();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new BootException("the start of the member was interrupted", e);
        }
    }

    private CompletableFuture<Long> open(SharedLog log) {
        return settings.misspeltSchema().isEmpty()
                ? log.open()
                : log.openExisting(new SharedLogException(
                        SharedLogException.Kind.REJECTED,
                        settings.misspeltSchema(),
                        "this startup would create a new store, so correct or remove it"));
    }

    private Problem obstacleOf(ExecutionException failed) {
        if (!(failed.getCause() instanceof SharedLogException failure)) {
            throw new IllegalStateException("the adapter of the database has failed", failed);
        }
        ProblemCode code = switch (failure.kind()) {
            case UNAVAILABLE -> ProblemCode.DATABASE_UNAVAILABLE;
            case UNUSABLE -> ProblemCode.DATABASE_UNUSABLE;
            case REJECTED ->
                throw new BootException(
                        "cannot use the database " + database + ": " + failure.getMessage() + "; " + failure.remedy());
        };
        return code.of(FailureText.of(failure)).withRemedy(failure.remedy() + ". The startup waits for the database");
    }

    private static void leave(SharedConsensus log, StartupHost host) throws InterruptedException {
        if (host.hasFailed() || !log.ready().isDone()) {
            return;
        }
        try {
            log.leave().get(LEAVE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            LOG.warn(
                    "the database has not confirmed that this instance leaves; other instances will drop it from the member list");
        }
    }

    /** Only tests set this property. */
    private static LogOptions options() {
        return new LogOptions(
                Long.getLong("quorate.database.snapshot-bytes", LogOptions.DEFAULTS.snapshotBytes()),
                LogOptions.DEFAULTS.partBytes());
    }
}
