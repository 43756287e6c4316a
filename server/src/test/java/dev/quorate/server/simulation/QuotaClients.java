/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.problem.QuotaReport;
import dev.quorate.api.problem.QuotaReport.Usage;
import dev.quorate.api.seed.Tally;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.apply.PrefixQuotas;
import dev.quorate.quota.QuotaRules;
import dev.quorate.quota.RulesParser;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Clients that write to prefixes with quotas, through all members. They check what the manual promises:
 *
 * <ul>
 *   <li>a write is rejected only if it exceeded a limit at some time during the call, and then has no effect;
 *   <li>a write is applied only if it fitted in some state that its member had during the call;
 *   <li>so puts exceed a limit by no more than the puts that are in flight at one time;
 *   <li>each member reports the usage of its own keys.
 * </ul>
 */
final class QuotaClients {
    private static final String TXNS = "q/t/";
    private static final List<String> CHILDREN = List.of("q/a/", "q/b/", "q/c/");
    private static final int KEYS_MAX = 4;
    private static final int BYTES_MAX = 3000;
    private static final int TXN_BYTES_MAX = 4000;
    private static final int VALUE_BYTES_MAX = 2000;

    /** The same limits, with warnings that come and go. */
    private static final List<QuotaRules> RULES = Stream.of(
                    "", "warn prefix q/ keys=1\n", "warn each-child q/ bytes=1B\n")
            .map(extra -> extra + "reject each-child q/ keys=4 bytes=3000B\nreject prefix q/t/ bytes=4000B\nend")
            .map(text -> RulesParser.parse(text.getBytes(StandardCharsets.UTF_8)))
            .toList();

    /** The conditional rules, and the events that change the usage without a write. */
    enum Check {
        REJECTED_BY_THREE_MEMBERS,
        APPLIED_PUT,
        APPLIED_TXN,
        EXACT_USAGE,
        SNAPSHOT,
        EXPIRY
    }

    private static final class Write {
        final String prefix;
        final RequestOp request;
        final long memberRevision;
        boolean rejected;

        Write(String prefix, RequestOp request, long memberRevision) {
            this.prefix = prefix;
            this.request = request;
            this.memberRevision = memberRevision;
        }
    }

    final Tally<Check> tally = new Tally<>(Check.class);
    private final ServerWorld world;
    private final Client client;
    private final List<Write> writes = new ArrayList<>(); // each value starts with the position of its write
    private final Set<Write> inFlight = new HashSet<>(); // also those whose outcome is unknown
    private final Set<Long> rejectingMembers = new TreeSet<>();
    private int inFlightMax;
    private long checkedRevision = 1;

    QuotaClients(ServerWorld world, Client client) {
        this.world = world;
        this.client = client;
    }

    void ask(ServerProcess process, long lease) {
        PrefixQuotas quotas = process.member().state().prefixQuotas();
        if (!quotas.hasRules() || world.dice(50) == 0) {
            quotas.use(RULES.get(world.dice(RULES.size())));
        }
        checkApplied();
        checkUsage(process, false);
        int dice = world.dice(20);
        String prefix = dice < 12 ? CHILDREN.get(world.dice(CHILDREN.size())) : TXNS;
        if (dice == 0 || dice == 19) {
            KeyRange range = world.dice(8) == 0 ? KeyRange.prefix(Bytes.utf8(prefix)) : KeyRange.single(key(prefix));
            send(process, prefix, DeleteRangeRequest.of(range));
        } else if (dice < 12) {
            send(process, prefix, put(key(prefix)).withLease(lease));
        } else {
            Bytes key = key(prefix);
            Bytes other = key(prefix);
            TxnRequest inner = new TxnRequest(List.of(), List.of(put(key)), List.of());
            RequestOp second = world.dice(2) == 0 ? put(other) : DeleteRangeRequest.of(KeyRange.single(other));
            Compare absent = Compare.number(key(prefix), CompareTarget.VERSION, CompareResult.EQUAL, 0);
            List<RequestOp> success = key.equals(other) ? List.of(inner) : List.of(inner, second);
            List<RequestOp> failure = world.dice(2) == 0 ? List.of() : List.of(put(other));
            boolean swap = world.dice(2) == 0;
            send(process, prefix, new TxnRequest(List.of(absent), swap ? failure : success, swap ? success : failure));
        }
    }

    private Bytes key(String prefix) {
        return Bytes.utf8(prefix + world.dice(8));
    }

    private PutRequest put(Bytes key) {
        return PutRequest.of(key, Bytes.utf8(writes.size() + ":" + "v".repeat(world.dice(VALUE_BYTES_MAX - 20))));
    }

