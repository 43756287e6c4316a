/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.problem.StoreSpace;
import dev.quorate.member.app.Member;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.Environment;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;

/** The problems that show in the state of a running member. Its checks are called by one thread at a time. */
@API(status = API.Status.INTERNAL)
public final class MemberProblems {
    private static final int LEADERLESS_ELECTIONS = 4;
    private static final int ELECTIONS_MAX = 3;
    private static final int PAUSES_MAX = 2;
    private static final int LONG_PAUSE_ELECTIONS = 5;
    private static final Map<MemoryBudget.Use, ProblemCode> CAUSES = Map.of(
            MemoryBudget.Use.CONNECTIONS, ProblemCode.CLIENTS_WATCHERS,
            MemoryBudget.Use.WATCHES, ProblemCode.CLIENTS_SLOW_WATCHERS,
            MemoryBudget.Use.RESPONSES, ProblemCode.CLIENTS_LISTS);

    private final Member member;
    private final Consensus consensus;
    private final Environment environment;
    private final BiFunction<Problem, Boolean, String> remedies; // forMember or forInstance
    private final long electionNanos;
    private final RecentCount elections = new RecentCount(15);
    private final RecentCount pauses = new RecentCount(5);
    private final Map<MemoryBudget.Use, RecentCount> refusals = new EnumMap<>(MemoryBudget.Use.class);
    private final WatcherProblems watchers;
    private long leaderNanos; // when a leader was last known
    private long leaderTerm;
    private long polledNanos;
    private boolean wasLeaderAtLastPoll; // a pause may have cost the leadership since

    private MemberProblems(Member member, Environment environment, BiFunction<Problem, Boolean, String> remedies) {
        this.remedies = remedies;
        this.member = member;
        this.environment = environment;
        consensus = member.replication().consensus();
        electionNanos =
                TimeUnit.MILLISECONDS.toNanos(Math.max(1000, member.settings().electionMillis()));
        watchers = new WatcherProblems(member.clientCounts()::nameOf);
        leaderNanos = now();
        polledNanos = leaderNanos;
    }

    /** Adds the checks of a member that has joined its log to its list. */
    public static void watch(
            Member member, Environment environment, LongSupplier freeBytes, long reserveBytes, PeerProblems peers) {
        MemberProblems checks = new MemberProblems(member, environment, MemberProblems::forMember);
        Membership membership = member.membership();
        List<List<String>> urls = PeerUrlCheck.configured(member.settings().config());
        ProblemList list = environment.problems();
        MemberConfig config = member.settings().config();
        if (config.get(Flags.FORCE_NEW_CLUSTER) && !config.get(Flags.AUTOPILOT)) {
            list.watch(() -> List.of(ProblemCode.MEMBERS_FORCED.of(
                    "it runs with --force-new-cluster, which has removed any other members at this startup")));
        }
        list.watch(checks::raft);
        list.watch(() -> checks.withOwnRemedies(checks.alarms()));
        LaggingFollowers lag = new LaggingFollowers(checks::followers, environment.clock());
        list.watch(lag::problems, lag);
        checks.watchOwnState(freeBytes, reserveBytes);
        list.watch(() -> peers.problems(membership));
        list.watch(() ->
                PeerUrlCheck.problems(urls, membership.member(member.settings().memberId()), membership));
    }

    /** Adds the checks of an instance whose log is in a database. That log reports its own problems. */
    public static void watchInstance(Member member, Environment environment, LongSupplier freeBytes) {
        MemberProblems checks = new MemberProblems(member, environment, MemberProblems::forInstance);
        environment.problems().watch(() -> checks.withOwnRemedies(checks.alarms()));
        checks.watchOwnState(freeBytes, 0);
    }

    private void watchOwnState(LongSupplier freeBytes, long reserveBytes) {
        ProblemList list = environment.problems();
        list.watch(this::resources);
        list.watch(this::clients);
        new SharedSettings(environment.metrics()).show(member, environment);
        SpaceProblems space = new SpaceProblems(
                member.state(), member.clientCounts()::leaseSources, environment, freeBytes, reserveBytes);
        list.watch(() -> withOwnRemedies(space.problems()));
    }

