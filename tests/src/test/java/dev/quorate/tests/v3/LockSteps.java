/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.quorate.wire.etcdserverpb.LeaseRevokeRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import dev.quorate.wire.mvccpb.KeyValue;
import dev.quorate.wire.v3electionpb.CampaignRequest;
import dev.quorate.wire.v3electionpb.LeaderKey;
import dev.quorate.wire.v3electionpb.LeaderRequest;
import dev.quorate.wire.v3electionpb.ProclaimRequest;
import dev.quorate.wire.v3electionpb.ResignRequest;
import dev.quorate.wire.v3lockpb.LockRequest;
import dev.quorate.wire.v3lockpb.UnlockRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Steps for locks and elections, with pending participants and observers.
 *
 * <p>The keys at real etcd determine which participants have to wait and which one is next. Each step therefore waits
 * only for a result that must arrive. Each name has its own participants, with one lease each.
 */
final class LockSteps {
    private static final List<String> NAMES = List.of("a/lock0", "a/lock1", "a/vote0", "a/vote1");
    private static final long FIRST_LEASE = 101;
    private static final int LEASES = 4;
    private static final int WAITERS_MAX = 4;
    private static final int OBSERVERS_MAX = 3;

    /** Number of reads after which an expected change is considered missing. */
    private static final int READS_MAX = 50_000;

    /**
     * Number of steps after a change during which compactions are avoided, so that pending participants can read the
     * history.
     */
    private static final int SETTLING_STEPS = 25;

    private final GeneratorState state;
    private final Dice dice;
    private final Map<Integer, Waiter> waiters = new TreeMap<>();
    private final Map<Integer, Observed> observers = new TreeMap<>();
    private int nextNumber;
    private boolean changed;
    private int stepsSinceChange = SETTLING_STEPS;

    /** Pending call. It completes when no key with the prefix is older than its own. */
    private record Waiter(ByteString name, ByteString key, long createRevision) {}

    private static final class Observed {
        final ByteString name;
        long modRevision;

        Observed(ByteString name) {
            this.name = name;
        }
    }

    LockSteps(GeneratorState state) {
        this.state = state;
        this.dice = state.dice;
    }

    /** Returns whether a compaction now could interfere with pending participants or observers. */
    boolean isUnsettled() {
        return ++stepsSinceChange < SETTLING_STEPS && !(waiters.isEmpty() && observers.isEmpty());
    }

    List<Step> next() {
        ByteString name = ByteString.copyFromUtf8(dice.pick(NAMES));
        boolean election = isElection(name);
        long lease = FIRST_LEASE + dice.below(LEASES + (dice.oneIn(20) ? 1 : 0));
        return switch (dice.below(14)) {
            case 0, 1 -> List.of(LeaseRequests.grant(lease, 2000 + dice.below(50)));
            case 2, 3, 4, 5 -> List.of(enter(name, lease, election));
            case 6, 7, 8 -> List.of(leave(name, lease, election));
            case 9 ->
                List.of(changing(Step.call(
                        Call.LEASE_REVOKE,
                        LeaseRevokeRequest.newBuilder().setID(lease).build())));
            case 10 -> List.of(proclaim(name));
            case 11 ->
                List.of(Step.call(
                        Call.LEADER, LeaderRequest.newBuilder().setName(name).build()));
            case 12 -> cancel();
            default -> observe(name);
        };
    }

    private Step changing(Step step) {
        return step.then(result -> {
            changed = true;
            stepsSinceChange = 0;
        });
    }

    private static ByteString prefix(ByteString name) {
        return name.concat(ByteString.copyFromUtf8("/"));
    }

    private static ByteString key(ByteString name, long lease) {
        return prefix(name).concat(ByteString.copyFromUtf8(Long.toHexString(lease)));
    }

    /** Returns the keys of the participants, the oldest first. */
    private List<KeyValue> queue(ByteString name, long createRevisionMax) {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(prefix(name))
                .setRangeEnd(name.concat(ByteString.copyFromUtf8("0")))
                .setSortOrder(RangeRequest.SortOrder.ASCEND)
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setMaxCreateRevision(createRevisionMax)
                .build();
        return state.read(request).getKvsList();
    }

    private @Nullable KeyValue leader(ByteString name) {
        List<KeyValue> queue = queue(name, 0);
        return queue.isEmpty() ? null : queue.get(0);
    }

