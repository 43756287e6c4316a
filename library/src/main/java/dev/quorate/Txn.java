/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.namespace.Namespace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apiguardian.api.API;

/**
 * A transaction: if all conditions hold, one list of operations is executed, and otherwise another, atomically and at
 * one revision.
 *
 * <pre>{@code
 * Txn.Result result = store.txn()
 *         .when(absent("owner"))
 *         .then(put("owner", "ada"), delete("vacancy"))
 *         .otherwise(get("owner"))
 *         .commit();
 * String owner = result.succeeded() ? "ada" : result.get(0).orElseThrow().text();
 * }</pre>
 *
 * <p>The static methods create the usual conditions and operations; any other {@link Compare} or {@link RequestOp}
 * works too. One list must not write a key twice.
 *
 * <p>Each method that adds something returns a new transaction, and uses this one up, so that no addition is dropped
 * unnoticed. In a loop, write {@code txn = txn.then(…)}. The last one may be committed repeatedly, by any thread.
 */
@API(status = API.Status.STABLE)
public final class Txn {
    private final Context context;
    private final TxnRequest request;
    private final List<ExpiringPut.InTxn> ttls;
    private volatile boolean extended;

    Txn(Context context) {
        this(context, new TxnRequest(List.of(), List.of(), List.of()), List.of());
    }

    private Txn(Context context, TxnRequest request, List<ExpiringPut.InTxn> ttls) {
        this.context = context;
        this.request = request;
        this.ttls = ttls;
    }

    /** Adds conditions, all of which must hold. */
    public Txn when(Compare... conditions) {
        List<Compare> all = joined(request.compares(), conditions, "condition");
        return next(new TxnRequest(all, request.success(), request.failure()));
    }

    /** Adds operations for the case that all conditions hold. */
    public Txn then(RequestOp... operations) {
        List<RequestOp> all = joined(request.success(), operations, "operation");
        return next(new TxnRequest(request.compares(), all, request.failure()));
    }

    /** Adds a {@linkplain Quorate#put(String, String, Duration) put with a TTL} to the operations of {@link #then}. */
    public Txn thenPut(String key, String value, Duration ttl) {
        return thenPut(Arguments.key(key), Arguments.utf8(value, "value"), ttl);
    }

    /** Like {@link #thenPut(String, String, Duration)}, for bytes. */
    public Txn thenPut(Bytes key, Bytes value, Duration ttl) {
        return then(put(key, value)).withTtl(true, request.success().size(), ttl);
    }

    /** Adds operations for the case that a condition does not hold. */
    public Txn otherwise(RequestOp... operations) {
        List<RequestOp> all = joined(request.failure(), operations, "operation");
        return next(new TxnRequest(request.compares(), request.success(), all));
    }

    /** Like {@link #thenPut(String, String, Duration)}, for the operations of {@link #otherwise}. */
    public Txn otherwisePut(String key, String value, Duration ttl) {
        return otherwisePut(Arguments.key(key), Arguments.utf8(value, "value"), ttl);
    }

    /** Like {@link #otherwisePut(String, String, Duration)}, for bytes. */
    public Txn otherwisePut(Bytes key, Bytes value, Duration ttl) {
        return otherwise(put(key, value)).withTtl(false, request.failure().size(), ttl);
    }

    private Txn next(TxnRequest longer) {
        requireLast();
        extended = true;
        return new Txn(context, longer, ttls);
    }

    private void requireLast() {
        if (extended) {
            throw new IllegalStateException(
                    "this Txn lacks what was added to it, because when, then and otherwise"
                            + " return a new one. Use their result, as in txn = txn.then(...), and build a shared base anew for each use");
        }
    }

    private Txn withTtl(boolean success, int index, Duration ttl) {
        List<ExpiringPut.InTxn> all = new ArrayList<>(ttls);
        all.add(new ExpiringPut.InTxn(success, index, ExpiringPut.seconds(ttl)));
        return new Txn(context, request, all);
    }

    private static <T> List<T> joined(List<T> earlier, T[] added, String name) {
        List<T> all = new ArrayList<>(earlier);
        for (T each : Arguments.present(added, name)) {
            all.add(Arguments.present(each, name));
        }
        return all;
    }

    /**
     * Executes the transaction. One that contains no write is repeated after a failure, like any read.
     *
     * @throws UnknownOutcomeException if it has failed but may take effect
     */
    public Result commit() {
        return commit(new Call(context));
    }

    /** Executes the transaction as a part of a longer call. */
    Result commit(Call call) {
        requireLast();
        context.requireOpen();
        if (request.success().isEmpty()
                && request.failure().isEmpty()
                && !request.compares().isEmpty()) {
            return new Result(checkConditions(call));
        }
        if (onlyReads(request)) {
            return new Result(call.read(() -> context.kv().txn(request)));
        }
        return new Result(context.write(() -> TaskThread.write(
                request, () -> write(call::read, leased -> (TxnResponse) KeyWrite.execute(context, call, leased)))));
    }