    private List<Problem> withOwnRemedies(List<Problem> problems) {
        boolean hasPort = member.settings().config().servesClients();
        return problems.stream()
                .map(one -> one.withRemedy(forExpiringKeys(one).orElseGet(() -> remedies.apply(one, hasPort))))
                .toList();
    }

    private Optional<String> forExpiringKeys(Problem problem) {
        boolean quota = ProblemCode.QUOTA_KEYS.is(problem);
        return quota || ProblemCode.MEMORY_KEYS.is(problem)
                ? member.state().keyMemory().remedyForExpiringKeys(quota ? "--quota-backend-bytes" : "the heap size")
                : Optional.empty();
    }

    static String forMember(Problem problem, boolean hasPort) {
        return hasPort || !problem.remedy().contains("quoratectl")
                ? problem.remedy()
                : problem.remedy()
                        + ". This member has no client port, so make these calls through its services(), or set listen-client-urls";
    }

    /** Adapts a remedy to an instance on a database, which shares its quota and may have no client port. */
    static String forInstance(Problem problem, boolean hasPort) {
        String remedy = ProblemCode.QUOTA_KEYS.is(problem)
                ? "`quoratectl du` shows what takes the space. Save a snapshot and delete keys, or start an instance with a larger --quota-backend-bytes, which applies to the whole store once each instance has the heap or a storage engine on disk for it"
                : problem.remedy();
        if (hasPort || !remedy.contains("quoratectl")) {
            return remedy;
        }
        return ProblemCode.QUOTA_FRAGMENTED.is(problem)
                ? "call services().maintenance().defragment() on this instance, or restart it while the database is healthy"
                : remedy.replace(" && " + StoreSpace.DEFRAG, "")
                        + ". This instance has no client port, so run quoratectl against a temporary quorated on the same database (docs/java/spring-production.md#operate-a-store-in-postgresql)";
    }

    private long now() {
        return environment.clock().monotonicNanos();
    }

    private List<Problem> raft() {
        List<Problem> found = new ArrayList<>();
        ConsensusStatus status = consensus.status();
        boolean elected = false;
        if (status.leaderId() != 0) {
            // A learner gets no vote requests, so it cannot tell an election from a transfer.
            elected = leaderTerm != 0
                    && status.term() != leaderTerm
                    && status.term() != consensus.transferTerm()
                    && member.membership().isVoter(status.memberId());
            leaderTerm = status.term();
            leaderNanos = now();
        } else if (now() - leaderNanos > LEADERLESS_ELECTIONS * electionNanos) {
            found.add(ProblemCode.QUORUM_NO_LEADER.of("no leader is known"));
        }
        if (member.settings().launch().skipsForce()) {
            found.add(skippedForce(!found.isEmpty()));
        }
        long count = elections.count(elected, now());
        if (count > ELECTIONS_MAX) {
            found.add(ProblemCode.QUORUM_ELECTIONS.of("the leader was lost " + count + " times in 15 minutes"));
        }
        return found;
    }

    private static Problem skippedForce(boolean leaderless) {
        String cause =
                "it has skipped --force-new-cluster, because that flag has acted on its data dir before, or the data dir comes from a restore of several members";
        return leaderless
                ? ProblemCode.MEMBERS_FORCED
                        .of("quorum", cause + ", and it has no quorum")
                        .withRemedy(
                                "start the other members. Only if they are lost for good, force a new cluster"
                                        + " again: start this member once without the flag, stop it, and start it with the flag")
                : ProblemCode.MEMBERS_FORCED.of(cause).withRemedy("remove the flag, and restart the member");
    }

