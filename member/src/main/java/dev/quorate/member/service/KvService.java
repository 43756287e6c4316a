/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.alarm.Quota;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.auth.AuthState;
import dev.quorate.auth.Identity;
import dev.quorate.member.access.Access;
import dev.quorate.member.apply.Compactor;
import dev.quorate.member.apply.KeyMemory;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.apply.OperationCounts;
import dev.quorate.member.apply.PrefixQuotas;
import dev.quorate.member.apply.SpaceAlarm;
import dev.quorate.member.replication.LinearizableReads;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.replication.RequestTimes;
import dev.quorate.member.runtime.Headers;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.StoreReplacedException;
import dev.quorate.schema.Command;
import dev.quorate.server.config.Flags;
import dev.quorate.txn.TxnChecks;
import dev.quorate.txn.TxnExecutor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Serves requests on keys: validates them, proposes writes, and executes reads. Short reads run on the thread of the
 * caller, unless that is an event loop and they are likely to wait for the disk. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class KvService implements Kv {
    /** Ranges with more keys than this run on the pool for long reads. */
    private static final long SHORT_RANGE_KEYS = 100;

    /** Ranges of several keys run on the pool for long reads if they may be larger than this. */
    private static final long SHORT_RANGE_BYTES = 512 << 10;

    /** A page of a range stream ends at this fraction of the share for responses. */
    private static final int PAGES_IN_SHARE = 16;

    private final MvccStore store;
    private final TxnChecks checks;
    private final Access access;
    private final Replication replication;
    private final LinearizableReads reads;
    private final LocalCopy copy;
    private final Headers headers;
    private final QuotaAlarmer quota;
    private final KeyMemory keyMemory;
    private final PrefixQuotas prefixQuotas;
    private final Compactor compactor;
    private final StorageEngine engine;
    private final int streamChunkBytes;
    private final OperationCounts counts;
    private final RequestTimes times;
    private final ResponseReservations reservations;
    private final ResponseMemory memory;

    KvService(
            MemberState state,
            Replication replication,
            Headers headers,
            QuotaAlarmer quota,
            MemberSettings settings,
            Access access,
            LocalCopy copy) {
        this.copy = copy;
        this.store = state.store();
        this.engine = state.engine();
        this.access = access;
        this.replication = replication;
        this.reads = replication.reads();
        this.headers = headers;
        this.compactor = state.compactor();
        this.quota = quota;
        this.keyMemory = state.keyMemory();
        this.prefixQuotas = state.prefixQuotas();
        this.counts = state.counts();
        this.times = state.times();
        this.checks = new TxnChecks(settings.config().get(Flags.MAX_TXN_OPS));
        this.streamChunkBytes = settings.requestBytesMax();
        this.reservations = new ResponseReservations(store, reads);
        this.memory = ResponseMemory.UNLIMITED;
    }

    private KvService(KvService shared, Access access, ResponseMemory memory) {
        this.store = shared.store;
        this.engine = shared.engine;
        this.access = access;
        this.replication = shared.replication;
        this.reads = shared.reads;
        this.copy = shared.copy;
        this.headers = shared.headers;
        this.compactor = shared.compactor;
        this.quota = shared.quota;
        this.keyMemory = shared.keyMemory;
        this.prefixQuotas = shared.prefixQuotas;
        this.counts = shared.counts;
        this.times = shared.times;
        this.checks = shared.checks;
        this.streamChunkBytes = shared.streamChunkBytes;
        this.reservations = shared.reservations;
        this.memory = memory;
    }

    /** Returns the same service with the permissions of a caller. */
    KvService as(Access caller) {
        return new KvService(this, caller, memory);
    }

    @Override
    public Kv within(ResponseMemory reservation) {
        return new KvService(this, access, reservation);
    }

    @Override
    public CompletableFuture<RangeResponse> range(RangeRequest request) {
        try {
            checks.check(request);
        } catch (EtcdException e) {
            return CompletableFuture.failedFuture(e);
        }
        return access.unlessOutvoted(() -> read(request));
    }

    /** Reads without validating the request, also on an outvoted member. */
    CompletableFuture<RangeResponse> read(RangeRequest request) {
        counts.range();
        long start = times.now();
        Supplier<Identity> reader = access.reader();
        Supplier<CompletableFuture<RangeResponse>> read = () -> reads.readRows(
                !request.serializable(),
                access.address(),
                request,
                () -> timedRange(reader, request, start),
                () -> isShort(request));
        return request.serializable() ? whenKnown(request.revision(), read) : read.get();
    }

    /** Starts a read once this member has the login of its caller, and a revision; 0 for a linearizable read. */
    private <T> CompletableFuture<T> whenKnown(long revision, Supplier<CompletableFuture<T>> read) {
        return access.afterLogin(() -> copy.whenAt(revision, read));
    }

    /** Reads the first keys of a range until they reach a size. Checks no permission. */
    CompletableFuture<RangeResponse> page(RangeRequest request, int bytesMax) {
        counts.range();
        return access.unlessOutvoted(() -> reads.readRows(
                !request.serializable(),
                access.address(),
                request,
                () -> headers.fill(store.page(request, bytesMax)),
                () -> isShort(request)));
    }

    private RangeResponse timedRange(Supplier<Identity> reader, RangeRequest request, long startNanos) {
        long readNanos = times.now();
        try {
            RangeResponse response = permittedRange(reader, request);
            times.finished(request, startNanos, readNanos, response);
            return response;
        } catch (EtcdException e) {
            times.failed(request, startNanos, readNanos, e);
            throw e;
        }
    }

    private RangeResponse permittedRange(Supplier<Identity> reader, RangeRequest request) {
        AuthState auth = access.check(reader, request);
        RangeResponse response = headers.fill(store.<RangeResponse>read(view -> view.range(request, memory)));
        access.recheck(auth);
        return response;
    }

    private boolean isShort(RangeRequest request) {
        if (request.range().isSingle() || request.countOnly()) {
            return true;
        }
        long keysMax = Math.clamp(SHORT_RANGE_BYTES / Math.max(1, store.recordBytesMax()), 1, SHORT_RANGE_KEYS);
        boolean limited = request.limit() > 0 && request.limit() <= keysMax;
        return (limited && !scansWholeRange(request)) || store.count(request.range()) <= keysMax;
    }

    private static boolean scansWholeRange(RangeRequest request) {
        return request.sortOrder().ordinal() != 0
                || request.sortTarget().ordinal() != 0
                || request.minModRevision() != 0
                || request.maxModRevision() != 0
                || request.minCreateRevision() != 0
                || request.maxCreateRevision() != 0;
    }

    @Override
    public CompletableFuture<RangeStream> rangeStream(RangeRequest request) {
        try {
            checks.checkStream(request);
        } catch (EtcdException e) {
            return CompletableFuture.failedFuture(e);
        }
        Supplier<Identity> reader = access.reader();
        Supplier<RangeStream> read = () -> {
            AuthState auth = access.check(reader, request);
            return withHeaders(
                    store.rangeStream(request, streamChunkBytes, memory.shareBytes() / PAGES_IN_SHARE), auth);
        };
        return access.unlessOutvoted(() -> whenKnown(
                request.serializable() ? request.revision() : 0,
                () -> reads.read(!request.serializable(), read, () -> true)));
    }

    private RangeStream withHeaders(RangeStream chunks, AuthState auth) {
        return () -> {
            if (access.isOutvoted()) {
                throw EtcdException.outvoted();
            }
            try {
                RangeResponse chunk = reads.<@Nullable RangeResponse>continueRead(chunks::next);
                access.recheck(auth);
                return chunk == null || chunk.header().revision() == 0 ? chunk : headers.fill(chunk);
            } catch (StoreReplacedException e) {
                throw EtcdError.TIMEOUT_WAIT_APPLIED_INDEX.exception(); // retryable for the client
            }
        };
    }

    @Override
    public CompletableFuture<PutResponse> put(PutRequest request) {
        return access.inOrder(writer -> quota.admit(Quota.costOf(request), () -> admittedPut(request, writer)));
    }

    private CompletableFuture<PutResponse> admittedPut(PutRequest request, Access writer) {
        try {
            checks.check(request);
        } catch (EtcdException e) {
            return CompletableFuture.failedFuture(e);
        }
        Command.Put put = new Command.Put(request);
        return admit(request, () -> request.prevKv() ? propose(writer, request, put) : writer.propose(put));
    }

    /** Proposes a write if the prefix quotas and the key index have room for it. */
    private <R> CompletableFuture<R> admit(RequestOp request, Supplier<CompletableFuture<R>> proposal) {
        return prefixQuotas.hasRules()
                ? prefixQuotas.admit(
                        request, access, replication, () -> keyMemory.admit(request, access, replication, proposal))
                : keyMemory.admit(request, access, replication, proposal);
    }

    private <R> CompletableFuture<R> propose(Access writer, RequestOp request, Command<R> command) {
        memory.require();
        return reservations.propose(request, access, memory, () -> writer.propose(command, memory));
    }

    @Override
    public CompletableFuture<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
        try {
            checks.check(request);
        } catch (EtcdException e) {
            return CompletableFuture.failedFuture(e);
        }
        return access.inOrder(writer -> keyMemory.admit(
                request, access, replication, () -> propose(writer, request, new Command.DeleteRange(request))));
    }

    @Override
    public CompletableFuture<TxnResponse> txn(TxnRequest request) {
        return TxnExecutor.isReadOnly(request)
                ? txn(request, command -> propose(access, request, command))
                : access.inOrder(writer -> txn(request, command -> propose(writer, request, command)));
    }

    /** Executes a transaction, and passes it to a function if it can write. */
    CompletableFuture<TxnResponse> txn(
            TxnRequest request, Function<Command.Txn, CompletableFuture<TxnResponse>> propose) {
        return access.unlessOutvoted(() -> quota.admit(Quota.costOf(request), () -> admittedTxn(request, propose)));
    }

    private CompletableFuture<TxnResponse> admittedTxn(
            TxnRequest request, Function<Command.Txn, CompletableFuture<TxnResponse>> propose) {
        try {
            checks.check(request);
        } catch (EtcdException e) {
            return CompletableFuture.failedFuture(e);
        }
        if (TxnExecutor.isReadOnly(request)) {
            long start = times.now();
            Supplier<Identity> reader = access.reader();
            boolean serializable = TxnExecutor.isSerializable(request);
            return whenKnown(
                    serializable ? Math.max(lastRevision(request.success()), lastRevision(request.failure())) : 0,
                    () -> reads.readRows(
                            !serializable,
                            access.address(),
                            request,
                            () -> timedRead(reader, request, start),
                            () -> isShort(request)));
        }
        return admit(request, () -> propose.apply(new Command.Txn(request)));
    }

    private static long lastRevision(List<RequestOp> ranges) {
        long last = 0;
        for (RequestOp op : ranges) {
            last = Math.max(last, op instanceof RangeRequest range ? range.revision() : 0);
        }
        return last;
    }

    private TxnResponse timedRead(Supplier<Identity> reader, TxnRequest request, long startNanos) {
        try {
            TxnResponse response = permittedRead(reader, request);
            times.finished(request, startNanos, response);
            return response;
        } catch (EtcdException e) {
            times.failed(request, startNanos, e);
            throw e;
        }
    }

    private TxnResponse permittedRead(Supplier<Identity> reader, TxnRequest request) {
        AuthState auth = access.check(reader, request);
        TxnResponse response =
                counted(request, store.read(view -> headers.fill(TxnExecutor.read(view, request, memory))));
        access.recheck(auth);
        return response;
    }

    private TxnResponse counted(TxnRequest request, TxnResponse response) {
        counts.txn(request, response, true);
        return response;
    }

    /** A compare with a range reads every key of the range, so such a transaction is not short. */
    private boolean isShort(TxnRequest request) {
        return TxnExecutor.all(request.compares(), compare -> compare.range().isSingle())
                && isShort(request.success())
                && isShort(request.failure());
    }

    private boolean isShort(List<RequestOp> ranges) {
        return ranges.size() <= 4 && TxnExecutor.all(ranges, op -> op instanceof RangeRequest range && isShort(range));
    }

    @Override
    public CompletableFuture<CompactionResponse> compact(CompactionRequest request) {
        return access.asAdmin(() -> compactAsAdmin(request));
    }

    private CompletableFuture<CompactionResponse> compactAsAdmin(CompactionRequest request) {
        CompletableFuture<CompactionResponse> response = access.propose(new Command.Compaction(request));
        if (!request.physical()) {
            return response.thenApply(this::withCurrentHeader);
        }
        return response.handle((done, failure) -> {
                    // As in etcd, wait for the physical compaction of this revision even if another request started it.
                    CompletableFuture<?> removal = failure == null || isCompacted(failure)
                            ? compactor.whenDone().thenCompose(removed -> flush())
                            : CompletableFuture.completedFuture(null);
                    return removal.thenCompose(_ -> failure == null
                            ? CompletableFuture.completedFuture(withCurrentHeader(done))
                            : CompletableFuture.<CompactionResponse>failedFuture(EtcdException.causeOf(failure)));
                })
                .thenCompose(later -> later);
    }

    private CompletableFuture<?> flush() {
        return reads.runMaintenance(() -> {
            engine.flush();
            return true;
        });
    }

    private CompactionResponse withCurrentHeader(CompactionResponse done) {
        return new CompactionResponse(headers.at(store.revision()));
    }

    private static boolean isCompacted(Throwable failure) {
        return EtcdException.causeOf(failure) instanceof EtcdException known && known.is(EtcdError.COMPACTED);
    }

    /**
     * Rejects requests that exceed the storage quota, and activates the alarm {@code NOSPACE}. Source: etcd v3.7.1,
     * {@code server/etcdserver/api/v3rpc/quota.go}.
     */
    static final class QuotaAlarmer {
        /** Smaller writes are not tracked while they are pending: the reserve of the disk covers them. */
        private static final int TRACKED_BYTES_MIN = 16 << 10;

        private final Quota quota;
        private final MaintenanceService alarms;
        private final SpaceAlarm spaceAlarm;

        QuotaAlarmer(Quota quota, MaintenanceService alarms, SpaceAlarm spaceAlarm) {
            this.spaceAlarm = spaceAlarm;
            this.quota = quota;
            this.alarms = alarms;
        }

        /** Starts a write unless it is rejected, and counts a large one against the disk until it has ended. */
        <T> CompletableFuture<T> admit(long costBytes, Supplier<CompletableFuture<T>> write) {
            long tracked = costBytes < TRACKED_BYTES_MIN ? 0 : costBytes;
            long earlierBytes = tracked == 0 ? 0 : alarms.pendingBytes.getAndAdd(tracked);
            CompletableFuture<T> result = null;
            try {
                result = startIfRoom(costBytes, earlierBytes, write);
                return result;
            } finally {
                if (result == null) {
                    alarms.pendingBytes.addAndGet(-tracked);
                } else if (tracked > 0) {
                    var _ = result.whenComplete((response, failure) -> alarms.pendingBytes.addAndGet(-tracked));
                }
            }
        }

        private <T> CompletableFuture<T> startIfRoom(
                long costBytes, long pendingBytes, Supplier<CompletableFuture<T>> write) {
            String reason = costBytes == 0 ? null : alarms.refusal(costBytes, pendingBytes);
            if (reason != null) {
                return refuse(reason);
            }
            return quota.admits(costBytes)
                    ? write.get()
                    : spaceAlarm
                            .rejectsWrite(costBytes)
                            .thenCompose(full -> full ? refuse(alarms.describeFull()) : write.get());
        }

        private static <T> CompletableFuture<T> refuse(String reason) {
            return CompletableFuture.failedFuture(EtcdError.NO_SPACE.exception().refused(reason));
        }
    }
}
