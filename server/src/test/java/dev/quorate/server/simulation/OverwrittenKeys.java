/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.recipe.Claim;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Keys of queues that an operator overwrites without their leases. Such a key keeps its place until the lease in its
 * name has ended. Unlike a deletion, the overwrite excuses no second holder.
 */
final class OverwrittenKeys {
    private static final Bytes VALUE = Bytes.utf8("overwritten");

    private record Owner(Application app, Claim claim) {}

    private record Target(Owner owner, long lease) {}

    private final ServerWorld world;
    private final Tally<RecipeEvent> tally;
    // Iteration order of the next three must not matter.
    private final Map<Bytes, Owner> owners = new HashMap<>(); // by the name or the value of the key
    private final Map<Bytes, Target> struck = new HashMap<>(); // by key
    private final Set<Bytes> late = new HashSet<>(); // keys that were overwritten after the end of their claims

    OverwrittenKeys(ServerWorld world, Tally<RecipeEvent> tally) {
        this.world = world;
        this.tally = tally;
    }

    /** Lets faults strike the key with this name or value, which a claim knows that it has written. */
    void offer(Bytes nameOrValue, Application app, Claim claim) {
        owners.put(nameOrValue, new Owner(app, claim));
    }

    /** Overwrites the key of a holder or a waiter. Sometimes its client crashes, and so never deletes the key. */
    void strike(ServerProcess member) {
        List<KeyValue> keys = world
                .revisions()
                .range(Holds.KEYS, world.revisions().last())
                .stream()
                .filter(key -> !isStruck(key) && (owners.containsKey(key.value()) || owners.containsKey(key.key())))
                .toList();
        if (keys.isEmpty()) {
            return;
        }
        KeyValue key = keys.get(world.dice(keys.size()));
        Owner owner = Objects.requireNonNull(owners.getOrDefault(key.value(), owners.get(key.key())));
        struck.put(key.key(), new Target(owner, key.lease()));
        Compare exists = Compare.number(key.key(), CompareTarget.CREATE, CompareResult.EQUAL, key.createRevision());
        var _ = member.services()
                .kv()
                .txn(new TxnRequest(List.of(exists), List.of(PutRequest.of(key.key(), VALUE)), List.of()));
        if (owner.app().isRemote() && world.dice(4) == 0) {
            owner.app().process.crash();
        }
    }

    /** Called for each stored change. */
    void onWrite(KeyValue key) {
        Target target = struck.get(key.key());
        if (target != null && key.value().equals(VALUE)) {
            Claim claim = target.owner().claim();
            if (claim.isHeld()) {
                tally.count(RecipeEvent.HOLDER_OVERWRITTEN);
            } else if (!claim.acquired().isDone()) {
                tally.count(RecipeEvent.WAITER_OVERWRITTEN);
            } else {
                late.add(key.key());
            }
        }
    }

    boolean isStruck(KeyValue key) {
        return struck.containsKey(key.key());
    }

    /** Returns the lease with which a key was created. */
    long leaseOf(KeyValue key) {
        Target target = struck.get(key.key());
        return target == null ? key.lease() : target.lease();
    }

    /** Returns whether a key has outlived its lease, and so is no participant any more. */
    boolean hasExpired(KeyValue key) {
        return isStruck(key) && world.leases().hasEnded(leaseOf(key));
    }

    /**
     * Returns whether the owner of a key could not delete it, because it has crashed or had already checked the key.
     */
    boolean mayRemain(KeyValue key) {
        Target target = struck.get(key.key());
        return target != null
                && (late.contains(key.key()) || target.owner().app().process.isDead());
    }
}
