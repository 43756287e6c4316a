/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.migrate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.model.V2Layout;
import dev.quorate.api.text.KeyText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.client.PagedRange;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Progress;
import dev.quorate.migrate.live.LiveCopy;
import dev.quorate.migrate.live.LiveTarget;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores a live copy in a cluster with the v3 API, and changes no key of another client. Not thread-safe.
 *
 * <p>Each transaction also writes two keys. Copied keys begin with a slash, so they are different ones.
 *
 * <pre>
 * quorate.migrate-v2           the position of the last job, as a number. Deleting it ends all jobs
 * quorate.migrate-v2PREFIX     the {@link SavedJob} of a prefix
 * </pre>
 *
 * <p>Within a run, each transaction compares the mod revisions of its keys with those that the copy has produced.
 * Between runs, the checksum in the job shows each put and each deletion of another client. It is the sum of a hash of
 * key and mod revision over all keys of the copy. Keys of the transaction that stores it count with the revision 0,
 * since theirs is not known yet. Keys with a lease of the copy do not count, since they expire.
 *
 * <p>The markers of directories are not keys of the copy. The first transaction of a run is preceded by the deletion of
 * those that an earlier run has left, since their directories may have lost their TTLs.
 */
final class KvTarget implements LiveTarget {
    static final Bytes POSITION = Bytes.utf8("quorate.migrate-v2");

    private final Client client;
    private final Console console;
    private final Bytes prefix;
    private final Bytes jobKey;
    private final CopyLeases leases;
    private final Map<Bytes, Written> own = new HashMap<>();
    private boolean markersDeleted;
    private long checksum;
    private long jobRevision;
    private long position = -1;
    private @Nullable Job saved;
    private @Nullable Job job;

    /** Last write of a key. */
    private record Written(long revision, long lease) {}

    /** Creates a target, which needs a call of {@link #load}. */
    KvTarget(Client client, Console console, Bytes prefix) {
        this.client = client;
        this.console = console;
        this.prefix = prefix;
        this.jobKey = POSITION.concat(prefix);
        this.leases = new CopyLeases(hash(jobKey, 0));
    }

    /**
     * Reads the state of the copy. Changes nothing.
     *
     * @throws IllegalArgumentException if a key with the prefix is not as this job has left it
     */
    void load() {
        RangeResponse response = client.range(RangeRequest.of(KeyRange.prefix(POSITION)));
        Map<Bytes, KeyValue> progress = new TreeMap<>();
        response.kvs().forEach(each -> progress.put(each.key(), each));
        KeyValue number = progress.get(POSITION);
        KeyValue named = progress.get(jobKey);
        if (number != null) {
            SavedJob.decodeIndex(number);
        }
        SavedJob state = named == null ? null : SavedJob.decode(named);
        jobRevision = named == null ? 0 : named.modRevision();
        read(each -> {
            remember(each.key().compact(), new Written(each.modRevision(), each.lease()));
        });
        if (own.isEmpty()) {
            return;
        }
        if (number == null) {
            throw foreign(own.keySet().iterator().next());
        }
        if (state != null && jobRevision >= number.createRevision()) {
            checkUnchanged(state);
            position = state.index();
            saved = new Job(state.cluster(), prefix, state.ttl());
            return;
        }
        for (KeyValue other : progress.values()) {
            Bytes key = other.key();
            if (!key.equals(POSITION)
                    && other.modRevision() >= number.createRevision()
                    && (key.startsWith(jobKey) || jobKey.startsWith(key))) {
                throw refusal("the new cluster has keys with this prefix, and a copy with the overlapping prefix "
                        + KeyText.of(key.slice(POSITION.length(), key.length())));
            }
        }
        position = positionFromHistory(number.createRevision());
    }

    private void checkUnchanged(SavedJob state) {
        long sum = 0;
        for (Map.Entry<Bytes, Written> each : own.entrySet()) {
            Written written = each.getValue();
            if (written.revision() > jobRevision) {
                throw foreign(each.getKey());
            }
            sum += share(each.getKey(), written.revision() == jobRevision ? new Written(0, written.lease()) : written);
        }
        if (sum != state.checksum()) {
            throw refusal("another client has written or deleted keys of the copy in the new cluster");
        }
    }

