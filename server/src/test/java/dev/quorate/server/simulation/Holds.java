/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.recipe.Claim;
import dev.quorate.recipe.Role;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Rules between the holders of a lock or a leadership, in all applications. */
final class Holds {
    /** Keys of all locks, elections and registrations. */
    static final KeyRange KEYS = KeyRange.prefix(Bytes.utf8("r"));

    private static final KeyRange GUARDED = KeyRange.prefix(Bytes.utf8("guarded-"));

    private record Hold(Application app, String name, Role role, Claim claim) {
        @Override
        public String toString() {
            return app.name + " with token " + claim.key().createRevision();
        }
    }

    final OverwrittenKeys overwritten;

    private final ServerWorld world;
    private final Tally<RecipeEvent> tally;
    private final List<Hold> valid = new ArrayList<>();
    private final List<Hold> over = new ArrayList<>(); // until their keys are revoked
    private final List<Hold> guarded = new ArrayList<>(); // while their keys exist
    // Iteration order of the next five must not matter.
    private final Map<String, Long> tokens = new HashMap<>(); // of the last hold of each name
    private final Map<Bytes, Long> writers = new HashMap<>(); // token of the last write of each guarded key
    private final Map<Bytes, Long> releases = new HashMap<>(); // last revision when each claim had ended, by its value
    private final Set<Long> evicted = new HashSet<>(); // leases
    private final Set<Long> leases = new HashSet<>();
    private int claims;
    private long checkedRevision = 1;

    Holds(ServerWorld world, Tally<RecipeEvent> tally) {
        this.world = world;
        this.tally = tally;
        overwritten = new OverwrittenKeys(world, tally);
    }

    /** Returns a value that no other claim has. */
    Bytes newValue() {
        return Bytes.utf8("claim" + ++claims);
    }

    /** Called when the claim with a value has reported that its key is gone. */
    void released(Bytes value) {
        releases.put(value, world.revisions().last());
    }

    boolean isEvicted(KeyValue key) {
        return evicted.contains(key.lease());
    }

    /** Returns whether an operator has deleted or overwritten a key, or is about to. */
    boolean isDisturbed(KeyValue key) {
        return isEvicted(key) || overwritten.isStruck(key);
    }

    /** Called at the moment at which a claim is acquired. */
    void acquired(Application app, String name, Role role, Claim claim) {
        KeyValue key = claim.key();
        long revision = claim.acquired().join().header().revision();
        List<KeyValue> queue = world.revisions().range(KeyRange.prefix(Bytes.utf8(name)), revision);
        app.require(
                queue.stream()
                        .anyMatch(other ->
                                other.key().equals(key.key()) && other.createRevision() == key.createRevision()),
                "a hold begins while its key exists",
                key,
                queue);
        List<KeyValue> older = queue.stream()
                .filter(other -> other.createRevision() < key.createRevision())
                .toList();
        List<KeyValue> ahead =
                older.stream().filter(other -> !overwritten.hasExpired(other)).toList();
        tally.countIf(RecipeEvent.HOLD_BEHIND_OVERWRITTEN_KEY, ahead.size() < older.size());
        app.require(
                mayShare(Stream.concat(ahead.stream().map(Holds::roleOf), Stream.of(role))
                        .toList()),
                "a hold begins when only keys that may hold with it precede it",
                key,
                queue);
        if (!isEvicted(key)) {
            Long last = role.equals(Role.LOCK) ? tokens.put(name, key.createRevision()) : tokens.get(name);
            tally.countIf(RecipeEvent.TOKENS_COMPARED, last != null);
            app.require(last == null || last < key.createRevision(), "fencing tokens only grow", key, last);
        }
        app.require(leases.add(key.lease()), "each hold has a lease of its own", key);
        if (app.spareLeases.contains(key.lease())) {
            tally.count(RecipeEvent.HOLD_WITH_SPARE_LEASE);
        }
        valid.add(new Hold(app, name, role, claim));
        guarded.add(valid.getLast());
        tally.count(app.isRemote() ? RecipeEvent.REMOTE_HOLD : RecipeEvent.EMBEDDED_HOLD);
        if (revision > key.createRevision()) {
            tally.count(RecipeEvent.HOLD_AFTER_WAIT);
        }
    }

    private static Role roleOf(KeyValue key) {
        String name = key.key().toUtf8();
        return name.contains(".permit-")
                ? Role.permit(Long.parseLong(name.substring(name.lastIndexOf('-') + 1)))
                : name.endsWith(Role.READ.suffix()) ? Role.READ : Role.LOCK;
    }

    /** Returns whether these may hold one name together. Permits must keep each of their limits. */
    private static boolean mayShare(List<Role> roles) {
        return roles.size() == 1
                || roles.stream().allMatch(Role.READ::equals)
                || roles.stream().allMatch(role -> role.isPermit() && roles.size() <= role.limit());
    }

    /** Writes the token under the guard of a claim. It does not ask whether that is held: a pause may follow. */
    void write(Application app, String name, Claim claim) {
        Bytes token = Bytes.utf8(Long.toString(claim.key().createRevision()));
        PutRequest put = PutRequest.of(GUARDED.key().concat(Bytes.utf8(name)), token);
        app.when(
                app.services.kv().txn(new TxnRequest(List.of(claim.guard()), List.of(put), List.of())),
                (response, failure) -> {
                    if (failure == null) {
                        tally.count(
                                response.succeeded() ? RecipeEvent.GUARDED_WRITE : RecipeEvent.GUARDED_WRITE_REFUSED);
                    }
                });
    }

