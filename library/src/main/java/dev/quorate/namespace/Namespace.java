/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.namespace;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Prefix of all keys that clients see. Adds it to requests and removes it from responses.
 *
 * <p>Source: etcd v3.7.1, {@code client/v3/namespace}.
 */
@API(status = API.Status.INTERNAL)
public record Namespace(Bytes prefix) {
    /** Value of an {@link #absolute} condition. A numeric comparison neither uses nor encodes its value. */
    private static final Bytes ABSOLUTE = Bytes.utf8("quorate:absolute");

    /** Returns the prefix that some services add to each key. */
    public static Bytes prefixOf(Services services) {
        return services instanceof NamespacedServices(Services all, Namespace namespace)
                ? prefixOf(all).concat(namespace.prefix)
                : Bytes.EMPTY;
    }

    /** Returns some services without their {@linkplain #prefixOf prefix}. */
    public static Services withoutPrefix(Services services) {
        return services instanceof NamespacedServices inner ? withoutPrefix(inner.all()) : services;
    }

    /** Returns a numeric condition with this prefix, to which no namespace adds another one. */
    public Compare absolute(Compare condition) {
        return new Compare(
                condition.target(), condition.result(), add(condition.range()), condition.number(), ABSOLUTE);
    }

    /** Returns the services in this namespace. */
    public Services of(Services all) {
        return prefix.isEmpty() ? all : new NamespacedServices(all, this);
    }

    /** Returns the leases, with only their keys in this namespace. */
    public Leases of(Leases all) {
        return new NamespacedLeases(all, this);
    }

    /** Returns the keys as etcd's proxy shows them: range streams are outside the namespace. */
    public Kv exceptRangeStreams(Kv all) {
        return new NamespacedKv(all, this, false);
    }

    /** Like {@code thenApply}, but cancelling the result cancels the call, and a failure is not wrapped. */
    public static <A, B> CompletableFuture<B> map(CompletableFuture<A> call, Function<A, B> change) {
        if (call.isDone() && !call.isCompletedExceptionally()) {
            return call.thenApply(change);
        }
        CompletableFuture<B> result = new CompletableFuture<>();
        var _ = call.thenApply(change).whenComplete((value, failure) -> {
            if (failure == null) {
                result.complete(value);
            } else {
                result.completeExceptionally(EtcdException.causeOf(failure));
            }
        });
        var _ = result.whenComplete((value, failure) -> {
            if (result.isCancelled()) {
                call.cancel(false);
            }
        });
        return result;
    }

    Bytes add(Bytes key) {
        return prefix.concat(key);
    }

    /** Adds the prefix to the range of a watcher. */
    public WatchCreateRequest add(WatchCreateRequest request) {
        return new WatchCreateRequest(
                add(request.range()),
                request.startRevision(),
                request.progressNotify(),
                request.filters(),
                request.prevKv(),
                request.watchId(),
                request.fragment());
    }

    /** Adds the prefix to a range. One without an end ends with the namespace. */
    public KeyRange add(KeyRange range) {
        Bytes end = range.end();
        if (range.isFromKey()) {
            end = KeyRange.prefix(prefix).end();
        } else if (!range.isSingle()) {
            end = prefix.concat(end);
        }
        return new KeyRange(prefix.concat(range.key()), end);
    }

    RangeRequest add(RangeRequest request) {
        return RangeRequest.builder(add(request.range()))
                .limit(request.limit())
                .revision(request.revision())
                .sort(request.sortTarget(), request.sortOrder())
                .serializable(request.serializable())
                .keysOnly(request.keysOnly())
                .countOnly(request.countOnly())
                .modRevisions(request.minModRevision(), request.maxModRevision())
                .createRevisions(request.minCreateRevision(), request.maxCreateRevision())
                .build();
    }

    PutRequest add(PutRequest request) {
        return new PutRequest(
                prefix.concat(request.key()),
                request.value(),
                request.lease(),
                request.prevKv(),
                request.ignoreValue(),
                request.ignoreLease());
    }

    DeleteRangeRequest add(DeleteRangeRequest request) {
        return new DeleteRangeRequest(add(request.range()), request.prevKv());
    }

    /** Adds the prefix to a condition, unless it is {@link #absolute}. */
    public Compare add(Compare condition) {
        return condition.target() != CompareTarget.VALUE && condition.value().equals(ABSOLUTE)
                ? condition
                : new Compare(
                        condition.target(),
                        condition.result(),
                        add(condition.range()),
                        condition.number(),
                        condition.value());
    }

    TxnRequest add(TxnRequest request) {
        List<Compare> compares = request.compares().stream().map(this::add).toList();
        return new TxnRequest(compares, add(request.success()), add(request.failure()));
    }

    private List<RequestOp> add(List<RequestOp> operations) {
        List<RequestOp> changed = new ArrayList<>();
        for (RequestOp operation : operations) {
            changed.add(
                    switch (operation) {
                        case RangeRequest range -> add(range);
                        case PutRequest put -> add(put);
                        case DeleteRangeRequest delete -> add(delete);
                        case TxnRequest txn -> add(txn);
                        case EmptyOp empty -> empty;
                    });
        }
        return changed;
    }

    /** Removes the prefix from a key that has it. */
    public Bytes remove(Bytes key) {
        return key.slice(prefix.length(), key.length());
    }

    private @Nullable KeyValue remove(@Nullable KeyValue kv) {
        return kv == null ? null : strip(kv);
    }

    KeyValue strip(KeyValue kv) {
        return new KeyValue(
                remove(kv.key()), kv.createRevision(), kv.modRevision(), kv.version(), kv.value(), kv.lease());
    }

    private KeyValues remove(KeyValues kvs) {
        return KeyValues.of(kvs.stream().map(this::strip).toList());
    }

    RangeResponse remove(RangeResponse response) {
        return new RangeResponse(response.header(), remove(response.kvs()), response.more(), response.count());
    }

    PutResponse remove(PutResponse response) {
        return new PutResponse(response.header(), remove(response.prevKv()));
    }

    DeleteRangeResponse remove(DeleteRangeResponse response) {
        return new DeleteRangeResponse(response.header(), response.deleted(), remove(response.prevKvs()));
    }

    TxnResponse remove(TxnResponse response) {
        List<ResponseOp> responses = new ArrayList<>();
        for (ResponseOp each : response.responses()) {
            responses.add(
                    switch (each) {
                        case RangeResponse range -> remove(range);
                        case PutResponse put -> remove(put);
                        case DeleteRangeResponse delete -> remove(delete);
                        case TxnResponse txn -> remove(txn);
                    });
        }
        return new TxnResponse(response.header(), response.succeeded(), responses);
    }

    /** Removes the prefix from the keys of events. */
    public WatchResponse remove(WatchResponse response) {
        List<Bytes> events = new ArrayList<>();
        for (Event event : response.events()) {
            KeyValue previous = remove(event.prevKv());
            events.add(Events.encode(
                    event.type(), strip(event.kv()).encode(), previous == null ? null : previous.encode()));
        }
        return new WatchResponse(
                response.header(),
                response.watchId(),
                response.created(),
                response.canceled(),
                response.compactRevision(),
                response.cancelReason(),
                response.fragment(),
                Events.ofEncoded(events));
    }
}