    /**
     * Takes over a copy that has a position but no job. A key is of that copy if its transaction also wrote the
     * position, which the history of the position shows.
     *
     * @param firstRevision create revision of the position
     * @return the position after the last of these transactions
     */
    private long positionFromHistory(long firstRevision) {
        Map<Long, Bytes> transactions = new TreeMap<>();
        own.forEach((key, written) -> transactions.put(written.revision(), key));
        long index = -1;
        for (Map.Entry<Long, Bytes> each : transactions.entrySet()) {
            long revision = each.getKey();
            List<KeyValue> found = revision < firstRevision ? List.of() : positionAt(revision);
            if (found.isEmpty() || found.get(0).modRevision() != revision) {
                throw foreign(each.getValue());
            }
            index = SavedJob.decodeIndex(found.get(0));
        }
        return index;
    }

    private List<KeyValue> positionAt(long revision) {
        try {
            return client.range(RangeRequest.builder(KeyRange.single(POSITION))
                            .revision(revision)
                            .build())
                    .kvs();
        } catch (EtcdException e) {
            if (e.is(EtcdError.COMPACTED)) {
                throw refusal("the position in the new cluster names no job, and the history that shows which keys"
                        + " the copy has written is compacted");
            }
            throw e;
        }
    }

    private IllegalArgumentException foreign(Bytes key) {
        return new IllegalArgumentException("the new cluster has the key " + KeyText.of(key)
                + " already, and not from a running copy; nothing was changed. To keep its keys, run one copy per v2"
                + " directory, each with its --prefix. " + remedy());
    }

    private IllegalArgumentException refusal(String reason) {
        return new IllegalArgumentException(reason + "; nothing was changed. " + remedy());
    }

    private String remedy() {
        return "If no client uses the keys with the prefix " + KeyText.of(prefix)
                + " in the new cluster, save them with \"export --skip-leased=false\", delete them and copy again";
    }

    /** Reads the keys with the prefix and their values. A read of only keys would not show their leases. */
    private void read(Consumer<KeyValue> consumer) {
        new PagedRange(client, KeyRange.prefix(prefix), false).forEach(new Progress(console, "read"), consumer);
    }

    @Override
    public long position() {
        return position;
    }

    @Override
    public @Nullable Job job() {
        return saved;
    }

    @Override
    public boolean authEnabled() {
        try {
            return client.auth(Auth::status).enabled();
        } catch (EtcdException e) {
            if (e.is(EtcdError.PERMISSION_DENIED)) {
                return true; // only root may ask
            }
            if (e.code() == StatusCode.UNIMPLEMENTED) {
                return false; // etcd 3.4 cannot say
            }
            throw e;
        }
    }

    @Override
    public void forEachKey(Consumer<Bytes> keys) {
        forEachEntry(entry -> keys.accept(entry.key()));
    }

    @Override
    public void forEachEntry(Consumer<Entry> entries) {
        read(each -> {
            Written written = own.get(each.key());
            if (written == null || written.revision() != each.modRevision()) {
                throw disturbed("the key " + KeyText.of(each.key()));
            }
            entries.accept(new Entry(each.key(), each.value(), each.lease() != 0));
        });
    }

    private IllegalStateException disturbed(String keys) {
        return new IllegalStateException("another client has changed " + keys
                + " in the new cluster during the copy; that change is kept, and the copy is not complete. "
                + remedy());
    }

    /** Sends the transaction with a condition that is false, so that the server checks size and permissions. */
    @Override
    public void prepare(Job next, List<Put> largest) {
        job = next;
        TxnRequest request = transaction(operations(largest, new long[largest.size()]), position);
        List<Compare> never = new ArrayList<>(request.compares());
        never.add(Compare.number(jobKey, CompareTarget.MOD, CompareResult.LESS, 0));
        send(new TxnRequest(never, request.success(), List.of()));
    }

    @Override
    public void put(List<Put> puts, long index) {
        if (!markersDeleted) {
            deleteMarkers();
            markersDeleted = true;
        }
        commit(operations(puts, leases.grant(client, puts)), index);
    }

    private void deleteMarkers() {
        try {
            PagedRange markers = new PagedRange(client, KeyRange.prefix(V2Layout.marker(prefix)), false);
            Stream.iterate(markers.next(), Objects::nonNull, _ -> markers.next())
                    .filter(marker -> leases.isOwn(marker.lease()))
                    .<RequestOp>map(marker -> DeleteRangeRequest.of(KeyRange.single(marker.key())))
                    .gather(Gatherers.windowFixed(LiveCopy.BATCH))
                    .forEach(deletions -> client.txn(new TxnRequest(List.of(), deletions, List.of())));
        } catch (EtcdException e) {
            if (!e.is(EtcdError.PERMISSION_DENIED)) { // such a user has written none
                throw e;
            }
        }
    }

    private static boolean isMarker(RequestOp operation) {
        return key(operation).startsWith(V2Layout.marker(Bytes.EMPTY));
    }

