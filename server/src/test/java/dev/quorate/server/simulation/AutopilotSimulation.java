/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.member.app.RestartException;
import dev.quorate.raft.node.LogLimits;
import dev.quorate.raft.simulation.Chance;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.RecoverRequests.State;
import dev.quorate.server.feature.autopilot.AutopilotException;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.simulation.InstanceDirectory.Data;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Deterministic simulation of instances with the autopilot, on one thread and from one seed. They found, join and
 * repair a cluster under writes, {@link AutopilotFaults} and an {@link AutopilotOperator}, while {@link AutopilotRules}
 * watch. Each fourth seed begins with an {@link AutopilotGrowth}.
 *
 * <p>When the faults have ended, a cluster whose majority has survived must become whole without an operator, and any
 * other when the operator follows the reported remedies.
 */
final class AutopilotSimulation implements Chance, AutoCloseable {
    static final int ELECTION_MILLIS = 500;
    private static final int STEP_MILLIS = 10;
    private static final int REMOVE_AFTER_MILLIS = 6 * ELECTION_MILLIS;
    private static final int PATIENCE_MILLIS = 10 * ELECTION_MILLIS;
    private static final int REPAIRS_MAX = 16;
    private static final int RECOVERY_MILLIS = 100 * ELECTION_MILLIS;
    private static final int[] SEED_COUNTS = {1, 2, 3, 3, 3, 3, 5, 5};
    private static final Bytes PREFIX = Bytes.utf8("k");

    /** Faults and outcomes. Their counts show that the rules had something to check. */
    enum Kind {
        KILL,
        KILL_AT_WRITE,
        WIPE,
        WIPE_OF_ALL_BUT_ONE,
        WIPE_OF_ALL_SEEDS,
        STALLED_APPLY,
        CLONE,
        DAMAGE,
        CORRUPTION,
        SECOND_CORRUPTION,
        PASSING_READ_FAULT,
        ID_TAKEN_BACK,
        LOSS_DURING_CATCH_UP,
        COPY_EXPORTED,
        REMEDIES_FOLLOWED,
        ALL_ADDRESSES_CHANGED,
        NAME_TWICE,
        ADDRESS_MOVED,
        WRONG_TOKEN,
        PARTITION,
        DELAY,
        FOUNDED,
        GROWN,
        SECOND_PLAIN_STORE,
        PLAIN_STORE_COPIED,
        PLAIN_STORE_REOPENED,
        STALE_PLAIN_STORE,
        STARTED_AFRESH,
        ADMITTED,
        PROMOTED,
        VOTER_REPLACED,
        LEARNER_REMOVED,
        STOPPED_AS_REMOVED,
        SET_ASIDE,
        OLD_DATA_DELETED,
        DIRECTORY_REFUSED,
        OTHER_CLUSTER_MET,
        JOIN_WITHOUT_CERTIFICATE,
        FORCED,
        FORCE_REFUSED,
        FLAG_IGNORED,
        RECOVERED,
        RECOVER_REFUSED,
        EXPORTED,
        RESTORED,
        RESTORED_BY_OPERATOR,
        URLS_CHANGED,
        URL_REFUSED,
        SEEDS_ADDED,
        SEEDS_REMOVED,
        VOTERS_UNLISTED,
        JOINED_NEW_HISTORY,
        QUORUM_RECOVERED,
        HISTORY_CHOSEN,
        KNOWN_DATA_DISCARDED,
        SNAPSHOT,
        WRITE,
        // Conditional rules.
        READY_SEED_CHECKED,
        PROPOSAL_CHECKED,
        FORWARDING_CHECKED,
        OWED_WRITES_CHECKED,
        CALM_BOOTSTRAP_CHECKED
    }

    final List<Pod> pods = new ArrayList<>();
    final AutopilotRules rules = new AutopilotRules(this);
    final UrlNetwork network = new UrlNetwork(this, this::millis);
    final LogLimits limits;
    final AutopilotFaults faults;
    final AutopilotOperator operator;
    InitialCluster seeds; // of the next pod
    boolean embedded;
    private final Random random;
    private final Tally<Kind> counts = new Tally<>(Kind.class);
    private final List<Planned> planned = new ArrayList<>();
    private final Path folder;
    private final boolean grows;
    private @Nullable AutopilotGrowth growth; // until the cluster is whole
    private long millis;
    private long events;
    private long leaderMillis; // when there last was a leader
    private long progress; // number of steps towards a whole cluster
    private int numbers; // of pods, folders and keys
    private boolean quiet; // the faults have ended
    private long hash = 1125899906842597L;

