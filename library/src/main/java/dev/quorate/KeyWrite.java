/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.OwnKeys.Owner;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.namespace.Namespace;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One put, deletion or transaction of the user. Each of them passes through here, also with a TTL or a receipt.
 *
 * <p>A put to one of the client's {@link OwnKeys} gets its owner's lease, unless it has one. A registration adopts the
 * value. A hold fences the put, or a late one would take the key from its successor: the branch with the put becomes
 * the nested transaction {@code if guard then branch}. So the user's own conditions, and a receipt, decide first.
 */
final class KeyWrite {
    private final Context context;
    private final Map<Bytes, Owner> owners = new TreeMap<>(); // all writes lock registrations in this order
    private final Map<Bytes, Bytes> adopted = new HashMap<>();
    private volatile Map<Bytes, Long> leases = Map.of(); // of the owners, in the current attempt
    private volatile List<ClaimHold> fencedOut = List.of(); // at least one of them is lost

    private KeyWrite(Context context) {
        this.context = context;
    }

    /** Executes a write without a receipt. */
    static ResponseOp execute(Context context, Call call, RequestOp operation) {
        return run(context, operation, write -> {
            ResponseOp response = call.write(operation, kv -> write.send(kv, operation));
            write.executed(operation, response);
            return response;
        });
    }

    /**
     * Executes a write.
     *
     * @param attempt sends the operation through {@link #txn}, and calls {@link #executed}. It is repeated if the lease
     *     of a registration has ended
     */
    static <T> T run(Context context, RequestOp operation, Function<KeyWrite, T> attempt) {
        KeyWrite write = new KeyWrite(context);
        OwnKeys own = context.client().ownKeys;
        if (!own.isEmpty()) {
            putsIn(operation)
                    .forEach(
                            put -> write.owners.computeIfAbsent(put.key(), key -> own.of(context.storedKey(key), put)));
        }
        if (write.owners.isEmpty()) {
            return attempt.apply(write);
        }
        Map<Bytes, RegisteredKey> begun = new HashMap<>();
        try {
            write.owners.forEach((key, owner) -> {
                if (owner instanceof RegisteredKey registration) {
                    registration.beginWrite();
                    begun.put(key, registration);
                }
            });
            return write.repeat(attempt);
        } catch (UnknownOutcomeException e) {
            write.executed(operation, null);
            throw e;
        } finally {
            begun.forEach((key, registration) -> registration.endWrite(write.adopted.get(key)));
        }
    }

    private static Stream<PutRequest> putsIn(RequestOp operation) {
        return switch (operation) {
            case PutRequest put -> Stream.of(put);
            case TxnRequest txn ->
                Stream.concat(txn.success().stream(), txn.failure().stream()).flatMap(KeyWrite::putsIn);
            default -> Stream.empty();
        };
    }

    private <T> T repeat(Function<KeyWrite, T> attempt) {
        long deadlineNanos = context.scheduler().nanos() + context.client().limitNanos;
        while (true) {
            leases = owners.entrySet().stream()
                    .collect(Collectors.toMap(
                            Map.Entry::getKey, each -> each.getValue().lease()));
            try {
                return attempt.apply(this);
            } catch (UnknownOutcomeException e) {
                throw e;
            } catch (QuorateException e) {
                if (!fencedOut.isEmpty()) {
                    throw ClaimHold.lossOfOne(fencedOut);
                } else if (!e.is(EtcdError.LEASE_NOT_FOUND) || !replaceEndedLease(deadlineNanos)) {
                    throw e;
                }
            }
        }
    }

    /** Returns false if the missing lease is not that of an owner. The store's error does not name it. */
    private boolean replaceEndedLease(long deadlineNanos) {
        Call call = new Call(context);
        for (Map.Entry<Bytes, Owner> each : owners.entrySet()) {
            long id = leases.getOrDefault(each.getKey(), 0L);
            if (call.read(() -> context.services().leases().timeToLive(id, false))
                            .ttlSeconds()
                    < 0) {
                each.getValue().awaitLeaseAfter(id, deadlineNanos);
                return true;
            }
        }
        return false;
    }

    private CompletableFuture<? extends ResponseOp> send(Kv kv, RequestOp operation) {
        return switch (operation) {
            case PutRequest put
            when owners.get(put.key()) instanceof ClaimHold ->
                Namespace.map(
                        txn(kv, new TxnRequest(List.of(), List.of(put), List.of())),
                        done -> new PutResponse(
                                done.header(), ((PutResponse) done.responses().getFirst()).prevKv()));
            case PutRequest put -> kv.put((PutRequest) withLeases(put));
            case DeleteRangeRequest delete -> kv.deleteRange(delete);
            default -> txn(kv, (TxnRequest) operation);
        };
    }