    private List<RequestOp> operations(List<Put> puts, long[] leaseIds) {
        List<RequestOp> operations = new ArrayList<>();
        for (int i = 0; i < leaseIds.length; i++) {
            Put put = puts.get(i);
            Bytes value = put.key().equals(put.directory())
                    ? V2Layout.migratedTtl(console.timer().wallMillis() + put.ttlSeconds() * 1000)
                    : put.value();
            operations.add(PutRequest.of(put.isDirectory() ? V2Layout.marker(put.key()) : put.key(), value)
                    .withLease(leaseIds[i]));
        }
        return operations;
    }

    @Override
    public void delete(List<KeyRange> ranges, long index) {
        List<RequestOp> operations = new ArrayList<>();
        for (KeyRange range : ranges) {
            if (!range.isSingle()) {
                throw new IllegalArgumentException("a range can contain keys of other clients");
            }
            operations.add(new DeleteRangeRequest(range, false));
        }
        commit(operations, index);
    }

    private static Bytes key(RequestOp operation) {
        return operation instanceof PutRequest put
                ? put.key()
                : ((DeleteRangeRequest) operation).range().key();
    }

    /** Adds the conditions and the progress to puts and deletions. */
    private TxnRequest transaction(List<RequestOp> changes, long index) {
        List<Compare> conditions = new ArrayList<>();
        conditions.add(Compare.number(jobKey, CompareTarget.MOD, CompareResult.EQUAL, jobRevision));
        long sum = checksum;
        for (RequestOp change : changes) {
            if (isMarker(change)) {
                continue;
            }
            Bytes key = key(change);
            Written last = own.get(key);
            long revision = last == null ? 0 : last.revision();
            conditions.add(
                    last != null && last.lease() != 0 // unchanged or expired
                            ? Compare.number(key, CompareTarget.MOD, CompareResult.LESS, revision + 1)
                            : Compare.number(key, CompareTarget.MOD, CompareResult.EQUAL, revision));
            sum += (change instanceof PutRequest put ? share(key, new Written(0, put.lease())) : 0) - share(key, last);
        }
        Job current = Objects.requireNonNull(job);
        List<RequestOp> operations = new ArrayList<>(changes);
        operations.add(PutRequest.of(POSITION, Bytes.utf8(Long.toString(index))));
        operations.add(PutRequest.of(jobKey, new SavedJob(current.cluster(), current.ttl(), index, sum).encode()));
        return new TxnRequest(conditions, operations, List.of());
    }

    private void commit(List<RequestOp> changes, long index) {
        TxnResponse response = send(transaction(changes, index));
        if (!response.succeeded()) {
            forEachEntry(entry -> {}); // names a key that was written
            throw disturbed("a key of the copy or its progress");
        }
        jobRevision = response.header().revision();
        position = index;
        saved = job;
        for (RequestOp change : changes) {
            checksum -= share(key(change), own.remove(key(change)));
            if (change instanceof PutRequest put && !isMarker(put)) {
                remember(put.key(), new Written(jobRevision, put.lease()));
            }
        }
    }

    private TxnResponse send(TxnRequest request) {
        try {
            return client.txn(request);
        } catch (EtcdException e) {
            if (e.is(EtcdError.PERMISSION_DENIED) && request.success().stream().anyMatch(KvTarget::isMarker)) {
                throw new IllegalArgumentException("cannot store the TTL of a directory: " + ErrorText.of(e)
                        + "; let --user read and write the prefix " + KeyText.of(V2Layout.marker(prefix)));
            }
            if (!ErrorText.isTooLarge(e)) {
                throw e;
            }
            PutRequest largest = request.success().stream()
                    .filter(PutRequest.class::isInstance)
                    .map(PutRequest.class::cast)
                    .max(Comparator.comparingInt(put -> put.value().length()))
                    .orElseThrow();
            throw new IllegalArgumentException(
                    "cannot store a transaction with the key " + KeyText.of(largest.key()) + ", which has "
                            + largest.value().length() + " bytes: " + ErrorText.of(e)
                            + "; raise --max-request-bytes of the new cluster and of this command",
                    e);
        }
    }

    private void remember(Bytes key, Written written) {
        own.put(key, written);
        checksum += share(key, written);
    }

    /** Returns the term of a key in the checksum. */
    private long share(Bytes key, @Nullable Written written) {
        return written == null || leases.isOwn(written.lease()) ? 0 : hash(key, written.revision());
    }

    private static long hash(Bytes key, long revision) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(ByteBuffer.allocate(Long.BYTES).putLong(revision).array());
            return ByteBuffer.wrap(digest.digest(key.toArray())).getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("each JVM has SHA-256", e);
        }
    }
}
