/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.message.KvResponseParts;
import dev.quorate.api.message.RequestText;
import dev.quorate.api.message.ResponseMessages;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.platform.Metrics;
import dev.quorate.logging.Logs;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandHeader;
import java.time.Duration;
import java.util.Locale;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs and counts commands and reads that took longer than {@code --warning-apply-duration}. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/txn/util.go}.
 */
@API(status = API.Status.INTERNAL)
public final class SlowRequests {
    private static final Logger LOG = Logs.of(SlowRequests.class);

    private final long expectedNanos;
    private final Metrics.Counter slow;

    public SlowRequests(Duration expected, Metrics metrics) {
        expectedNanos = expected.toNanos();
        slow = metrics.counter(
                "etcd_server_slow_apply_total",
                "The total number of slow apply requests (likely overloaded from slow disk).");
    }

    /** Logs a command if it was slow. The outcome is its response or its exception. */
    public void logIfSlow(long nanos, Command<?> command, CommandContext context, @Nullable Object outcome) {
        if (nanos > expectedNanos) {
            log(nanos, "", textOf(context.header(), command), outcome);
        }
    }

    void logIfSlow(long nanos, RangeRequest request, Object outcome) {
        if (nanos > expectedNanos) {
            log(nanos, "read-only range ", RequestText.of(request), outcome);
        }
    }

    void logIfSlow(long nanos, TxnRequest request, Object outcome) {
        if (nanos > expectedNanos) {
            log(nanos, "read-only txn ", RequestText.of(request), outcome);
        }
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

    private static String textOf(CommandHeader header, Command<?> command) {
        String fields = "ID:" + Long.toUnsignedString(header.id())
                + (header.username().isEmpty()
                        ? ""
                        : " username:\"" + header.username() + "\" auth_revision:" + header.authRevision());
        return switch (command) {
            case Command.Put put -> "header:<" + fields + "> put:<" + RequestText.of(put.request()) + ">";
            case Command.Txn txn -> "header:<" + fields + "> txn:<" + RequestText.of(txn.request()) + ">";
            case Command.LeaseGrant grant ->
                String.format(
                        Locale.ROOT,
                        "header:<%s> lease_grant:<ttl:%d-second id:%016x>",
                        fields,
                        grant.request().ttlSeconds(),
                        grant.request().id());
            case Command.Range range -> "header:{" + fields + "} range:{" + RequestText.of(range.request()) + "}";
            case Command.DeleteRange deletion ->
                "header:{" + fields + "} delete_range:{" + RequestText.of(deletion.request()) + "}";
            case Command.Compaction compaction ->
                "header:{" + fields + "} compaction:{revision:"
                        + compaction.request().revision()
                        + (compaction.request().physical() ? " physical:true}" : "}");
            default -> "header:<" + fields + "> " + command.kind().label(); // its content may be a secret
        };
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