    private Step enter(ByteString name, long lease, boolean election) {
        ByteString value = ByteString.copyFromUtf8("c" + dice.below(3));
        Message request = election
                ? CampaignRequest.newBuilder()
                        .setName(name)
                        .setLease(lease)
                        .setValue(value)
                        .build()
                : LockRequest.newBuilder().setName(name).setLease(lease).build();
        String method = election ? Call.CAMPAIGN : Call.LOCK;
        ByteString key = key(name, lease);
        List<KeyValue> queue = queue(name, 0);
        // A documented difference: on another instance or after a restart, a repeated call rewrites an unchanged key.
        // So this test repeats such a call only at once, on the same connection, and otherwise changes the key.
        if (queue.stream()
                .anyMatch(kv -> kv.getKey().equals(key)
                        && kv.getVersion() == 1
                        && (!election || kv.getValue().equals(value)))) {
            return changing(Step.call(
                    Call.PUT,
                    PutRequest.newBuilder()
                            .setKey(key)
                            .setIgnoreValue(true)
                            .setIgnoreLease(true)
                            .build()));
        }
        if (queue.isEmpty() && lease == FIRST_LEASE) {
            return changing(Step.named("twice: " + method + " {\n" + request + "}", server -> {
                server.call(Call.of(method, request));
                return server.call(Call.of(method, request));
            }));
        }
        boolean waits = !queue.isEmpty() && !queue.get(0).getKey().equals(key) && state.hasLease(lease);
        if (!waits || waiters.size() >= WAITERS_MAX) {
            return waits
                    ? Step.call(
                            Call.LEADER,
                            LeaderRequest.newBuilder().setName(name).build())
                    : changing(Step.call(method, request));
        }
        int number = nextNumber++;
        Call call = Call.of(method, request);
        return changing(Step.named("waiter " + number + ": " + method + " {\n" + request + "}", server -> {
                    PendingCall pending = server.connection().send(call);
                    server.waiting.put(number, pending);
                    return awaitKey(server, pending, key, election ? value : ByteString.EMPTY);
                }))
                .then(result -> waiters.put(
                        number,
                        new Waiter(name, key, Long.parseLong(result.text().split(" ")[1]))));
    }

    /** Waits until the key of a participant has the expected value. */
    private static StepResult awaitKey(TestServer server, PendingCall pending, ByteString key, ByteString value) {
        RangeRequest read = RangeRequest.newBuilder().setKey(key).build();
        for (int i = 0; i < READS_MAX && !pending.result().isDone(); i++) {
            RangeResponse found = server.read(read);
            if (found.getCount() == 1 && found.getKvs(0).getValue().equals(value)) {
                KeyValue kv = found.getKvs(0);
                return new StepResult(
                        "pending " + kv.getCreateRevision() + " " + kv.getModRevision() + " " + kv.getLease(),
                        List.of(found));
            }
        }
        return StepResult.of("completed at once: " + pending.await().text());
    }

    private Step leave(ByteString name, long lease, boolean election) {
        ByteString key = key(name, lease);
        if (!election) {
            return changing(Step.call(
                    Call.UNLOCK, UnlockRequest.newBuilder().setKey(key).build()));
        }
        ResignRequest.Builder resign = ResignRequest.newBuilder();
        KeyValue leader = leader(name);
        if (leader != null && !dice.oneIn(5)) {
            resign.setLeader(LeaderKey.newBuilder()
                    .setName(name)
                    .setKey(leader.getKey())
                    .setRev(leader.getCreateRevision() + (dice.oneIn(10) ? 1 : 0))
                    .setLease(leader.getLease()));
        } else if (dice.oneIn(2)) {
            resign.setLeader(
                    LeaderKey.newBuilder().setName(name).setKey(key).setRev(1).setLease(lease));
        }
        return changing(Step.call(Call.RESIGN, resign.build()));
    }

    private Step proclaim(ByteString name) {
        ProclaimRequest.Builder proclaim =
                ProclaimRequest.newBuilder().setValue(ByteString.copyFromUtf8("p" + dice.below(5)));
        KeyValue leader = leader(name);
        if (leader != null) {
            proclaim.setLeader(LeaderKey.newBuilder()
                    .setName(name)
                    .setKey(leader.getKey())
                    .setRev(leader.getCreateRevision() - (dice.oneIn(6) ? 1 : 0))
                    .setLease(leader.getLease()));
        }
        return changing(Step.call(Call.PROCLAIM, proclaim.build()));
    }

