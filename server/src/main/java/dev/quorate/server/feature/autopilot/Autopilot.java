/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.Actions;
import dev.quorate.server.feature.MemberFeature;
import dev.quorate.server.feature.MemberFeature.KnownCluster;
import dev.quorate.server.feature.RestoredMember;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.backup.InitialSnapshots;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The autopilot of one instance, from its start until its member stops.
 *
 * <pre>{@code
 * Autopilot autopilot = new Autopilot(config, false, ports, files, text -> {});
 * for (CompletableFuture<?> wait = autopilot.advance(); wait != null; wait = autopilot.advance()) {
 *     wait.join();
 * }
 * }</pre>
 *
 * <p>The steps of a {@link MemberFeature} follow. One thread at a time calls {@link #advance}, {@link #close} and
 * {@link #attach}. The rest is thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Autopilot implements MemberFeature {
    private final LocalInstance self;
    private final Steps steps;
    private final Copies copies;
    private final Parts parts;
    private final RepairSteps repair;
    private final ClusterSearch search;
    private volatile @Nullable MemberAutopilot running;

    /** The disk, network, time and reporting that the autopilot uses. The caller must poll the problem list. */
    public record Ports(
            InstanceStore store,
            Network network,
            Clock clock,
            ScheduledExecutorService timer,
            LongSupplier random,
            Actions actions,
            ProblemList problems) {}

    /** The objects that serve both the startup and the running member. */
    record Parts(LocalInstance self, Steps steps, Copies copies, SeedCalls calls, Notices notices, Ports ports) {}

    /** The connections to the other instances. */
    public interface Network {
        /** Calls the instance at a URL. Fails with a {@code PeerCallException}, at the latest after the timeout. */
        CompletionStage<Bytes> ask(String url, Bytes request, long timeoutNanos);

        /** Returns the members that the member at a URL knows; none if it does not answer. Blocks. */
        List<Member> membersAt(String url);

        /** Returns a peer transport that is not started yet, and has the cluster id 0. */
        Peers open(long memberId);
    }

    /**
     * The snapshot files that the settings name. Reading them blocks.
     *
     * @param format null if the class path has none
     * @param backup describes a backup of this cluster in the backup location, if there is one
     * @param initial reads the snapshot files that a bootstrap with {@code initial-snapshot} has to compare; null
     *     without that setting
     * @param listingPause how long to wait before the locations are read again; zero if that costs nothing
     */
    public record SnapshotFiles(
            @Nullable SnapshotFormat format,
            Supplier<Optional<String>> backup,
            @Nullable InitialSnapshots initial,
            Duration listingPause) {}

    /**
     * Reads the record of the instance, or stores a random id in an empty directory.
     *
     * @param embedded whether the library has opened the instance, so that each store of one member waits for all seeds
     * @param waitListener receives what the instance waits for, after each round of calls
     * @throws AutopilotException if the directory is damaged or belongs to another instance
     */
    public Autopilot(
            MemberConfig config, boolean embedded, Ports ports, SnapshotFiles files, Consumer<String> waitListener) {

        self = new LocalInstance(config, ports.store());
        steps = new Steps(self, ports);
        steps.open();
        Notices notices = new Notices(self, ports.actions().metrics(), ports.clock(), waitListener);
        ports.problems().watch(notices::current, notices);
        copies = new Copies(self, steps, notices, ports.store());
        parts = new Parts(self, steps, copies, new SeedCalls(self, ports, notices), notices, ports);
        repair = new RepairSteps(self, steps, ports, files);
        search = new ClusterSearch(parts, repair, files, embedded);
    }

    /**
     * Runs the startup until it has to wait for the network or the timer. Blocks while it reads or repairs data.
     *
     * @return what to wait for before the next call; null when Raft may start
     * @throws AutopilotException if the instance must not go on
     */
    public @Nullable CompletableFuture<?> advance() {
        return search.advance();
    }

    /** Closes the peer port that {@link #advance} may have left open. */
    @Override
    public void close() {
        search.close();
    }

    /** Returns the stored record of this instance; null if its data was written without the autopilot. */
    public @Nullable Instance record() {
        return self.stored();
    }

    @Override
    public Optional<KnownCluster> cluster() {
        Instance own = self.stored();
        return Optional.of(
                own == null
                        ? new KnownCluster(0, 0, List.of(), List.of())
                        : new KnownCluster(
                                own.id(), own.clusterId(), own.founder() ? own.members() : List.of(), own.members()));
    }

    /** Names the copies that take up space in the data directory, and says whether they may be deleted. Blocks. */
    public String describeCopies() {
        return Sentences.spaceOfCopies(copies.decide(null));
    }

    @Override
    public void attach(RestoredMember restored) {
        var member = restored.member();
        long id = member.settings().memberId();
        steps.adopt(id, member.settings().clusterId(), member.membership().member(id));
        running = new MemberAutopilot(
                parts,
                member,
                restored.ports().peers(),
                restored.ports().environment().faults());
    }

    @Override
    public CompletableFuture<?> join(CompletableFuture<Void> published) {
        return Objects.requireNonNull(running).start(published);
    }

    @Override
    public void start(RaftLog log, BooleanSupplier ready) {} // join() starts the background work

    @Override
    public void startInstance(StartingInstance instance, BooleanSupplier ready) {
        throw new IllegalStateException("the autopilot needs Raft");
    }

    /** Only now does {@code quoratectl recover} report its success. */
    @Override
    public void ready() {
        repair.announceReady();
    }

    /** Records a removal or a corruption, so that the next start joins again. Returns the failure to report. */
    @Override
    public Throwable onFailure(Throwable cause) {
        if (running != null && self.isWaiting()) {
            return cause; // an earlier failure has given up the id already
        } else if (running != null && cause instanceof MemberRemovedException) {
            steps.leave();
        }
        return ChecksumException.isIn(cause) ? steps.afterChecksumFailure(cause) : cause;
    }
}
