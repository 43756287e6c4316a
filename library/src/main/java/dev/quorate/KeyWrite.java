/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.OwnKeys.Owner;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseHeader;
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
 *
 * <p>The context's {@link Fence} encloses the whole write, with the user's conditions. Only a receipt precedes it.
 */
final class KeyWrite {
    private final Context context;
    private final Map<Bytes, Owner> owners = new TreeMap<>(); // all writes lock registrations in this order
    private final Map<Bytes, Bytes> adopted = new HashMap<>();
    private volatile Map<Bytes, Long> leases = Map.of(); // of the owners, in the current attempt
    private volatile Fence fencedOut = Fence.NONE; // at least one of its holds is lost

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
     * @param attempt sends the operation through {@link #send} or {@link #sendOnce}, and calls {@link #executed}. It is
     *     repeated if the lease of a registration has ended
     */
    static <T> T run(Context context, RequestOp operation, Function<KeyWrite, T> attempt) {
        KeyWrite write = new KeyWrite(context);
        OwnKeys own = context.client().ownKeys;
        if (!own.isEmpty()) {
            putsIn(operation)
                    .forEach(
                            put -> write.owners.computeIfAbsent(put.key(), key -> own.of(context.storedKey(key), put)));
        }
        if (write.owners.isEmpty() && context.fence().isEmpty()) {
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
                    throw fencedOut.loss();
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
        if (owners.isEmpty()) {
            return sendIf(context.fence(), kv, operation);
        } else if (operation instanceof TxnRequest txn) {
            return withOwners(txn, sent -> sendIf(context.fence(), kv, sent));
        }
        return sendIf(context.fence().and(holdsIn(List.of(operation)).holds().stream()), kv, withLeases(operation));
    }

    /** Sends {@code if absent(receipt) then this write}. Any thread may call this. */
    CompletableFuture<TxnResponse> sendOnce(Kv kv, TxnRequest request) {
        Fence fence = context.fence();
        return withOwners(
                request,
                sent -> fence.isEmpty()
                        ? kv.txn(sent)
                        : Namespace.map(
                                kv.txn(new TxnRequest(
                                        sent.compares(), List.of(fence.around(sent.success())), sent.failure())),
                                response -> response.succeeded()
                                        ? new TxnResponse(
                                                response.header(),
                                                true,
                                                passed(
                                                        fence,
                                                        response.responses().getFirst()))
                                        : response));
    }

    private CompletableFuture<? extends ResponseOp> sendIf(Fence fence, Kv kv, RequestOp operation) {
        if (fence.isEmpty()) {
            return switch (operation) {
                case PutRequest put -> kv.put(put);
                case DeleteRangeRequest delete -> kv.deleteRange(delete);
                default -> kv.txn((TxnRequest) operation);
            };
        } else if (!fence.isHeld()) {
            return CompletableFuture.failedFuture(fenceOut(fence)); // also during an outage
        }
        return Namespace.map(kv.txn(fence.around(List.of(operation))), response -> {
            ResponseHeader header = response.header(); // those of nested responses are incomplete
            return switch (passed(fence, response).getFirst()) {
                case PutResponse put -> new PutResponse(header, put.prevKv());
                case DeleteRangeResponse delete -> new DeleteRangeResponse(header, delete.deleted(), delete.prevKvs());
                case TxnResponse txn -> new TxnResponse(header, txn.succeeded(), txn.responses());
                case ResponseOp other -> other;
            };
        });
    }

    /** Sends a transaction with the leases and the guards of the owners of its keys. */
    private CompletableFuture<TxnResponse> withOwners(
            TxnRequest request, Function<TxnRequest, CompletableFuture<? extends ResponseOp>> send) {
        Fence ifTrue = holdsIn(request.success());
        if (request.compares().isEmpty() && soleTxn(request.success()) == null && !ifTrue.isHeld()) {
            return CompletableFuture.failedFuture(fenceOut(ifTrue)); // also during an outage
        }
        return Namespace.map(
                send.apply((TxnRequest) withLeases(fence(request))),
                response -> unfence(request, (TxnResponse) response));
    }

    private Fence holdsIn(List<RequestOp> branch) {
        return Fence.NONE.and(branch.stream()
                .flatMap(KeyWrite::putsIn)
                .flatMap(put -> owners.get(put.key()) instanceof ClaimHold hold ? Stream.of(hold) : Stream.empty()));
    }

    /** Returns the transaction that is a whole branch, as with a receipt. Its own branches get the fences. */
    private static @Nullable TxnRequest soleTxn(List<RequestOp> branch) {
        return branch.size() == 1 && branch.getFirst() instanceof TxnRequest nested ? nested : null;
    }

    private TxnRequest fence(TxnRequest txn) {
        return new TxnRequest(txn.compares(), fence(txn.success()), fence(txn.failure()));
    }

    private List<RequestOp> fence(List<RequestOp> branch) {
        Fence holds = holdsIn(branch);
        if (holds.isEmpty()) {
            return branch;
        }
        TxnRequest nested = soleTxn(branch);
        return List.of(nested != null ? fence(nested) : holds.around(branch));
    }

    /** Returns the response that a transaction would have got without its fences, or throws if one was false. */
    private TxnResponse unfence(TxnRequest txn, TxnResponse response) {
        List<RequestOp> branch = response.succeeded() ? txn.success() : txn.failure();
        Fence holds = holdsIn(branch);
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

    /** Returns the responses of the operations within a fence, or throws if a guard was false. */
    private List<ResponseOp> passed(Fence fence, ResponseOp response) {
        if (response instanceof TxnResponse guarded && guarded.succeeded()) {
            return guarded.responses();
        }
        throw fenceOut(fence);
    }

    /** Returns a failure with a known outcome, which {@link #repeat} replaces. */
    private EtcdException fenceOut(Fence fence) {
        fencedOut = fence;
        return new EtcdException(StatusCode.FAILED_PRECONDITION, "a hold that the write needs is lost or closed");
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