    /**
     * Cancels a participant, which deletes its key. Participants whose key is already gone are not canceled, because
     * the server could delete a newer key with the same name.
     */
    List<Step> cancel() {
        for (Map.Entry<Integer, Waiter> entry : waiters.entrySet()) {
            Waiter waiter = entry.getValue();
            RangeRequest read = RangeRequest.newBuilder().setKey(waiter.key).build();
            if (state.read(read).getKvsList().stream()
                    .anyMatch(kv -> kv.getCreateRevision() == waiter.createRevision)) {
                return List.of(cancel(entry.getKey(), read));
            }
        }
        return List.of();
    }

    private Step cancel(int number, RangeRequest read) {
        return changing(Step.named("waiter " + number + " is canceled", server -> {
                    PendingCall pending = requireNonNull(server.waiting.remove(number));
                    pending.call().cancel("canceled by the test", null);
                    RangeResponse found = server.read(read);
                    for (int i = 0; i < READS_MAX && found.getCount() > 0; i++) {
                        found = server.read(read);
                    }
                    return new StepResult("remaining keys: " + found.getKvsList(), List.of(found));
                }))
                .then(result -> waiters.remove(number));
    }

    private List<Step> observe(ByteString name) {
        if (observers.size() >= OBSERVERS_MAX) {
            int number = dice.pick(List.copyOf(observers.keySet()));
            return List.of(Step.named("observer " + number + " is canceled", server -> {
                        requireNonNull(server.observers.remove(number)).cancel();
                        return StepResult.of("");
                    })
                    .then(result -> observers.remove(number)));
        }
        if (leader(name) == null) {
            return List.of();
        }
        int number = nextNumber++;
        return List.of(changing(Step.named("observer " + number + " of " + name.toStringUtf8(), server -> {
                    server.observers.put(number, new ElectionObserver(server.connection(), name));
                    return StepResult.of("");
                }))
                .then(result -> observers.put(number, new Observed(name))));
    }

    /**
     * Returns the steps after a change: calls of participants whose turn has come must complete, and observers must
     * receive new leaders.
     */
    List<Step> settle() {
        if (!changed) {
            return List.of();
        }
        changed = false;
        List<Step> steps = new ArrayList<>();
        waiters.forEach((number, waiter) -> {
            if (queue(waiter.name, waiter.createRevision - 1).isEmpty()) {
                steps.add(changing(completion(number, waiter)).then(result -> waiters.remove(number)));
            } else {
                steps.add(Step.named(
                        "waiter " + number + " is pending",
                        server -> StepResult.of(
                                requireNonNull(server.waiting.get(number))
                                                .result()
                                                .isDone()
                                        ? "completed"
                                        : "pending")));
            }
        });
        observers.forEach((number, observed) -> {
            KeyValue leader = leader(observed.name);
            if (leader != null && leader.getModRevision() != observed.modRevision) {
                steps.add(Step.named(
                                "observer " + number + " receives revision " + leader.getModRevision(),
                                server -> requireNonNull(server.observers.get(number))
                                        .awaitRevision(leader.getModRevision()))
                        .then(result -> observed.modRevision = leader.getModRevision()));
            }
        });
        return List.copyOf(steps);
    }

    private static boolean isElection(ByteString name) {
        return name.toStringUtf8().contains("vote");
    }

    /** A waiter that has lost its key must fail at Quorate. At etcd, only a lock fails, and only without a new key. */
    private Step completion(int number, Waiter waiter) {
        RangeResponse own =
                state.read(RangeRequest.newBuilder().setKey(waiter.key).build());
        boolean election = isElection(waiter.name);
        boolean differs = own.getCount() == 0 ? election : own.getKvs(0).getCreateRevision() != waiter.createRevision;
        String error = "ERROR UNKNOWN: " + (election ? "election: not leader\n" : "mutex: session is expired\n");
        return Step.named("waiter " + number + " completes", server -> {
            StepResult result = requireNonNull(server.waiting.remove(number)).await();
            boolean wonAtEtcd =
                    server.name().equals("etcd") && !result.messages().isEmpty();
            return differs && wonAtEtcd ? StepResult.of(error) : result;
        });
    }

    /** Resets the state after all calls were canceled. */
    void reset() {
        waiters.clear();
        observers.clear();
    }
}
