/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.LeaseRecord;
import dev.quorate.server.simulation.ServerRules.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Clients that hold leases. A renewed lease must live for its TTL, measured by the slowest clock from the start of the
 * renewal. Two leaders may overlap for a while, since a partitioned leader steps down late. So a lease may expire
 * earlier by that time, and a renewal may still succeed for that time after the expiry.
 */
final class LeaseClients {
    private static final long OVERLAP_NANOS = TimeUnit.MILLISECONDS.toNanos(2 * ServerSettings.ELECTION_MILLIS + 500);
    private static final int TTL_MIN_SECONDS = 3;
    private static final int TTL_SPREAD_SECONDS = 4;
    private static final int LEASES_MAX = 5; // at the same time

    private static final class Held {
        final long id;
        long ttlSeconds;
        boolean granted; // a client received the response to the grant
        boolean revoking; // a client has requested the revocation
        long safeNanos = Long.MIN_VALUE; // the lease must not expire before
        long revokedNanos = Long.MAX_VALUE; // a client received the response to the revocation
        long missedNanos = Long.MAX_VALUE; // a client was informed that the lease does not exist
        long endedNanos = Long.MAX_VALUE; // the first member has applied the revocation

        Held(long id) {
            this.id = id;
        }

        boolean isOver() {
            return endedNanos != Long.MAX_VALUE;
        }
    }

    private final ServerWorld world;
    private final Client client;
    private final Map<Long, Held> leases = new TreeMap<>();
    private final Set<Long> generated = new TreeSet<>(); // IDs that members have chosen
    private final Set<Long> ended = new TreeSet<>(); // also those of other clients
    private long nextId = 1000;
    private int renewed;
    private int expired;
    private int replacements;

    LeaseClients(ServerWorld world, Client client) {
        this.world = world;
        this.client = client;
    }

    int renewed() {
        return renewed;
    }

    int expired() {
        return expired;
    }

    private List<Held> living() {
        return leases.values().stream().filter(lease -> !lease.isOver()).toList();
    }

    /** Returns the id of a granted lease; 0 if there is none. */
    long some() {
        List<Held> known = living().stream().filter(lease -> lease.granted).toList();
        return known.isEmpty() ? 0 : known.get(world.dice(known.size())).id;
    }

    /** Sends a random request to a member. */
    void ask(ServerProcess process) {
        List<Held> living = living();
        int dice = world.dice(20);
        if (dice == 19) {
            grantWithoutId(process);
        } else if (living.isEmpty() || (dice < 3 && living.size() < LEASES_MAX)) {
            grant(process);
        } else if (dice < 15) {
            // One third of the leases is not renewed.
            List<Held> kept = living.stream().filter(lease -> lease.id % 3 != 0).toList();
            List<Held> asked = kept.isEmpty() || world.dice(10) == 0 ? List.copyOf(leases.values()) : kept;
            renew(process, asked.get(world.dice(asked.size())));
        } else if (dice < 16) {
            revoke(process, living.get(world.dice(living.size())));
        } else {
            look(process);
        }
    }

    private void grant(ServerProcess process) {
        long ttlSeconds = (long) TTL_MIN_SECONDS + world.dice(TTL_SPREAD_SECONDS);
        Held lease = new Held(++nextId);
        lease.ttlSeconds = ttlSeconds;
        leases.put(lease.id, lease);
        long asked = world.nanos();
        client.ask(
                process,
                process.services().leases().grant(new LeaseGrantRequest(ttlSeconds, lease.id)),
                answer -> {
                    lease.granted = true;
                    lives(process, lease, asked);
                },
                failure -> {});
    }

    /** Lets the member choose the ID. All these requests are equal, so only their request IDs tell them apart. */
    private void grantWithoutId(ServerProcess process) {
        String rule = "each client gets a lease of its own";
        client.ask(
                process,
                process.services().leases().grant(new LeaseGrantRequest(TTL_MIN_SECONDS, 0)),
                answer -> world.rules().require(generated.add(answer.id()), rule, process, answer.id()),
                failure -> world.rules()
                        .require(
                                !failure.is(EtcdError.LEASE_EXIST) || hasUnansweredDuplicate(process),
                                rule,
                                process,
                                failure));
    }

    /**
     * If the network duplicates a grant, and a snapshot hides the first one, the client gets the result of the second.
     */
    private boolean hasUnansweredDuplicate(ServerProcess process) {
        return process.stored().leases().stream()
                .anyMatch(
                        id -> world.rules().isGrantRepeated(id) && !leases.containsKey(id) && !generated.contains(id));
    }

    /** Records that a lease has its full TTL from a time on. */
    private void lives(ServerProcess process, Held lease, long from) {
        long time = TimeUnit.SECONDS.toNanos(lease.ttlSeconds) / 1000 * (1000 - MemberClock.DRIFT_PER_MILLE_MAX);
        lease.safeNanos = Math.max(lease.safeNanos, from + time - OVERLAP_NANOS);
        check(process, lease);
    }

