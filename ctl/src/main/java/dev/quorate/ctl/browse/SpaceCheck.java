/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.problem.StoreSpace;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.browse.Quotas.Quota;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Numbers;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Sums the writes of a command, and compares them with the quotas before the first one is sent. A write that exceeds
 * the store's quota raises the alarm NOSPACE, which stops the writes of all clients.
 */
@API(status = API.Status.INTERNAL)
public final class SpaceCheck {
    public static final Flag IGNORE =
            Flag.bool("ignore-quotas", "write even if the keys do not seem to fit the quotas");
    /** Size of a key that does not exist. */
    static final long MISSING = 0;

    private static final int PAGE_BYTES = 4096;
    private static final int ROW_BYTES = 56;
    /** The server's own check counts 256 bytes for each put of a transaction. */
    private static final int TRANSACTION_BYTES = 128 * 256;
    /** Updates that add at most this to a key may fill a prefix to twice its limit. */
    private static final int SMALL_UPDATE_BYTES = 1024;

    private final Session session;
    private final Client client;
    private final Console console;
    private final Quotas quotas;
    private final Map<Bytes, Growth> prefixes = new HashMap<>();
    private long storeBytes;
    private long transaction;

    /** Reason why the writes do not fit, with its remedy. The commands are empty if no command helps. */
    public record Shortage(String cause, String remedy, String commands) {
        public boolean compacts() {
            return commands.contains("quoratectl compact");
        }

        /** Returns the text with its commands. {@code next} is the command that then writes the keys, or empty. */
        public String advice(String next) {
            String all = commands + (commands.isEmpty() || next.isEmpty() ? "" : " && ") + next;
            return cause + ". " + remedy
                    + (all.isEmpty() ? "" : (commands.isEmpty() ? ", and then run `" : ", run `") + all + "`");
        }
    }

    /** Growth of a prefix, and its peak at the end of an earlier transaction. */
    private static final class Growth {
        long keys;
        long bytes;
        long keysPeak;
        long bytesPeak;
        long transaction;
        boolean large;
    }

    public SpaceCheck(Session session, Client client, Console console) {
        this.session = session;
        this.client = client;
        this.console = console;
        this.quotas = new Quotas(session, client, console);
    }

    /** Returns the prefixes of a key whose quotas reject writes. */
    List<Bytes> limitsOf(Bytes key) {
        return quotas.rules.stream()
                .filter(Quota::rejects)
                .map(rule -> rule.scopeOf(key))
                .filter(Objects::nonNull)
                .distinct()
                .toList();
    }

    /** Returns the bytes of key and value, or {@link #MISSING} if the key does not exist. */
    public static long stored(KeyValue state) {
        return state.version() != 0
                ? (long) state.key().length() + state.value().length()
                : MISSING;
    }

    /** Counts a write. {@code before} and {@code after} are the bytes of key and value, or {@link #MISSING}. */
    public void add(Bytes key, long before, long after) {
        if (after != MISSING) {
            // bbolt needs the most space: it fills pages to 90 %, with at least two rows, and rounds up to whole pages.
            long row = after + ROW_BYTES;
            long rows = Math.max(2, PAGE_BYTES * 9 / 10 / row);
            storeBytes += (rows * row / PAGE_BYTES + 1) * PAGE_BYTES / rows;
        } else if (storeBytes > 0) { // the server admits deletions even if it is full
            storeBytes += key.length() + ROW_BYTES;
        }
        for (Bytes prefix : limitsOf(key)) {
            Growth growth = prefixes.computeIfAbsent(prefix, first -> new Growth());
            if (growth.transaction != transaction) {
                growth.keysPeak = Math.max(growth.keysPeak, growth.keys);
                growth.bytesPeak = Math.max(growth.bytesPeak, growth.bytes);
                growth.transaction = transaction;
            }
            growth.keys += Long.signum(after) - Long.signum(before);
            growth.bytes += after - before;
            growth.large |= before == MISSING || after - before > SMALL_UPDATE_BYTES;
        }
    }