    private List<Problem> alarms() {
        List<Problem> found = new ArrayList<>();
        for (AlarmMember alarm : member.state().alarms().get(AlarmType.NONE)) {
            var owner = member.membership().member(alarm.memberId());
            String id = Long.toHexString(alarm.memberId());
            String name = owner != null ? owner.name() : alarm.memberId() == 0 ? "the cluster" : id;
            found.add((alarm.alarm() == AlarmType.NOSPACE ? ProblemCode.ALARMS_NOSPACE : ProblemCode.ALARMS_CORRUPT)
                    .of(id, "the alarm " + alarm.alarm() + " of " + name + " refuses writes"));
        }
        return found;
    }

    private List<LaggingFollowers.Follower> followers() {
        List<LaggingFollowers.Follower> followers = new ArrayList<>();
        ConsensusStatus own = consensus.status();
        for (var other : member.membership().members()) {
            String name = other.name().isEmpty() ? Long.toHexString(other.id()) : other.name();
            long match = member.matchIndexOf(other.id());
            double lag = member.lagOf(other.id());
            if (other.id() == own.memberId() && own.leaderId() != 0 && own.leaderId() != own.memberId()) {
                // The leader does not see the entries that a follower has stored, but not yet applied.
                followers.add(new LaggingFollowers.Follower(
                        other.id(), name, "applies", own.commitIndex(), own.appliedIndex(), !other.learner()));
            } else if (lag > 0) {
                boolean timed =
                        !other.learner() && member.replication().connections().isConnected(other.id());
                followers.add(
                        new LaggingFollowers.Follower(other.id(), name, "receives", match + (long) lag, match, timed));
            }
        }
        return followers;
    }

    private List<Problem> resources() {
        List<Problem> found = new ArrayList<>();
        List<String> stalled = member.services().health().stalledWorkers();
        if (!stalled.isEmpty()) {
            found.add(ProblemCode.STALL_WORKERS.of("these threads make no progress: " + String.join(", ", stalled)));
        }
        long lateNanos = now() - polledNanos - TimeUnit.MILLISECONDS.toNanos(ProblemList.INTERVAL_MILLIS);
        polledNanos = now();
        long count = pauses.count(lateNanos > electionNanos, polledNanos);
        if (lateNanos > LONG_PAUSE_ELECTIONS * electionNanos) { // ends with the next poll, and stays among the recent
            boolean replaceable =
                    wasLeaderAtLastPoll && member.membership().members().size() > 1;
            found.add(ProblemCode.STALL_PAUSES.of(
                    "long",
                    "the process was paused for about " + Math.round(lateNanos / 1e9) + " s"
                            + (replaceable ? ", while it was the leader" : "")));
        }
        wasLeaderAtLastPoll = consensus.status().isLeader();
        if (count > PAUSES_MAX) {
            found.add(ProblemCode.STALL_PAUSES.of("the process was paused for over "
                    + TimeUnit.NANOSECONDS.toMillis(electionNanos) + " ms, " + count
                    + " times in five minutes"));
        }
        return found;
    }

    /** Reports a lack of memory only if no problem of clients explains it. */
    private List<Problem> clients() {
        List<Problem> found = new ArrayList<>(member.clientCounts().problems());
        found.addAll(watchers.problems(
                member.watches().usage(WatcherProblems.WATCHERS_MIN),
                environment.memory().share(MemoryBudget.Use.CONNECTIONS),
                now()));
        for (MemoryBudget.Use use : MemoryBudget.Use.values()) {
            RecentCount recent = refusals.computeIfAbsent(use, first -> new RecentCount(5));
            long refused = recent.update(environment.memory().share(use).refusals(), now());
            String share = use.name().toLowerCase(Locale.ROOT);
            ProblemCode cause = CAUSES.get(use);
            if (cause != null && found.stream().anyMatch(cause::is)) {
                recent.forget();
            } else if (refused > 0 && use != MemoryBudget.Use.KEYS) { // that share has a problem of its own
                found.add(ProblemCode.MEMORY_REFUSALS.of(
                        share, "the memory for " + share + " had no room " + refused + " times in five minutes"));
            }
        }
        return found;
    }
}