    private void send(ServerProcess process, String prefix, RequestOp request) {
        Write write =
                new Write(prefix, request, process.member().state().store().revision());
        long floor = world.revisions().observed();
        writes.add(write);
        if (request instanceof PutRequest) {
            inFlight.add(write);
            inFlightMax = Math.max(inFlightMax, inFlight.size());
        }
        Kv kv = process.services().kv();
        CompletableFuture<?> call = request instanceof PutRequest put
                ? kv.put(put)
                : request instanceof TxnRequest txn ? kv.txn(txn) : kv.deleteRange((DeleteRangeRequest) request);
        client.ask(process, call, response -> inFlight.remove(write), failure -> {
            if (!failure.isOutcomeUnknown()) {
                inFlight.remove(write);
            }
            if (QuotaReport.isExceeded(failure)) {
                write.rejected = true;
                rejectingMembers.add(process.memberId());
                tally.countIf(Check.REJECTED_BY_THREE_MEMBERS, rejectingMembers.size() == 3);
                boolean exceeded = LongStream.rangeClosed(
                                floor, world.revisions().last())
                        .anyMatch(revision -> !fits(write, revision));
                world.rules().require(exceeded, "only a write that exceeds a quota is rejected", process, failure);
            }
        });
    }

    private Map<Bytes, Integer> sizes(Bytes prefix, long revision) {
        Map<Bytes, Integer> sizes = new TreeMap<>();
        world.revisions()
                .range(KeyRange.prefix(prefix), revision)
                .forEach(one ->
                        sizes.put(one.key(), one.key().length() + one.value().length()));
        return sizes;
    }

    private static int sum(Map<Bytes, Integer> sizes) {
        return sizes.values().stream().mapToInt(size -> size).sum();
    }

    private static void execute(RequestOp op, Map<Bytes, Integer> before, Map<Bytes, Integer> after) {
        if (op instanceof PutRequest put) {
            after.put(put.key(), put.key().length() + put.value().length());
        } else if (op instanceof DeleteRangeRequest delete) {
            after.keySet().removeIf(delete.range()::contains);
        } else if (op instanceof TxnRequest txn) {
            boolean absent = txn.compares().stream()
                    .noneMatch(one -> before.containsKey(one.range().key()));
            (absent ? txn.success() : txn.failure()).forEach(inner -> execute(inner, before, after));
        }
    }

    private boolean fits(Write write, long revision) {
        Map<Bytes, Integer> before = sizes(Bytes.utf8(write.prefix), revision);
        Map<Bytes, Integer> after = new TreeMap<>(before);
        execute(write.request, before, after);
        boolean child = !write.prefix.equals(TXNS);
        boolean small = after.entrySet().stream()
                .allMatch(now -> before.containsKey(now.getKey())
                        && now.getValue() - before.getOrDefault(now.getKey(), 0) <= 1024);
        int bytesMax = (child ? BYTES_MAX : TXN_BYTES_MAX) * (small ? 2 : 1);
        return (!child || after.size() <= Math.max(before.size(), KEYS_MAX))
                && sum(after) <= Math.max(sum(before), bytesMax);
    }

    private void checkApplied() {
        while (checkedRevision < world.revisions().last()) {
            long main = ++checkedRevision;
            for (Revisions.Row row : world.revisions().at(main)) {
                if (!row.tombstone() && row.kv().key().startsWith(Bytes.utf8("q/"))) {
                    String value = row.kv().value().toUtf8();
                    checkApplied(writes.get(Integer.parseInt(value.substring(0, value.indexOf(':')))), main);
                }
            }
        }
    }

    private void checkApplied(Write write, long main) {
        tally.count(write.prefix.equals(TXNS) ? Check.APPLIED_TXN : Check.APPLIED_PUT);
        boolean fitted = LongStream.range(write.memberRevision, main).anyMatch(revision -> fits(write, revision));
        world.rules().require(fitted && !write.rejected, "only a write that fits its quotas is applied", main);
        Map<Bytes, Integer> sizes = sizes(Bytes.utf8(write.prefix), main);
        boolean bounded =
                sizes.size() <= KEYS_MAX + inFlightMax && sum(sizes) <= 2 * BYTES_MAX + inFlightMax * VALUE_BYTES_MAX;
        world.rules()
                .require(bounded || write.prefix.equals(TXNS), "a quota is exceeded only by puts in flight", sizes);
    }

    private void checkUsage(ServerProcess process, boolean settled) {
        if (process.isReplacing()) {
            return;
        }
        MemberState state = process.member().state();
        for (Usage usage : state.prefixQuotas().fullest()) {
            Map<Bytes, Integer> sizes = sizes(usage.prefix(), state.store().revision());
            tally.countIf(Check.EXACT_USAGE, !usage.counting() && !sizes.isEmpty());
            boolean bytes = usage.counting() ? !settled && usage.bytes() <= sum(sizes) : usage.bytes() == sum(sizes);
            world.rules().require(usage.keys() == sizes.size() && bytes, "the usage is exact", process, usage, sizes);
        }
    }

    /** Called for each member when the cluster is idle. */
    void finish(ServerProcess process) {
        checkApplied();
        checkUsage(process, true);
    }
}
