/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.message.RequestText;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.SortTarget;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.LeaseMethods;
import dev.quorate.api.rpc.Method;
import dev.quorate.api.transport.CallMonitoring;
import dev.quorate.api.transport.ClientEvents;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Describes unary calls for the log. Transports log calls that took longer than
 * {@code --warning-unary-request-duration} as a warning, and all others with log level debug. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code logUnaryRequestStats} in {@code server/etcdserver/api/v3rpc/interceptor.go}.
 */
@API(status = API.Status.INTERNAL)
public final class CallStats {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern(
                    "yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    private static final int LIST_BYTES = 1 << 20;
    private static final int HUGE_LIST_BYTES = 8 << 20;
    private static final int LIST_KEYS = 5000;

    private final ClientEvents clients;
    private final Clock clock;
    private final long expectedNanos;

    /**
     * Creates an object for one transport.
     *
     * @param monitoring the limit for fast calls
     */
    public CallStats(CallMonitoring monitoring) {
        clients = monitoring.clients();
        clock = monitoring.clock();
        expectedNanos = monitoring.slowCall().toNanos();
    }

    /**
     * Returns the time at which a call starts.
     *
     * @return nanoseconds for the other methods
     */
    public long now() {
        return clock.monotonicNanos();
    }

    /**
     * Returns whether a call has taken longer than expected.
     *
     * @param startNanos time at which it started
     * @return true for a warning
     */
    public boolean isSlow(long startNanos) {
        return clock.monotonicNanos() - startNanos > expectedNanos;
    }

    /** Reports a failed call. Those of administration are left out, since tools try them to learn what they may do. */
    public void failed(String rpc, Caller caller, Bytes request, String error) {
        if (rpc.startsWith("etcdserverpb.KV/")) {
            clients.rejected(caller, error, firstKey(rpc, request));
        } else if (rpc.equals(LeaseMethods.GRANT.name())) {
            clients.rejected(caller, error, Bytes.EMPTY);
        }
    }

    /** Reports a read that is huge, or that is slow and has read a large range at once. Cheap for other calls. */
    public void answered(String rpc, Caller caller, boolean slow, Bytes request, @Nullable Object response, int bytes) {
        boolean expensive =
                bytes >= HUGE_LIST_BYTES && (response instanceof RangeResponse || response instanceof TxnResponse);
        if (slow && response instanceof RangeResponse range && (bytes >= LIST_BYTES || range.count() >= LIST_KEYS)) {
            RangeRequest read = KvMethods.RANGE.request().decode(request);
            boolean whole = read.limit() == 0 || read.sortTarget() != SortTarget.KEY;
            expensive |= whole && !read.countOnly() && !read.range().isSingle();
        }
        if (expensive) {
            clients.listed(caller, firstKey(rpc, request), bytes);
        }
    }

    /** Returns the first key of a request without decoding the rest, which may be large or malformed. */
    private static Bytes firstKey(String rpc, Bytes request) {
        try {
            ProtoReader reader = new ProtoReader(request);
            int keyField = 1;
            if (rpc.equals(KvMethods.TXN.name()) && reader.next()) {
                keyField = reader.field() == 1 ? 3 : 1; // a compare, or else an operation around its request
                reader = reader.message();
                reader = keyField == 1 && reader.next() ? reader.message() : reader;
            }
            while (reader.next()) {
                if (reader.field() == keyField && reader.isBytes()) {
                    return reader.bytes();
                }
                reader.skip();
            }
            return Bytes.EMPTY;
        } catch (MalformedProtoException e) {
            return Bytes.EMPTY;
        }
    }

    /**
     * Counts and sizes in a log line; all -1 for requests that do not concern keys.
     *
     * @param requests number of operations that write
     * @param requestBytes size of the request; for a transaction, of its executed operations
     * @param responses number of keys read or deleted
     * @param content description of the request
     */
    private record Sizes(long requests, int requestBytes, long responses, int responseBytes, String content) {
        static final Sizes NONE = new Sizes(-1, -1, -1, -1, "");
    }

    /**
     * Describes a call that has ended.
     *
     * @param rpc name of the RPC, such as {@code etcdserverpb.KV/Put}
     * @param remote address of the client
     * @param startNanos time at which the call started
     * @param request its request, encoded; may be malformed
     * @param response its response; null if it has failed
     * @param responseBytes size of the encoded response; 0 if it has failed
     * @return names and values for the log line {@code request stats}, in order
     */
    public Map<String, Object> describe(
            String rpc, String remote, long startNanos, Bytes request, @Nullable Object response, int responseBytes) {
        long nanos = clock.monotonicNanos() - startNanos;
        Sizes sizes;
        try {
            sizes = sizesOf(rpc, request, response, responseBytes);
        } catch (MalformedProtoException e) {
            sizes = new Sizes(0, request.length(), 0, responseBytes, "malformed request: " + e.getMessage());
        }
        Map<String, Object> values = new LinkedHashMap<>();
        values.put(
                "start time",
                TIME.format(Instant.ofEpochMilli(clock.wallMillis() - TimeUnit.NANOSECONDS.toMillis(nanos))));
        values.put("time spent", DurationText.format(nanos));
        values.put("remote", remote);
        values.put("response type", "/" + rpc);
        values.put("request count", sizes.requests());
        values.put("request size", sizes.requestBytes());
        values.put("response count", sizes.responses());
        values.put("response size", sizes.responseBytes());
        values.put("request content", sizes.content());
        return values;
    }

    private static Sizes sizesOf(String method, Bytes encoded, @Nullable Object response, int responseBytes) {
        int size = encoded.length();
        if (method.equals(KvMethods.RANGE.name())) {
            long count = response instanceof RangeResponse range ? range.count() : 0;
            return new Sizes(0, size, count, responseBytes, textOf(KvMethods.RANGE, encoded));
        } else if (method.equals(KvMethods.PUT.name())) {
            return new Sizes(1, size, 0, responseBytes, textOf(KvMethods.PUT, encoded));
        } else if (method.equals(KvMethods.DELETE_RANGE.name())) {
            long count = response instanceof DeleteRangeResponse deletion ? deletion.deleted() : 0;
            return new Sizes(0, size, count, responseBytes, textOf(KvMethods.DELETE_RANGE, encoded));
        } else if (method.equals(KvMethods.TXN.name())) {
            return sizesOf(KvMethods.TXN.request().decode(encoded), response, responseBytes);
        }
        return Sizes.NONE;
    }

    private static String textOf(Method<? extends RequestOp, ?> method, Bytes request) {
        return RequestText.of(method.request().decode(request));
    }

    private static Sizes sizesOf(TxnRequest request, @Nullable Object response, int responseBytes) {
        List<RequestOp> executed = List.of();
        int executedBytes = 0;
        if (response instanceof TxnResponse txn) {
            executed = txn.succeeded() ? request.success() : request.failure();
            ProtoReader operations =
                    new ProtoReader(KvMethods.TXN.request().encode(new TxnRequest(List.of(), executed, List.of())));
            while (operations.next()) {
                executedBytes += operations.message().remaining();
            }
        }
        return new Sizes(executed.size(), executedBytes, 0, responseBytes, RequestText.of(request));
    }
}
