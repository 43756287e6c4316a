/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.replication;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.message.KvResponseParts;
import dev.quorate.api.message.RequestText;
import dev.quorate.api.message.ResponseMessages;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.platform.Metrics;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.CommandKind;
import java.time.Duration;
import java.util.Locale;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs and counts commands and reads that took longer than {@code --warning-apply-duration}. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/txn/util.go}.
 */
@API(status = API.Status.INTERNAL)
public final class SlowRequests {
    private static final Logger LOG = LoggerFactory.getLogger(SlowRequests.class);

    private final long expectedNanos;
    private final Metrics.Counter slow;

    public SlowRequests(Duration expected, Metrics metrics) {
        expectedNanos = expected.toNanos();
        slow = metrics.counter(
                "etcd_server_slow_apply_total",
                "The total number of slow apply requests (likely overloaded from slow disk).");
    }

    /** Returns whether a duration has to be logged. The only method that the path of fast requests calls. */
    public boolean isSlow(long nanos) {
        return nanos > expectedNanos;
    }

    /**
     * Logs a slow command.
     *
     * @param nanos time that the command took
     * @param kind kind of the command
     * @param request its request
     * @param context context in which it was applied
     * @param outcome the response or the exception; null for neither
     */
    public void logCommand(
            long nanos, CommandKind kind, Object request, CommandContext context, @Nullable Object outcome) {
        log(nanos, "", textOf(context.header(), kind, request), outcome);
    }

    void logRead(long nanos, RangeRequest request, Object outcome) {
        log(nanos, "read-only range ", RequestText.of(request), outcome);
    }

    void logRead(long nanos, TxnRequest request, Object outcome) {
        log(nanos, "read-only txn ", RequestText.of(request), outcome);
    }

    private void log(long nanos, String prefix, String request, @Nullable Object outcome) {
        slow.add(1);
        LoggingEventBuilder event = LOG.atWarn()
                .addKeyValue("took", DurationText.format(nanos))
                .addKeyValue("expected-duration", DurationText.format(expectedNanos))
                .addKeyValue("prefix", prefix)
                .addKeyValue("request", request)
                .addKeyValue("response", responseText(outcome, !prefix.isEmpty()));
        if (outcome instanceof EtcdException failure) {
            event = event.addKeyValue("error", PeerErrorMessages.messageOf(failure)); // as etcd names it internally
        }
        event.log("apply request took too long");
    }

    private static String textOf(CommandHeader header, CommandKind kind, Object request) {
        String fields = "ID:" + Long.toUnsignedString(header.id())
                + (header.username().isEmpty()
                        ? ""
                        : " username:\"" + header.username() + "\" auth_revision:" + header.authRevision());
        if (request instanceof PutRequest put) {
            return "header:<" + fields + "> put:<" + RequestText.of(put) + ">";
        } else if (request instanceof TxnRequest txn) {
            return "header:<" + fields + "> txn:<" + RequestText.of(txn) + ">";
        } else if (request instanceof LeaseGrantRequest grant) {
            return String.format(
                    Locale.ROOT,
                    "header:<%s> lease_grant:<ttl:%d-second id:%016x>",
                    fields,
                    grant.ttlSeconds(),
                    grant.id());
        } else if (request instanceof RangeRequest range) {
            return "header:{" + fields + "} range:{" + RequestText.of(range) + "}";
        } else if (request instanceof DeleteRangeRequest deletion) {
            return "header:{" + fields + "} delete_range:{" + RequestText.of(deletion) + "}";
        } else if (request instanceof CompactionRequest compaction) {
            return "header:{" + fields + "} compaction:{revision:" + compaction.revision()
                    + (compaction.physical() ? " physical:true}" : "}");
        }
        return "header:<" + fields + "> " + kind.label(); // its content may be a secret
    }

    private static String responseText(@Nullable Object outcome, boolean readOnly) {
        if (outcome instanceof CompactionResponse compaction) {
            ProtoWriter writer = new ProtoWriter(64);
            ResponseMessages.write(writer, compaction);
            return "size:" + writer.size();
        }
        if (!(outcome instanceof ResponseOp response)) {
            return "";
        }
        String counts = "";
        if (readOnly && response instanceof RangeResponse range) {
            counts = countOf(range) + " ";
        } else if (readOnly && response instanceof TxnResponse txn) {
            counts = txn.responses().stream()
                    .map(op -> op instanceof RangeResponse range ? countOf(range) : "")
                    .collect(Collectors.joining(" ", "responses:<", "> "));
        }
        return counts + "size:" + KvResponseParts.encode(response).lengthBytes();
    }

    private static String countOf(RangeResponse response) {
        return "range_response_count:" + response.kvs().size();
    }
}