    private record Planned(long dueMillis, Runnable action) {}

    AutopilotSimulation(long seed) {
        random = new Random(seed * 0x9E3779B97F4A7C15L); // the first numbers of neighbouring seeds are alike
        try {
            folder = Files.createTempDirectory("quorate-simulation");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        grows = seed % 4 == 0;
        limits = LogLimits.of(dice(4) == 0 ? 20 : 10_000, 10, 1L << 30);
        int voters = SEED_COUNTS[dice(SEED_COUNTS.length)];
        int all = voters + dice(3);
        seeds = InitialCluster.parse(IntStream.range(0, voters)
                .mapToObj(i -> "app-" + i + "=http://app-" + i + ":2380")
                .collect(Collectors.joining(",")));
        for (int i = 0; i < all; i++) {
            network.route(addPod("app-" + i, "http://app-" + i + ":2380"));
        }
        faults = new AutopilotFaults(this, voters);
        operator = new AutopilotOperator(this);
    }

    Pod addPod(String name, String url) {
        int drift = dice(2 * MemberClock.DRIFT_PER_MILLE_MAX + 1) - MemberClock.DRIFT_PER_MILLE_MAX;
        MemberClock clock = new MemberClock(() -> millis * 1_000_000, (dice(2000) - 1000) * 1_000_000_000L, drift);
        Pod pod = new Pod(numbers++, name, url, seeds, clock, newFolder());
        pod.startMillis = millis + dice(2 * ELECTION_MILLIS);
        pods.add(pod);
        return pod;
    }

    MemberConfig configOf(Pod pod) {
        MemberConfig plain = MemberConfig.DEFAULTS
                .with(Flags.HEARTBEAT_INTERVAL, ELECTION_MILLIS / 10)
                .with(Flags.ELECTION_TIMEOUT, ELECTION_MILLIS)
                .with(Flags.QUOTA_BACKEND_BYTES, -1);
        if (pod.plain && embedded) { // with a name and a peer URL of its own
            return plain.with(Flags.NAME, pod.name).with(Flags.INITIAL_ADVERTISE_PEER_URLS, List.of(pod.url));
        } else if (pod.plain) {
            return plain;
        }
        return plain.with(Flags.NAME, pod.name)
                .with(Flags.INITIAL_CLUSTER, Optional.of(pod.seeds))
                .with(Flags.INITIAL_CLUSTER_TOKEN, pod.token)
                .with(Flags.FORCE_NEW_CLUSTER, pod.force)
                .with(Flags.AUTOPILOT, true)
                .with(Flags.AUTOPILOT_REMOVE_AFTER, Duration.ofMillis(REMOVE_AFTER_MILLIS))
                .with(Flags.INITIAL_ADVERTISE_PEER_URLS, List.of(pod.url))
                .with(Flags.LISTEN_PEER_URLS, List.of(pod.url));
    }

    Data newData(long memberId, long clusterId) {
        return new Data(memberId, clusterId, new SimulatedDisk(memberId), new SimulatedStorage(), newFolder());
    }

    Path newFolder() {
        try {
            return Files.createDirectory(folder.resolve("d" + numbers++));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public int dice(int bound) {
        return random.nextInt(bound);
    }

    long nextLong() {
        return random.nextLong();
    }

    boolean isQuiet() {
        return quiet;
    }

    void setQuiet(boolean next) {
        quiet = next;
    }

    long millis() {
        return millis;
    }

    void after(int delayMillis, Runnable action) {
        planned.add(new Planned(millis + delayMillis, action));
    }

    /** Returns for how long the apply thread of a seed that joins makes no progress. */
    int drawStallMillis() {
        if (quiet || dice(4) != 0) {
            return 0;
        }
        count(Kind.STALLED_APPLY);
        return dice(10 * ELECTION_MILLIS);
    }

    void count(Kind kind) {
        counts.count(kind);
        if (EnumSet.of(Kind.FOUNDED, Kind.FORCED, Kind.ADMITTED, Kind.PROMOTED).contains(kind)) {
            progress++;
        }
    }

    Tally<Kind> tally() {
        return counts;
    }

    // ---------------------------------------------------------------- processes

    /** Ends the process of a pod. The next one starts a little later, or much later. */
    void kill(Pod pod) {
        InstanceProcess dying = pod.process;
        if (dying != null) {
            pod.process = null;
            dying.die();
            Data data = dying.directory.data;
            if (data != null && pod.hasSoundDirectory()) {
                data.log().breakOff(this);
                data.store().crash(this);
            }
        }
        pod.startMillis = millis + dice(!quiet && dice(4) == 0 ? 2 * REMOVE_AFTER_MILLIS : ELECTION_MILLIS / 2);
    }

    /** Ends the process of a pod until the operator starts it. */
    void stop(Pod pod) {
        kill(pod);
        pod.startMillis = Long.MAX_VALUE;
    }

    void wipe(Pod pod) {
        kill(pod);
        pod.directory = new InstanceDirectory(pod.name);
    }

    /** Called when a process has ended by itself. */
    void stopped(InstanceProcess process, Throwable cause) {
        rules.check();
        Pod pod = process.pod;
        kill(pod);
        if (cause instanceof MemberRemovedException) {
            count(Kind.STOPPED_AS_REMOVED);
        } else if (growth != null) {
            growth.stopped(process, cause);
        } else if (cause instanceof RestartException) {
            pod.startMillis = millis;
            if (FailureText.of(cause).contains("corrupt")) {
                pod.directory.foundCorrupt.add(Objects.requireNonNull(pod.directory.data));
            }
        } else if (cause instanceof AutopilotException && FailureText.of(cause).contains("corrupt a second time")) {
            count(Kind.SECOND_CORRUPTION);
            pod.directory
                    .asides
                    .values()
                    .removeIf(aside -> Instance.decode(aside.record()).isMarkedCorrupt()); // as its message advises
        } else if (cause instanceof AutopilotException && FailureText.of(cause).contains("restores the snapshot")) {
            pods.stream().filter(seed -> seed.seed).forEach(this::wipe); // as its message advises
        } else if (cause instanceof AutopilotException
                && quiet
                && FailureText.of(cause).contains("put it back")) {
            operator.discardAll(); // it has deleted the backups while the seeds chose one
        } else if (cause instanceof AutopilotException
                && Stream.of("member update", "has the default peer URL").anyMatch(FailureText.of(cause)::contains)) {
            rules.require(
                    !process.hasWritten && !pod.url.equals("http://" + pod.name + ":2380"),
                    "a wrong URL is refused before any write",
                    pod);
            count(Kind.URL_REFUSED);
        } else if (cause instanceof AutopilotException && !pod.hasSoundDirectory()) {
            count(Kind.DIRECTORY_REFUSED);
        } else if (cause instanceof AutopilotException && FailureText.of(cause).startsWith("force-new")) {
            rules.require(pod.force && !process.hasWritten, "a forced recovery is refused before any write", pod);
            count(Kind.FORCE_REFUSED);
            pod.directory.refusedForce = quiet;
            pod.force = false; // as its message advises
        } else if (cause instanceof AutopilotException && counts.of(Kind.FOUNDED) + counts.of(Kind.GROWN) > 1) {
            count(Kind.OTHER_CLUSTER_MET);
            rules.metOtherCluster();
            if (!pod.seed) {
                wipe(pod); // as its message advises
            }
        } else {
            throw rules.violated("no instance fails without a reason", pod, cause, List.of(cause.getStackTrace()));
        }
    }

    /** Called when an instance deletes a request of {@code quoratectl recover}. */
    void responded(InstanceDirectory directory, Request request, State state, String text) {
        boolean stale = quiet && millis - leaderMillis > 8 * ELECTION_MILLIS;
        rules.require(
                !stale || !text.contains("has a leader"), "no recovery is refused for a leader that is gone", text);
        directory.response = text;
        if (request == Request.RECOVER && state == State.REFUSED) {
            count(Kind.RECOVER_REFUSED);
            directory.refusedForce = quiet;
        }
    }

    /** Called after each change of a record. */
    void stored(InstanceProcess process) {
        if (process.directory.export != null) {
            count(Kind.EXPORTED);
        }
        if (!quiet && growth == null) {
            faults.aimAt(process);
        }
    }

    /** Called after each event. */
    void happened(InstanceProcess process) {
        events++;
        hash = (hash ^ (process.pod.number + 31 * process.appliedIndex + 961 * millis)) * 1099511628211L;
        if (process.node != null && !process.isDead()) {
            rules.hasStatus(process, process.node.status());
            leaderMillis = process.isLeader() ? millis : leaderMillis;
        }
        if (growth != null) {
            growth.checkAdvice(process);
        }
        rules.check();
    }

    /** Advances the time, and runs all that becomes due in random order. */
    private void step() {
        millis += STEP_MILLIS;
        List<Planned> due =
                planned.stream().filter(one -> one.dueMillis <= millis).toList();
        planned.removeAll(due);
        due.forEach(one -> one.action.run());
        for (Pod pod : pods) {
            if (pod.process == null && millis >= pod.startMillis) {
                InstanceProcess next = new InstanceProcess(pod, this);
                pod.process = next;
                next.crashIn(!quiet && dice(6) == 0 ? 1 + dice(12) : 0);
                next.execute(next::start);
            } else if (pod.process != null) {
                rules.recovery.observe(pod.process);
            }
        }
        network.runDue(pods);
    }

    // ---------------------------------------------------------------- clients

    CompletableFuture<?> write(InstanceProcess process) {
        Bytes key = Bytes.utf8("k" + numbers++ + ";");
        long floor = rules.cluster(process.clusterId).revision;
        return request(
                process,
                () -> Objects.requireNonNull(process.member)
                        .services()
                        .kv()
                        .put(PutRequest.of(key, key))
                        .thenAccept(put -> rules.wrote(process, key, floor, put.header())));
    }

    private CompletableFuture<?> read(InstanceProcess process) {
        int writes = rules.cluster(process.clusterId).confirmed.size();
        return request(
                process,
                () -> Objects.requireNonNull(process.member)
                        .services()
                        .kv()
                        .range(RangeRequest.of(KeyRange.prefix(PREFIX)))
                        .thenAccept(all -> rules.read(process, writes, all)));
    }

    private static CompletableFuture<?> request(InstanceProcess process, Supplier<CompletableFuture<?>> call) {
        CompletableFuture<Void> success = new CompletableFuture<>();
        process.execute(() -> call.get().thenRun(() -> success.complete(null)));
        return success;
    }

    private void useAnyInstance() {
        InstanceProcess process = pods.get(dice(pods.size())).process;
        int dice = dice(100);
        if (process != null && process.ready && dice < 6) {
            write(process);
        } else if (process != null && process.ready && dice == 6) {
            read(process);
        }
    }

    // ---------------------------------------------------------------- run

    /** Runs a number of events with faults, then ends the faults and checks that the cluster recovers. */
    void run(int count) {
        if (grows) {
            growth = new AutopilotGrowth(this);
            boolean isWhole = growth.run();
            growth = null;
            if (!isWhole) {
                endFaults();
            }
            quiet = false;
        }
        long lastEvent = events + count;
        long endMillis = millis + 2L * count;
        while (events < lastEvent && millis < endMillis) {
            faults.step();
            operator.step();
            useAnyInstance();
            step();
        }
        endFaults();
        if (dice(3) == 0) {
            new AutopilotDisasters(this).run();
            checkAllWrites();
        } else if (dice(4) == 0) {
            joinWithoutCertificate(Objects.requireNonNull(pods.get(0).process));
        } else if (dice(3) == 0) {
            new AutopilotChanges(this).run();
            planned.clear();
            checkAllWrites();
        }
    }

    /** Runs a scenario of embedded instances in place of {@link #run}. */
    void runEmbedded(Consumer<AutopilotGrowth> scenario) {
        embedded = true;
        quiet = true;
        pods.clear();
        seeds = InitialCluster.parse("app-0=http://app-0:2380,app-1=http://app-1:2380,app-2=http://app-2:2380");
        seeds.members().forEach((name, urls) -> network.route(addPod(name, urls.get(0))));
        pods.forEach(this::stop);
        growth = new AutopilotGrowth(this);
        scenario.accept(growth);
    }

    void endFaults() {
        quiet = true;
        planned.clear();
        faults.end();
        repairUntilWhole();
        checkAllWrites();
    }

    void repairUntilWhole() {
        for (int repairs = 0; !becomesWhole(); repairs++) {
            rules.require(repairs < REPAIRS_MAX, "the remedies lead to a whole cluster");
            operator.repair();
        }
    }

    void checkAllWrites() {
        List<InstanceProcess> all =
                pods.stream().map(pod -> Objects.requireNonNull(pod.process)).toList();
        repeat("a write succeeds after the faults", () -> write(all.get(dice(all.size()))));
        all.forEach(process -> repeat("each instance has all writes", () -> read(process)));
        operator.rest();
    }

    void pause(int elections) {
        long end = millis + (long) elections * ELECTION_MILLIS;
        awaitUnderLoad("the time passes", () -> millis > end);
    }

    void awaitUnderLoad(String rule, BooleanSupplier condition) {
        await(rule, () -> {
            useAnyInstance();
            return condition.getAsBoolean();
        });
    }

    /** Waits until the cluster is whole, or has not changed its directories and members for a while. */
    private boolean becomesWhole() {
        long[] last = {progress, millis};
        await("the autopilot comes to rest", () -> {
            useAnyInstance();
            if (progress != last[0]) {
                last[0] = progress;
                last[1] = millis;
            }
            return isWhole() || millis - last[1] > 3 * PATIENCE_MILLIS;
        });
        return isWhole();
    }

    private void await(String rule, BooleanSupplier condition) {
        for (long end = millis + RECOVERY_MILLIS; !condition.getAsBoolean(); step()) {
            rules.require(millis < end, rule);
        }
    }

    /** Repeats a request until it succeeds: messages that were delayed may still cause an election. */
    private void repeat(String rule, Supplier<CompletableFuture<?>> request) {
        List<CompletableFuture<?>> tries = new ArrayList<>();
        long start = millis;
        await(rule, () -> {
            if ((millis - start) % ELECTION_MILLIS == 0) {
                tries.add(request.get());
            }
            return tries.stream().anyMatch(CompletableFuture::isDone);
        });
    }

    /** Returns whether all instances are ready members of one cluster, in which exactly the seeds vote. */
    boolean isWhole() {
        long clusterId = pods.get(0).directory.clusterId();
        for (Pod pod : pods) {
            InstanceProcess process = pod.process;
            if (process == null || !process.ready || process.clusterId != clusterId || !hasSettledOldData(process)) {
                return false;
            }
            ClusterHistory cluster = rules.cluster(clusterId);
            Member member = cluster.members().get(pod.directory.memberId());
            if (member == null || member.learner() == pod.seed || process.appliedIndex < cluster.applied.size()) {
                return false;
            }
        }
        return rules.cluster(clusterId).members().size() == pods.size();
    }

    /** Data that was set aside is deleted, unless a disaster came between and the instance reports that it stays. */
    private boolean hasSettledOldData(InstanceProcess process) {
        return process.directory.asides.entrySet().stream()
                .allMatch(aside -> (aside.getValue().data().clusterId() != process.clusterId
                                || aside.getValue().isExported()
                                || process.directory.isSuspect(aside.getValue().data()))
                        && process.reports(aside.getKey() + " is kept"));
    }

    boolean hasLostMajority() {
        return pods.stream()
                .filter(pod -> pod.seed && pod.directory.clusterId() != 0)
                .anyMatch(pod -> !hasMajority(rules.cluster(pod.directory.clusterId()), Set.of()));
    }

    /**
     * Returns whether a majority of the voters has its directories, without some pods. As in etcd, a change takes
     * effect when it is applied, so the configuration before it counts too until all voters have done that.
     */
    boolean hasMajority(ClusterHistory cluster, Set<Pod> without) {
        List<Pod> left = pods.stream()
                .filter(pod -> pod.seed && !pod.surplus && !without.contains(pod))
                .toList();
        Set<Long> ids = left.stream()
                .filter(pod -> !pod.directory.isCorrupt(pod.directory.data))
                .map(pod -> pod.directory.memberId())
                .collect(Collectors.toSet());
        long changed = cluster.configurations.lastKey();
        boolean lags = left.stream()
                .filter(pod -> cluster.members().containsKey(pod.directory.memberId()))
                .anyMatch(pod -> (pod.process == null ? 0 : pod.process.appliedIndex) < changed);
        return ClusterHistory.hasMajority(cluster.members().values(), ids::contains)
                && (!lags
                        || ClusterHistory.hasMajority(
                                cluster.membersBefore(changed).values(), ids::contains));
    }

    private void joinWithoutCertificate(InstanceProcess process) {
        Auth auth = Objects.requireNonNull(process.member).services().auth();
        CompletableFuture<?> enabled = request(
                process,
                () -> auth.userAdd(AuthUserAddRequest.withoutPassword("root"))
                        .thenCompose(added -> auth.userGrantRole("root", "root"))
                        .thenCompose(granted -> auth.enable()));
        long end = millis + PATIENCE_MILLIS;
        await("the time passes", () -> enabled.isDone() || millis > end);
        if (enabled.isDone()) {
            rules.authenticationEnabled();
            Pod late = addPod("late", "http://late:2380");
            network.route(late);
            await(
                    "an instance without a certificate is told so",
                    () -> late.process != null && late.process.awaited().contains("certificate"));
            long later = millis + 2 * ELECTION_MILLIS;
            await("the time passes", () -> millis > later);
            count(Kind.JOIN_WITHOUT_CERTIFICATE);
        }
    }

    /** Returns the trace hash, and the counts of the faults and outcomes. */
    String summary() {
        return String.format(
                        Locale.ROOT,
                        "hash %016x, %d seeds, ",
                        hash,
                        seeds.members().size())
                + counts;
    }

    @Override
    public void close() {
        try {
            DurableFiles.deleteTree(folder);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