    public void endTransaction() {
        transaction++;
    }

    /** Returns the estimated growth of the store, with 5 % for the engine's inner pages. */
    public long bytes() {
        return storeBytes + storeBytes / 20;
    }

    /**
     * Returns why the writes do not fit, or null if they fit or the quotas are unknown.
     *
     * @param rehearsedBytes size of a put that the command lets the server check, but does not execute
     */
    public @Nullable Shortage shortage(long rehearsedBytes) {
        for (Quota quota : quotas.usage(prefixes.keySet())) {
            Growth growth = prefixes.getOrDefault(quota.prefix(), new Growth());
            long keys = Math.max(growth.keysPeak, growth.keys);
            long bytes = Math.max(growth.bytesPeak, growth.bytes);
            if (quota.rejects()
                    && (exceeds(quota.keys(), keys, quota.keysMax())
                            || exceeds(quota.bytes(), bytes, (growth.large ? 1 : 2) * quota.bytesMax()))) {
                return new Shortage(
                        "the writes add " + keys + " keys and " + Numbers.size(bytes) + ", which exceeds the "
                                + quota.describe(),
                        "Raise that limit in --prefix-quota-file on all members",
                        "");
            }
        }
        try {
            return storeBytes + rehearsedBytes == 0
                    ? null
                    : storeShortage(Math.max(bytes(), rehearsedBytes) + TRANSACTION_BYTES);
        } catch (IOException | NumberFormatException e) {
            console.err().println("warning: cannot check that the keys fit the store's quota: " + FailureText.of(e));
            return null;
        }
    }

    private static boolean exceeds(long used, long added, long limit) {
        return limit >= 0 && added > 0 && used + added > limit;
    }

    private @Nullable Shortage storeShortage(long needed) throws IOException {
        StatusResponse status;
        try {
            status = client.maintenance(Maintenance::status);
        } catch (EtcdException e) {
            status = null; // etcd may show its status only to root
        }
        // Before 3.6, the status of etcd lacks the quota.
        String page = status == null || status.dbSizeQuotaBytes() == 0 ? session.page("/metrics", "") : "";
        long quota = status != null && status.dbSizeQuotaBytes() != 0
                ? status.dbSizeQuotaBytes()
                : metric(page, "etcd_server_quota_backend_bytes");
        long size = status != null ? status.dbSizeBytes() : metric(page, "etcd_mvcc_db_total_size_in_bytes");
        if (quota <= 0 || size + needed < quota) {
            return null;
        }
        String text = "the writes need about " + Numbers.size(needed) + ", but the store's quota of "
                + Numbers.size(quota) + " has " + Numbers.size(Math.max(0, quota - size))
                + " left, and a full store rejects the writes of all clients";
        String raise = "Raise --quota-backend-bytes on all members";
        if (status == null || needed >= quota) {
            return new Shortage(text, raise, "");
        }
        String errors = status.errors().toString(); // "alarm disarm" would also clear CORRUPT
        String disarm = errors.contains("NOSPACE") && !errors.contains("CORRUPT") ? " && quoratectl alarm disarm" : "";
        return status.dbSizeInUseBytes() + needed < quota
                ? new Shortage(text, raise + ". Or, to release the store's free space", StoreSpace.DEFRAG + disarm)
                : new Shortage(
                        text,
                        raise + ". Or, if \"quoratectl du\" shows enough history",
                        StoreSpace.compaction(status.header().revision()) + disarm);
    }

    private static long metric(String page, String name) throws IOException {
        return page.lines()
                .filter(line -> line.startsWith(name + " "))
                .map(line -> (long) Double.parseDouble(line.substring(name.length())))
                .findFirst()
                .orElseThrow(() -> new IOException("neither the status nor /metrics has it"));
    }
}
