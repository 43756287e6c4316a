/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.wire.etcdserverpb.CompactionRequest;
import dev.quorate.wire.etcdserverpb.HashKVRequest;
import dev.quorate.wire.etcdserverpb.HashKVResponse;
import dev.quorate.wire.etcdserverpb.LeaseGrantRequest;
import dev.quorate.wire.etcdserverpb.LeaseLeasesRequest;
import dev.quorate.wire.etcdserverpb.LeaseLeasesResponse;
import dev.quorate.wire.etcdserverpb.LeaseRevokeRequest;
import dev.quorate.wire.etcdserverpb.LeaseStatus;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import dev.quorate.wire.etcdserverpb.ResponseHeader;
import dev.quorate.wire.mvccpb.Event;
import dev.quorate.wire.mvccpb.KeyValue;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Checks a restarted server against the responses that clients received before the crash.
 *
 * <p>Reads the events since the last check and adds them to a {@link History}. Then it checks three conditions:
 *
 * <ul>
 *   <li>Each new revision was caused by exactly one request, which was either acknowledged with this revision or has no
 *       known outcome.
 *   <li>Each response, including those of reads, agrees with the history.
 *   <li>Reads and hashes of the server agree with the history, also at old revisions.
 * </ul>
 */
final class RecoveryCheck {
    private static final int OLD_REVISIONS = 12;

    private final ManagedChannel channel;
    private final History history;
    private final Set<Long> leases;
    private final Random random;

    /**
     * Creates a check.
     *
     * @param channel connection to the server; no other client may write meanwhile
     * @param history history at the last check; this check extends it
     * @param leases leases at the last check; this check updates them
     * @param random selects the old revisions that are read
     */
    RecoveryCheck(ManagedChannel channel, History history, Set<Long> leases, Random random) {
        this.channel = channel;
        this.history = history;
        this.leases = leases;
        this.random = random;
    }

    /**
     * Checks the requests since the last check.
     *
     * @param recorded the requests and their responses
     * @param known highest revision in any response
     * @return the number of checked responses
     */
    int check(List<RecordedRequest> recorded, long known) {
        long before = history.revision();
        history.forgetEvents();
        RangeResponse all = range(History.ALL_KEYS, 0);
        long now = all.getHeader().getRevision();
        assertThat(now)
                .as("revision of the server, highest acknowledged revision %d", known)
                .isGreaterThanOrEqualTo(known);
        if (now > before) {
            history.add(Rpc.history(channel, before + 1, now));
        }
        assertThat(history.revision()).isEqualTo(now);
        findCauses(before, now, recorded);
        int checkedResponses = checkResponses(recorded);
        checkState(all.getKvsList(), recorded);
        checkLeases(recorded);
        return checkedResponses;
    }

    private RangeResponse range(ByteString key, long revision) {
        return (RangeResponse) Rpc.call(
                channel,
                RangeRequest.newBuilder()
                        .setKey(key)
                        .setRangeEnd(key.equals(History.ALL_KEYS) ? key : ByteString.EMPTY)
                        .setRevision(revision)
                        .build());
    }

    /** Finds the request that caused each new revision. */
    private void findCauses(long before, long now, List<RecordedRequest> recorded) {
        ExpectedEvents expectedEvents = new ExpectedEvents(history);
        Set<Long> explained = new HashSet<>();
        List<RecordedRequest> requestsWithoutResponse = new ArrayList<>();
        List<RecordedRequest> revocations = new ArrayList<>();
        for (RecordedRequest one : recorded) {
            if (!one.hasResponse()) {
                requestsWithoutResponse.add(one);
            } else if (one.request() instanceof LeaseRevokeRequest) {
                revocations.add(one);
            } else if (ExpectedEvents.hasEffect(one.request(), one.responseOrThrow())) {
                checkEvents(one, expectedEvents, explained);
            }
        }
        for (RecordedRequest one : revocations) { // the response of a revocation does not say whether it deleted keys
            long revision = one.revision();
            if (!explained.contains(revision) && revision > before && expectedEvents.match(one.request(), revision)) {
                explained.add(revision);
            }
        }
        for (long revision = before + 1; revision <= now; revision++) {
            if (!explained.contains(revision)) {
                long at = revision;
                RecordedRequest cause = requestsWithoutResponse.stream()
                        .filter(one -> expectedEvents.match(one.request(), at))
                        .findFirst()
                        .orElseThrow(() -> new AssertionError(
                                "revision " + at + " was caused by no request: " + history.eventsAt(at)));
                requestsWithoutResponse.remove(cause);
            }
        }
    }