    /**
     * Executes the transaction once, even if responses are lost. Either branch also writes a receipt, atomically. The
     * call retries each failure that {@linkplain QuorateException#mayPass may pass}, until it knows the outcome or
     * {@linkplain QuorateBuilder#timeLimit times out}.
     *
     * <p>While the receipt exists, a call with that receipt key, from any process, changes nothing and returns the
     * first outcome. The transactions are not compared. So to try again after a failed condition, use a new receipt
     * key.
     *
     * <p>One call never writes twice, whatever the TTL. But after the receipt has expired, another call executes the
     * transaction again. Do not write or delete a receipt yourself.
     *
     * <p>The user needs the permissions to read and to write the receipt key. The receipt counts as two operations
     * towards the store's {@code max-txn-ops}.
     *
     * <p>Each receipt has its own lease. With Raft, a leader change or a restart of the cluster can extend the life of
     * all receipts, so they can pile up if that happens often. A full store still answers a repeated call.
     *
     * @param receipt a key in this namespace that identifies this one write, such as {@code "receipts/" + requestId}
     * @param receiptTtl must be longer than all retries, including the caller's own. It counts from the start of the
     *     call that writes the receipt, and is rounded like {@linkplain Quorate#put(String, String, Duration) any TTL}
     * @throws UnknownOutcomeException if the outcome is still unknown; within the TTL, call again with the same receipt
     *     key
     * @throws QuorateException if this call has changed nothing, for example because the receipt key has other data.
     *     The outcome of an earlier call then stays unknown
     * @throws IllegalArgumentException if an operation is a read, whose result a receipt cannot reproduce
     */
    public Outcome commitOnce(String receipt, Duration receiptTtl) {
        return commitOnce(Arguments.utf8(receipt, "receipt key"), receiptTtl);
    }

    /** Like {@link #commitOnce(String, Duration)}, for bytes. */
    public Outcome commitOnce(Bytes receipt, Duration receiptTtl) {
        requireLast();
        if (hasRead(request)) {
            throw new IllegalArgumentException(
                    "commitOnce returns no values, but the transaction has a read; read before or after the call");
        }
        return context.fence()
                .spare(() -> TaskThread.write(request, () -> {
                    try (OnceCall call = new OnceCall(context, receipt, receiptTtl)) {
                        TxnResponse response = call.commit(this::write);
                        return new Outcome(
                                response.succeeded(), response.header().revision());
                    }
                }));
    }

    private TxnResponse write(ExpiringPut.Grants grants, Function<TxnRequest, TxnResponse> send) {
        TxnResponse response = ExpiringPut.run(context, request, ttls, grants, send);
        (response.succeeded() ? request.success() : request.failure()).forEach(context::written);
        return response;
    }

    private TxnResponse checkConditions(Call call) {
        // The key of a guard may be outside the namespace, and so may the read that is added for it.
        Namespace namespace = new Namespace(context.storedKey(Bytes.EMPTY));
        TxnRequest check =
                linearizable(request.compares().stream().map(namespace::add).toList());
        TxnResponse response =
                call.read(() -> context.client().store.services().kv().txn(check));
        return new TxnResponse(response.header(), response.succeeded(), List.of());
    }

    /**
     * A member answers a transaction without operations from its own state, which may be outdated. An added read makes
     * it linearizable, and needs no permission beyond that for the condition.
     */
    static TxnRequest linearizable(List<Compare> conditions) {
        RangeRequest read =
                RangeRequest.builder(conditions.get(0).range()).countOnly(true).build();
        return new TxnRequest(conditions, List.of(), List.of(read));
    }

    private static boolean onlyReads(RequestOp operation) {
        return operation instanceof RangeRequest
                || (operation instanceof TxnRequest nested
                        && nested.success().stream().allMatch(Txn::onlyReads)
                        && nested.failure().stream().allMatch(Txn::onlyReads));
    }

    private static boolean hasRead(RequestOp operation) {
        return operation instanceof RangeRequest
                || (operation instanceof TxnRequest nested
                        && (nested.success().stream().anyMatch(Txn::hasRead)
                                || nested.failure().stream().anyMatch(Txn::hasRead)));
    }

    /** Returns the condition that a key exists. */
    public static Compare exists(String key) {
        return exists(Arguments.key(key));
    }

    /** Returns the condition that a key exists. */
    public static Compare exists(Bytes key) {
        return Compare.number(Arguments.key(key), CompareTarget.VERSION, CompareResult.GREATER, 0);
    }

    /** Returns the condition that a key does not exist. */
    public static Compare absent(String key) {
        return absent(Arguments.key(key));
    }

    /** Returns the condition that a key does not exist. */
    public static Compare absent(Bytes key) {
        return revisionIs(key, 0);
    }

    /** Returns the condition that a key exists and has a value. */
    public static Compare valueIs(String key, String value) {
        return valueIs(Arguments.key(key), Arguments.utf8(value, "value"));
    }