    /** Sends a transaction that contains this write. Any thread may call this. */
    CompletableFuture<TxnResponse> txn(Kv kv, TxnRequest request) {
        if (owners.isEmpty()) {
            return kv.txn(request);
        }
        List<ClaimHold> ifTrue = holdsIn(request.success());
        if (request.compares().isEmpty()
                && soleTxn(request.success()) == null
                && !ifTrue.stream().allMatch(Hold::isHeld)) {
            return CompletableFuture.failedFuture(fenceOut(ifTrue)); // also during an outage
        }
        return Namespace.map(kv.txn((TxnRequest) withLeases(fence(request))), response -> unfence(request, response));
    }

    private List<ClaimHold> holdsIn(List<RequestOp> branch) {
        return branch.stream()
                .flatMap(KeyWrite::putsIn)
                .flatMap(put -> owners.get(put.key()) instanceof ClaimHold hold ? Stream.of(hold) : Stream.empty())
                .toList();
    }

    /** Returns the transaction that is a whole branch, as with a receipt. Its own branches get the fences. */
    private static @Nullable TxnRequest soleTxn(List<RequestOp> branch) {
        return branch.size() == 1 && branch.getFirst() instanceof TxnRequest nested ? nested : null;
    }

    private TxnRequest fence(TxnRequest txn) {
        return new TxnRequest(txn.compares(), fence(txn.success()), fence(txn.failure()));
    }

    private List<RequestOp> fence(List<RequestOp> branch) {
        List<ClaimHold> holds = holdsIn(branch);
        if (holds.isEmpty()) {
            return branch;
        }
        TxnRequest nested = soleTxn(branch);
        return List.of(
                nested != null
                        ? fence(nested)
                        : new TxnRequest(holds.stream().map(ClaimHold::fence).toList(), branch, List.of()));
    }

    /** Returns the response that a transaction would have got without its fences, or throws if one was false. */
    private TxnResponse unfence(TxnRequest txn, TxnResponse response) {
        List<RequestOp> branch = response.succeeded() ? txn.success() : txn.failure();
        List<ClaimHold> holds = holdsIn(branch);
        if (holds.isEmpty()) {
            return response;
        }
        TxnResponse inner = (TxnResponse) response.responses().getFirst();
        TxnRequest nested = soleTxn(branch);
        if (nested == null && !inner.succeeded()) {
            throw fenceOut(holds);
        }
        return new TxnResponse(
                response.header(),
                response.succeeded(),
                nested == null ? inner.responses() : List.of(unfence(nested, inner)));
    }

    /** Returns a failure with a known outcome, which {@link #repeat} replaces. */
    private EtcdException fenceOut(List<ClaimHold> holds) {
        fencedOut = holds;
        return new EtcdException(StatusCode.FAILED_PRECONDITION, "the hold of a key is lost");
    }

    private RequestOp withLeases(RequestOp operation) {
        return switch (operation) {
            case PutRequest put
            when !owners.isEmpty() && put.lease() == 0 && !put.ignoreLease() ->
                put.withLease(leases.getOrDefault(put.key(), 0L));
            case TxnRequest txn ->
                new TxnRequest(
                        txn.compares(),
                        txn.success().stream().map(this::withLeases).toList(),
                        txn.failure().stream().map(this::withLeases).toList());
            default -> operation;
        };
    }

    /**
     * Notes the values that registrations adopt.
     *
     * @param response null if it is unknown; the conditions then count as true
     */
    void executed(RequestOp operation, @Nullable ResponseOp response) {
        if (operation instanceof TxnRequest txn && !owners.isEmpty()) {
            TxnResponse known = (TxnResponse) response;
            List<RequestOp> branch = known == null || known.succeeded() ? txn.success() : txn.failure();
            for (int i = 0; i < branch.size(); i++) {
                executed(
                        branch.get(i),
                        known == null || known.responses().isEmpty()
                                ? null
                                : known.responses().get(i));
            }
        } else if (operation instanceof PutRequest put
                && !put.ignoreValue()
                && owners.get(put.key()) instanceof RegisteredKey registration) {
            long id = leases.getOrDefault(put.key(), 0L);
            if (put.lease() == 0 || put.lease() == id) {
                adopted.put(put.key(), put.value());
                if (response != null && !put.ignoreLease()) {
                    registration.storedWith(id);
                }
            }
        }
    }
}
