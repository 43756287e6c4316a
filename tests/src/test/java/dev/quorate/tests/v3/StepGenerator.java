/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import dev.quorate.wire.etcdserverpb.HashKVRequest;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.Supplier;

/** Generates the steps of a run from one seed. */
final class StepGenerator implements Supplier<Step> {
    /** Number of steps between restarts of the Quorate servers. */
    private static final int RESTART_STEPS = 2000;

    private final GeneratorState state;
    private final Dice dice;
    private final KvRequests kv;
    private final TxnRequests txns;
    private final LeaseRequests leases;
    private final WatchSteps watches;
    private final LockSteps locks;
    private final MemberSteps members;
    private final MalformedRequests badInput;
    private final Queue<Step> planned = new ArrayDeque<>();
    private int steps;
    private boolean restartWanted;

    StepGenerator(GeneratorState state) {
        this.state = state;
        this.dice = state.dice;
        this.kv = new KvRequests(state);
        this.txns = new TxnRequests(state, kv);
        this.leases = new LeaseRequests(state);
        this.watches = new WatchSteps(state);
        this.locks = new LockSteps(state);
        this.members = new MemberSteps(state, kv);
        this.badInput = new MalformedRequests(state, kv, txns);
    }

    @Override
    public Step get() {
        steps++;
        restartWanted |= steps % RESTART_STEPS == RESTART_STEPS * 3 / 4;
        while (planned.isEmpty()) {
            planned.addAll(locks.settle());
            if (planned.isEmpty()) {
                planned.addAll(restartWanted ? restart() : plan());
            }
        }
        return planned.remove();
    }

    /** Cancels pending participants one by one, so that their keys are deleted at all servers, and then restarts. */
    private List<Step> restart() {
        List<Step> cancellation = locks.cancel();
        if (!cancellation.isEmpty()) {
            return cancellation;
        }
        restartWanted = false;
        state.lostHashRevision = state.compactRevision;
        return List.of(
                watches.sync(),
                Step.named("restart", server -> {
                            server.cancelAll();
                            server.restart();
                            return StepResult.of("");
                        })
                        .then(result -> {
                            watches.reset();
                            locks.reset();
                        }),
                Step.call(Call.HASH_KV, HashKVRequest.getDefaultInstance()),
                hash());
    }

    private List<Step> plan() {
        boolean unsettled = locks.isUnsettled();
        int kind = dice.below(1000);
        if (kind < 230) {
            return List.of(Step.call(Call.PUT, kv.put()));
        } else if (kind < 430) {
            return List.of(Step.call(Call.RANGE, kv.range()));
        } else if (kind < 490) {
            return List.of(Step.call(Call.DELETE_RANGE, kv.delete(true)));
        } else if (kind < 690) {
            return List.of(txns.step(txns.txn()));
        } else if (kind < 700) {
            // A compaction must not remove events that watchers or pending participants have not received yet.
            return unsettled ? List.of() : List.of(watches.sync(), kv.compaction(), hash(), hash());
        } else if (kind < 730) {
            return List.of(hash());
        } else if (kind < 760) {
            return List.of(Step.call(Call.RANGE_STREAM, kv.streamed()));
        } else if (kind < 840) {
            return List.of(leases.next());
        } else if (kind < 890) {
            return locks.next();
        } else if (kind < 940) {
            return watches.next();
        } else if (kind < 955) {
            return members.next();
        } else if (kind < 958) {
            return List.of(txns.step(kv.putMany()));
        } else if (kind < 959) {
            return dice.oneIn(3) ? watches.largestValue() : watches.largeValues();
        }
        return List.of(badInput.next());
    }

    private Step hash() {
        return Step.call(Call.HASH_KV, kv.hash());
    }
}
