/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.alarm.AlarmStore;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.auth.AuthStore;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.digest.Quarantine;
import dev.quorate.member.replication.LeaderTracker;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.LogKind.Trait;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.Consensus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Health checks of etcd. Thread-safe. Source: etcd v3.7.1, {@code server/etcdserver/api/etcdhttp/health.go}. */
final class HealthService implements Health {
    private final KvService kv;
    private final AlarmStore alarms;
    private final AuthStore auth;
    private final Membership membership;
    private final Consensus consensus;
    private final LeaderTracker leaders;
    private final Quarantine quarantine;
    private final MemberSettings settings;
    private final Defragmentations defragmentations;
    private final Supplier<List<String>> stalledWorkers;
    private final Supplier<List<Problem>> problems;
    private volatile Supplier<CompletableFuture<Boolean>> clientPortsOpen =
            () -> CompletableFuture.completedFuture(true);

    HealthService(
            KvService kv,
            MemberState state,
            Replication replication,
            MemberSettings settings,
            Defragmentations defragmentations,
            Supplier<List<String>> stalledWorkers,
            Supplier<List<Problem>> problems) {
        this.problems = problems;
        this.kv = kv;
        this.alarms = state.alarms();
        this.auth = state.auth();
        this.membership = state.membership();
        this.consensus = replication.consensus();
        this.leaders = replication.leaders();
        this.quarantine = replication.quarantine();
        this.settings = settings;
        this.defragmentations = defragmentations;
        this.stalledWorkers = stalledWorkers;
    }

    /** Sets the condition that the linearizable checks require besides their read. */
    void require(Supplier<CompletableFuture<Boolean>> clientPortsOpen) {
        this.clientPortsOpen = clientPortsOpen;
    }

    @Override
    public CompletableFuture<Check> check(String name) {
        return switch (name) {
            case "serializable_read" -> readCheck(name, true);
            case "linearizable_read" ->
                databaseFault().map(fault -> result(name, fault)).orElseGet(() -> readCheck(name, false));
            case "data_corruption" -> result(name, corruption());
            case "non_learner" ->
                result(name, membership.isLearner(settings.memberId()) ? "not supported for learner" : "");
            case AUTHENTICATION -> result(name, auth.state().enabled() ? "" : "authentication is not enabled");
            default -> throw new IllegalArgumentException("unknown health check " + name);
        };
    }

    @Override
    public Optional<String> databaseFault() {
        return !hasLeader() && settings.log().has(Trait.REPORTS_OUTAGES)
                ? ProblemCode.databaseFault(problems())
                : Optional.empty();
    }

    private String corruption() {
        if (alarms.isActive(AlarmType.CORRUPT)) {
            return "alarm activated: CORRUPT";
        }
        return quarantine.isOutvotedAlone() ? EtcdException.OUTVOTED : "";
    }

    private static CompletableFuture<Check> result(String name, String failure) {
        return CompletableFuture.completedFuture(new Check(name, failure));
    }

    private CompletableFuture<Check> readCheck(String name, boolean serializable) {
        return probe(serializable).handle((done, failure) -> new Check(name, failure == null ? "" : textOf(failure)));
    }

    /** A serializable probe shows that the member is alive, a linearizable one that it serves clients. */
    private CompletableFuture<?> probe(boolean serializable) {
        CompletableFuture<?> read = kv.read(RangeRequest.builder(KeyRange.single(Bytes.EMPTY))
                .keysOnly(true)
                .limit(1)
                .serializable(serializable)
                .build());
        if (serializable) {
            // A member that waits for its database is alive.
            return read.thenAccept(done -> {})
                    .exceptionallyCompose(failure -> EtcdException.causeOf(failure) instanceof EtcdException known
                                    && known.is(EtcdError.NO_LEADER)
                            ? CompletableFuture.completedFuture(null)
                            : CompletableFuture.failedFuture(failure));
        }
        return read.thenCompose(done -> clientPortsOpen.get()).thenAccept(open -> {
            if (!open) {
                throw new IllegalStateException("the client ports are not open yet");
            }
        });
    }

    @Override
    public CompletableFuture<String> health(boolean serializable, Set<String> excludedAlarms) {
        for (AlarmMember alarm : alarms.get(AlarmType.NONE)) {
            if (!excludedAlarms.contains(alarm.alarm().name())) {
                String name = alarm.alarm() == AlarmType.UNRECOGNIZED
                        ? "UNKNOWN"
                        : alarm.alarm().name();
                return CompletableFuture.completedFuture("ALARM " + name);
            }
        }
        List<String> stalled = stalledWorkers();
        if (!stalled.isEmpty()) { // before the read, which could block forever on a stalled worker
            return CompletableFuture.completedFuture("STALLED WORKERS:" + String.join(",", stalled));
        }
        if (!serializable && quarantine.isOutvotedAlone()) { // the serializable check is a common liveness probe
            return CompletableFuture.completedFuture(EtcdException.OUTVOTED);
        } else if (!serializable && consensus.status().leaderId() == 0) {
            return CompletableFuture.completedFuture(databaseFault().orElse("RAFT NO LEADER"));
        }
        return probe(serializable).handle((done, failure) -> failure == null ? "" : "RANGE ERROR:" + textOf(failure));
    }

    private static String textOf(Throwable failure) {
        return FailureText.of(EtcdException.causeOf(failure));
    }

    @Override
    public List<String> stalledWorkers() {
        return stalledWorkers.get();
    }

    @Override
    public List<Problem> problems() {
        return problems.get();
    }

    @Override
    public boolean hasLeader() {
        return consensus.status().leaderId() != 0;
    }

    @Override
    public Optional<Duration> leaderUptime() {
        return leaders.leaderUptime();
    }

    @Override
    public boolean isLearner() {
        return membership.isLearner(settings.memberId());
    }

    @Override
    public Runnable whenLeaderLost(Runnable then) {
        return leaders.whenLost(then);
    }

    /** Tells the listeners of {@link #whenServingChanges} if a verdict has begun or ended. */
    void updateServing() {
        defragmentations.setOutvoted(quarantine.isOutvotedAlone());
    }

    @Override
    public void whenServingChanges(Consumer<Boolean> listener) {
        defragmentations.whenServingChanges(listener);
    }

    @Override
    public String clusterVersion() {
        String version = membership.clusterVersion();
        return version.isEmpty() ? "not_decided" : version;
    }

    @Override
    public String storageVersion() {
        return membership.storageVersion();
    }
}