    /** Deletes a key or revokes its lease, as an operator may. Its holder learns of that only later. */
    void evict(ServerProcess member) {
        List<KeyValue> keys = world.revisions().range(KEYS, world.revisions().last());
        if (!keys.isEmpty()) {
            KeyValue key = keys.get(world.dice(keys.size()));
            long lease = overwritten.leaseOf(key);
            evicted.add(lease);
            tally.count(RecipeEvent.EVICTION);
            var _ = world.dice(2) == 0
                    ? member.services().leases().revoke(lease)
                    : member.services().kv().deleteRange(DeleteRangeRequest.of(KeyRange.single(key.key())));
        }
    }

    /** Deletes the key of a hold, as an operator may. */
    CompletableFuture<?> evict(Application app, KeyValue key) {
        evicted.add(key.lease());
        return app.services.kv().deleteRange(DeleteRangeRequest.of(KeyRange.single(key.key())));
    }

    /** Revokes the latest spare lease of an application, as an operator may. A claim may have taken it. */
    void revokeSpareLease(Application app) {
        if (!app.spareLeases.isEmpty()) {
            long id = app.spareLeases.getLast();
            evicted.add(id);
            tally.count(RecipeEvent.SPARE_LEASE_REVOKED);
            var _ = app.services.leases().revoke(id);
        }
    }

    /** Checks the rules, after each event. */
    void check() {
        over.removeIf(
                hold -> hold.claim().revoked().isDone() || hold.app().process.isDead());
        over.forEach(hold -> hold.app().require(!hold.claim().isHeld(), "a loss is final", hold));
        valid.removeIf(hold -> hold.app().process.isDead() || (!hold.claim().isHeld() && over.add(hold)));
        guarded.removeIf(hold -> !exists(hold.claim().key()));
        requireExclusion(
                guarded.stream().filter(hold -> isTrue(hold.claim().guard())).toList(),
                "only the guards of holds that may share a name are true at one time");
        requireExclusion(
                valid.stream().filter(hold -> !isEvicted(hold.claim().key())).toList(),
                "only holds that may share a name are valid at one time");
        for (Hold hold : valid) {
            if (tally.applies(
                    RecipeEvent.EXCLUSION_CHECKED, !isEvicted(hold.claim().key()))) {
                hold.app()
                        .require(
                                exists(hold.claim().key())
                                        && !world.leases()
                                                .hasEnded(hold.claim().key().lease()),
                                "a hold ends before its lease expires",
                                hold);
            }
        }
        while (checkedRevision < world.revisions().last()) {
            world.revisions().at(++checkedRevision).forEach(row -> checkWrite(row.kv()));
        }
    }

    private void requireExclusion(List<Hold> holds, String rule) {
        for (Hold hold : holds) {
            List<Role> same = holds.stream()
                    .filter(other -> other.name().equals(hold.name()))
                    .map(Hold::role)
                    .toList();
            hold.app().require(mayShare(same), rule, holds);
            tally.countIf(
                    RecipeEvent.PERMITS_OF_DIFFERENT_LIMITS, !same.stream().allMatch(hold.role()::equals));
            tally.countIf(
                    hold.role().equals(Role.READ) ? RecipeEvent.SHARED_READ : RecipeEvent.SHARED_PERMITS,
                    same.size() > 1);
        }
    }

    /** Evaluates a comparison of a key's lease or create revision in the latest revision. */
    private boolean isTrue(Compare guard) {
        Revisions.Row row =
                world.revisions().at(guard.range().key(), world.revisions().last());
        return row != null
                && !row.tombstone()
                && guard.number()
                        == (guard.target() == CompareTarget.LEASE
                                ? row.kv().lease()
                                : row.kv().createRevision());
    }

    private void checkWrite(KeyValue kv) {
        overwritten.onWrite(kv);
        world.rules()
                .require(
                        kv.modRevision() <= releases.getOrDefault(kv.value(), Long.MAX_VALUE),
                        "a released key never returns",
                        kv);
        if (GUARDED.contains(kv.key())) {
            long token = Long.parseLong(kv.value().toUtf8());
            Long last = writers.put(kv.key(), token);
            world.rules()
                    .require(
                            last == null || last <= token,
                            "guarded writes of different holders do not interleave",
                            kv,
                            String.valueOf(last));
        }
    }

    /** Returns whether a key still exists, and is not a later one of the same name. */
    boolean exists(KeyValue key) {
        Revisions.Row row = world.revisions().at(key.key(), world.revisions().last());
        return row != null && !row.tombstone() && row.kv().createRevision() == key.createRevision();
    }

    /** Returns whether a key exists in the latest revision. */
    boolean exists(Bytes key) {
        Revisions.Row row = world.revisions().at(key, world.revisions().last());
        return row != null && !row.tombstone();
    }

    boolean hasValue(Bytes key, Bytes value) {
        return world.revisions().range(KeyRange.single(key), world.revisions().last()).stream()
                .anyMatch(found -> found.value().equals(value));
    }
}