    private void checkEvents(RecordedRequest one, ExpectedEvents expectedEvents, Set<Long> explained) {
        long revision = one.revision();
        assertThat(revision).as("acknowledged revision of %s", one.request()).isGreaterThan(one.revisionMin());
        assertThat(explained.add(revision))
                .as("revision %d is acknowledged only once; repeated for %s", revision, one.request())
                .isTrue();
        List<Event> expected = expectedEvents.of(one.request(), revision);
        assertThat(history.eventsAt(revision))
                .as("events of revision %d, acknowledged to %s", revision, one.request())
                .isEqualTo(expected);
    }

    private int checkResponses(List<RecordedRequest> recorded) {
        ResponseCheck responseCheck = new ResponseCheck(history);
        int count = 0;
        for (RecordedRequest one : recorded) {
            if (one.hasResponse()) {
                ResponseHeader header = Client.header(one.responseOrThrow());
                boolean stale = one.request() instanceof RangeRequest range && range.getSerializable();
                if (header != null && !stale) {
                    assertThat(header.getRevision())
                            .as("revision in the response to %s", one.request())
                            .isGreaterThanOrEqualTo(one.revisionMin());
                }
                responseCheck.check(one.request(), one.responseOrThrow());
                count++;
            }
        }
        return count;
    }

    /** Compares reads and hashes at the current and at old revisions, then compacts the history like the server. */
    private void checkState(List<KeyValue> now, List<RecordedRequest> recorded) {
        assertThat(now).as("all keys").isEqualTo(history.range(History.ALL_KEYS, History.ALL_KEYS, history.revision()));
        HashKVResponse hash = hash(0);
        long compacted = hash.getCompactRevision();
        checkCompaction(compacted, recorded);
        if (compacted > 0) {
            history.compact(compacted);
        }
        assertThat(hash.getHash())
                .as("hash at revision %d", history.revision())
                .isEqualTo(history.hash(history.revision()));
        long least = Math.max(2, compacted + 1);
        for (int i = 0; i < OLD_REVISIONS && least < history.revision(); i++) {
            long revision = least + (long) (random.nextDouble() * (history.revision() - least));
            assertThat(range(History.ALL_KEYS, revision).getKvsList())
                    .as("all keys at revision %d", revision)
                    .isEqualTo(history.range(History.ALL_KEYS, History.ALL_KEYS, revision));
            for (Event event : history.eventsAt(revision)) {
                ByteString key = event.getKv().getKey();
                KeyValue live = history.at(key, revision);
                assertThat(range(key, revision).getKvsList())
                        .as("%s at revision %d", key.toStringUtf8(), revision)
                        .isEqualTo(live == null ? List.of() : List.of(live));
            }
            if (i < 3) {
                assertThat(hash(revision).getHash())
                        .as("hash at revision %d", revision)
                        .isEqualTo(history.hash(revision));
            }
        }
    }

    private HashKVResponse hash(long revision) {
        return (HashKVResponse) Rpc.call(
                channel, HashKVRequest.newBuilder().setRevision(revision).build());
    }

    private void checkCompaction(long compacted, List<RecordedRequest> recorded) {
        Set<Long> requested = new HashSet<>(Set.of(history.compactRevision()));
        long acknowledged = history.compactRevision();
        for (RecordedRequest one : recorded) {
            if (one.request() instanceof CompactionRequest compaction) {
                requested.add(compaction.getRevision());
                if (one.hasResponse()) {
                    acknowledged = Math.max(acknowledged, compaction.getRevision());
                }
            }
        }
        assertThat(compacted)
                .as("compacted revision")
                .isGreaterThanOrEqualTo(acknowledged)
                .isIn(requested);
    }

    private void checkLeases(List<RecordedRequest> recorded) {
        Set<Long> possible = new HashSet<>(leases);
        for (RecordedRequest one : recorded) {
            if (one.request() instanceof LeaseGrantRequest grant) {
                possible.add(grant.getID());
                if (one.hasResponse()) {
                    leases.add(grant.getID());
                }
            }
        }
        for (RecordedRequest one : recorded) {
            if (one.request() instanceof LeaseRevokeRequest revoke) {
                leases.remove(revoke.getID());
                if (one.hasResponse()) {
                    possible.remove(revoke.getID());
                }
            }
        }
        LeaseLeasesResponse response = (LeaseLeasesResponse) Rpc.call(channel, LeaseLeasesRequest.getDefaultInstance());
        Set<Long> found = new HashSet<>();
        for (LeaseStatus lease : response.getLeasesList()) {
            found.add(lease.getID());
        }
        assertThat(found).as("leases").containsAll(leases);
        assertThat(possible).as("leases that may exist").containsAll(found);
        leases.clear();
        leases.addAll(found);
    }
}