    private void check(ServerProcess process, Held lease) {
        world.rules().tally.countIf(Check.LEASE_EXPIRY, !lease.revoking && lease.isOver());
        world.rules()
                .require(
                        lease.revoking || lease.endedNanos >= lease.safeNanos,
                        "a renewed lease does not expire",
                        process,
                        lease.id,
                        lease.ttlSeconds,
                        lease.endedNanos,
                        lease.safeNanos,
                        world.nanos());
    }

    private void renew(ServerProcess process, Held lease) {
        long asked = world.nanos();
        boolean granted = lease.granted;
        client.ask(
                process,
                process.services().leases().keepAlive(lease.id),
                answer -> {
                    if (answer.ttlSeconds() > 0) {
                        renewed++;
                        if (world.rules().isGrantRepeated(lease.id)) {
                            return;
                        }
                        world.rules().tally.count(Check.LEASE_RENEWAL);
                        long late = asked - OVERLAP_NANOS;
                        world.rules()
                                .require(
                                        Math.min(lease.revokedNanos, lease.missedNanos) > late
                                                && lease.endedNanos > late,
                                        "an expired lease cannot be renewed",
                                        process,
                                        lease.id,
                                        asked,
                                        lease.revokedNanos,
                                        lease.missedNanos,
                                        lease.endedNanos);
                        lives(process, lease, asked);
                    } else {
                        // It may be expiring right now.
                        lease.missedNanos = granted ? Math.min(lease.missedNanos, world.nanos()) : lease.missedNanos;
                    }
                },
                failure -> {});
    }

    /**
     * Renews the leases that have ended while a leader was paused. Its overdue timers run first, but it has not heard
     * of its successor yet. Random requests rarely arrive in that moment.
     */
    void renewEndedAt(ServerProcess resumed) {
        Set<Long> known = resumed.stored().leases();
        leases.values().stream()
                .filter(lease -> lease.endedNanos < world.nanos() - OVERLAP_NANOS && known.contains(lease.id))
                .findFirst()
                .ifPresent(lease -> {
                    resumed.runTimers();
                    if (resumed.isUp()) {
                        renew(resumed, lease);
                    }
                });
    }

    private void revoke(ServerProcess process, Held lease) {
        lease.revoking = true;
        client.ask(
                process,
                process.services().leases().revoke(lease.id),
                answer -> {
                    lease.revokedNanos = Math.min(lease.revokedNanos, world.nanos());
                    world.rules().require(lease.isOver(), "a revoked lease is deleted", process, lease.id);
                },
                failure -> {});
    }

    /** Compares the lease list of a member with its storage. */
    void look(ServerProcess process) {
        if (process.isBusy()) {
            return;
        }
        client.ask(
                process,
                process.services().leases().leases(),
                answer -> world.rules()
                        .require(
                                process.stored().leases().equals(new TreeSet<>(answer.ids())),
                                "a member lists exactly the leases in its storage",
                                process,
                                answer.ids(),
                                process.stored().leases()),
                failure -> {});
    }

    /** Requests the keys of all leases. Called while no client writes. */
    void askForKeys(ServerProcess process) {
        for (long id : process.stored().leases()) {
            client.ask(
                    process,
                    process.services().leases().timeToLive(id, true),
                    answer -> checkKeys(process, answer),
                    failure -> {});
        }
    }

    private void checkKeys(ServerProcess process, LeaseTimeToLiveResponse answer) {
        if (answer.grantedTtlSeconds() == 0 || process.isBusy()) {
            return; // expired
        }
        List<Bytes> expected =
                world.revisions().keysOf(answer.id(), world.revisions().last());
        Held lease = leases.get(answer.id());
        if (lease == null || lease.isOver()) {
            return;
        }
        world.rules().tally.count(Check.LEASE_KEYS);
        world.rules()
                .require(
                        expected.equals(answer.keys()),
                        "a lease lists exactly its attached keys",
                        process,
                        answer.id(),
                        answer.keys(),
                        expected);
    }

    /** Called when a member has applied a revocation. The keys of the lease must be deleted in the same batch. */
    void ended(ServerProcess process, long id, long revision) {
        List<Bytes> left = world.revisions().keysOf(id, revision);
        world.rules().require(left.isEmpty(), "a lease and its keys are deleted together", process, id, revision, left);
        ended.add(id);
        Held lease = leases.get(id);
        if (lease != null && !lease.isOver()) {
            lease.endedNanos = world.nanos();
            expired += lease.revoking ? 0 : 1;
            check(process, lease);
        }
    }

    /** Returns whether a member has applied the end of a lease of any client. */
    boolean hasEnded(long id) {
        return ended.contains(id);
    }

    /** Returns the number of installed snapshots. */
    int replacements() {
        return replacements;
    }

    /** Called when a member has installed a snapshot. Each lease that a key refers to must exist. */
    void replaced(ServerProcess process, StorageReader rows, long revision) {
        replacements++;
        List<Long> missing = new ArrayList<>();
        for (KeyValue kv : world.revisions().range(KvClients.ALL, revision)) {
            if (kv.lease() != 0 && rows.get(Buckets.LEASE, LeaseRecord.key(kv.lease())) == null) {
                missing.add(kv.lease());
            }
        }
        world.rules()
                .require(
                        missing.isEmpty(),
                        "all attached leases exist after a snapshot installation",
                        process,
                        revision,
                        missing);
    }
}