    /** Returns the condition that a key exists and has a value. */
    public static Compare valueIs(Bytes key, Bytes value) {
        return Compare.value(Arguments.key(key), CompareResult.EQUAL, Arguments.present(value, "value"));
    }

    /** Returns the condition that a key was last written at a {@linkplain Entry#revision revision}; 0 if absent. */
    public static Compare revisionIs(String key, long revision) {
        return revisionIs(Arguments.key(key), revision);
    }

    /** Returns the condition that a key was last written at a {@linkplain Entry#revision revision}; 0 if absent. */
    public static Compare revisionIs(Bytes key, long revision) {
        return Compare.number(Arguments.key(key), CompareTarget.MOD, CompareResult.EQUAL, revision);
    }

    /** Returns the operation that reads a key, for {@link Result#get}. */
    public static RangeRequest get(String key) {
        return get(Arguments.key(key));
    }

    /** Returns the operation that reads a key, for {@link Result#get}. */
    public static RangeRequest get(Bytes key) {
        return RangeRequest.of(Arguments.key(key));
    }

    /** Returns the operation that reads all keys with a prefix in one piece, for {@link Result#list}. */
    public static RangeRequest list(String prefix) {
        return list(Arguments.utf8(prefix, "prefix"));
    }

    /** Returns the operation that reads all keys with a prefix in one piece, for {@link Result#list}. */
    public static RangeRequest list(Bytes prefix) {
        return RangeRequest.of(KeyRange.prefix(Arguments.present(prefix, "prefix")));
    }

    /** Returns the operation that stores a value. */
    public static PutRequest put(String key, String value) {
        return put(Arguments.key(key), Arguments.utf8(value, "value"));
    }

    /** Returns the operation that stores a value. */
    public static PutRequest put(Bytes key, Bytes value) {
        return PutRequest.of(Arguments.key(key), Arguments.present(value, "value"));
    }

    /** Returns the operation that deletes a key. */
    public static DeleteRangeRequest delete(String key) {
        return delete(Arguments.key(key));
    }

    /** Returns the operation that deletes a key. */
    public static DeleteRangeRequest delete(Bytes key) {
        return DeleteRangeRequest.of(KeyRange.single(Arguments.key(key)));
    }

    /** Returns the operation that deletes all keys with a prefix. The empty prefix means all keys. */
    public static DeleteRangeRequest deletePrefix(String prefix) {
        return deletePrefix(Arguments.utf8(prefix, "prefix"));
    }

    /** Returns the operation that deletes all keys with a prefix. The empty prefix means all keys. */
    public static DeleteRangeRequest deletePrefix(Bytes prefix) {
        return DeleteRangeRequest.of(KeyRange.prefix(Arguments.present(prefix, "prefix")));
    }

    /** The outcome that a {@linkplain #commitOnce(String, Duration) receipt} records. Immutable. */
    public static final class Outcome {
        private final boolean succeeded;
        private final long revision;

        private Outcome(boolean succeeded, long revision) {
            this.succeeded = succeeded;
            this.revision = revision;
        }

        /** Returns whether all conditions held, so that the operations of {@link #then} were executed. */
        public boolean succeeded() {
            return succeeded;
        }

        /** Returns the revision of the writes and of the receipt. */
        public long revision() {
            return revision;
        }

        @Override
        public String toString() {
            return "Outcome[" + (succeeded ? "then" : "otherwise") + ", revision " + revision + "]";
        }
    }

    /** The outcome of a transaction. An index is the position of an operation in the list that was executed. */
    public static final class Result {
        private final TxnResponse response;

        private Result(TxnResponse response) {
            this.response = response;
        }

        /** Returns whether all conditions held, so that the operations of {@link #then} were executed. */
        public boolean succeeded() {
            return response.succeeded();
        }

        /** Returns the revision of the writes; without any, the revision that was read. */
        public long revision() {
            return response.header().revision();
        }

        /** Returns what a {@link Txn#get} has read. */
        public Optional<Entry> get(int index) {
            return Entry.first(at(index, RangeResponse.class, "read").kvs());
        }

        /** Returns what a {@link Txn#list} has read, in the order of the keys. */
        public List<Entry> list(int index) {
            return at(index, RangeResponse.class, "read").kvs().stream()
                    .map(Entry::of)
                    .toList();
        }

        /** Returns how many keys a {@link Txn#delete} or {@link Txn#deletePrefix} has deleted. */
        public long deleted(int index) {
            return at(index, DeleteRangeResponse.class, "deletion").deleted();
        }

        /** Returns the whole response of the store. */
        public TxnResponse response() {
            return response;
        }

        private <T extends ResponseOp> T at(int index, Class<T> type, String kind) {
            List<ResponseOp> all = response.responses();
            if (index < 0 || index >= all.size() || !type.isInstance(all.get(index))) {
                throw new IllegalArgumentException("the operations of " + (succeeded() ? "then()" : "otherwise()")
                        + " were executed, and have no " + kind + " at index " + index);
            }
            return type.cast(all.get(index));
        }
    }
}
