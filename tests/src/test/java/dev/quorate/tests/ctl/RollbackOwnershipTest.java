/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The promise that a rollback and its undo never revert a write of another client. The test sees every transaction, so
 * it knows the last writer of each key.
 *
 * <p>Other clients put equal values, and delete and create keys. Commands crash before any call. Transactions lose
 * their response, never arrive, or arrive late. The operator repeats each command, also after it has finished.
 */
@Timeout(600)
@Tag("slow")
class RollbackOwnershipTest {
    private static final int ROUNDS = 12;
    private static final List<Bytes> KEYS =
            IntStream.range(0, 7).mapToObj(i -> Bytes.utf8("p/" + i)).toList();

    @TempDir
    Path work;

    @Test
    void revertsNoWriteOfAnotherClient() throws IOException {
        for (long seed = TestSeed.VALUE; seed < TestSeed.VALUE + ROUNDS; seed++) {
            try (EmbeddedMember member = EmbeddedMember.inMemory()
                    .settings(Map.of("max-txn-ops", "4"))
                    .start()) {
                Round round = new Round(member, seed, work.resolve(seed + ".plan"));
                try (TxnInterceptor port = new TxnInterceptor(member.services(), round::receive)) {
                    round.play(port.endpoint());
                }
            }
        }
    }

    /** A transaction of the command, and the revision at which that command started. */
    private record Sent(TxnRequest txn, boolean undo, long started) {}

    private static final class Round {
        private final EmbeddedMember member;
        private final Random random;
        private final Path plan;
        private final List<String> events = new ArrayList<>();
        private final List<String> violations = new ArrayList<>();
        private final List<Sent> delayed = new ArrayList<>();
        /** Revision of the last write of another client, since the plan was saved. */
        private final Map<Bytes, Long> foreign = new HashMap<>();

        private final Set<Bytes> rolledBack = new HashSet<>();
        /** Keys of the transactions without a response. */
        private final Set<Bytes> unanswered = new HashSet<>();

        private Map<Bytes, Bytes> old = Map.of();
        private Map<Bytes, Bytes> wrong = Map.of();
        private long compacted;
        private long started;
        private boolean undo;
        private boolean finished;
        private boolean crashed;

        Round(EmbeddedMember member, long seed, Path plan) {
            this.member = member;
            this.random = new Random(seed);
            this.plan = plan;
            events.add("-Dquorate.seed=" + seed);
        }

        void play(String endpoint) {
            IntStream.range(0, 12).forEach(i -> writeAsClient());
            old = read();
            String original = "rollback p/ --prefix --rev " + revision() + " --plan " + plan;
            IntStream.range(0, 12).forEach(i -> writeAsClient());
            wrong = read();
            foreign.clear();
            new InProcessCtl(endpoint).run(original, "");
            if (!Files.exists(plan)) {
                return; // no key differs
            }
            String resume = "rollback --resume " + plan;
            if (random.nextInt(4) == 0) {
                attempt(endpoint, resume); // the operator undoes what may be an incomplete rollback
            } else {
                complete(endpoint, List.of(resume, resume, original), old);
            }
            undo = true;
            finished = false;
            if (!rolledBack.isEmpty()) {
                complete(endpoint, List.of("rollback --undo " + plan), wrong);
            }
        }

        private void complete(String endpoint, List<String> lines, Map<Bytes, Bytes> goal) {
            Program result;
            do {
                result = attempt(endpoint, lines.get(random.nextInt(lines.size())));
            } while (crashed
                    || result.err().contains("incomplete")
                    || result.err().contains("was compacted before"));
            Map<Bytes, Bytes> now = read();
            for (Bytes key : KEYS) {
                boolean reported = result.out().contains("skip " + key.toUtf8()) && result.exitCode() == 1;
                boolean late = undo && result.err().contains("can still be applied");
                boolean blind = compacted > 0 && reported && result.out().contains(key.toUtf8() + ": the history");
                if (!foreign.containsKey(key) && !blind && !(unanswered.contains(key) && (reported || late))) {
                    assertThat(now.get(key)).as("%s after %s", key, events).isEqualTo(goal.get(key));
                }
            }
            finished = true;
            for (String line : lines) {
                Program again = attempt(endpoint, line);
                int expected = again.out().contains(" in doubt") ? 1 : 0;
                assertThat(crashed || again.exitCode() == expected)
                        .as("%s", events)
                        .isTrue();
            }
        }

        private Program attempt(String endpoint, String line) {
            random.ints(random.nextInt(4)).forEach(any -> disturb());
            events.add(line);
            started = revision();
            crashed = false;
            Runnable step = () -> {
                crashed |= random.nextInt(60) == 0;
                if (crashed) {
                    throw new CancellationException();
                }
            };
            Program result = new Program(1, "", "crashed");
            try {
                result = new InProcessCtl(endpoint, step).run(line + " --yes", "");
            } catch (CancellationException e) {
                assertThat(crashed).isTrue();
            }
            synchronized (this) {
                events.add(result.toString());
                assertThat(violations).as("%s", events).isEmpty();
            }
            return result;
        }

        /** Called for each transaction of the command. */
        synchronized CompletableFuture<TxnResponse> receive(TxnRequest txn) {
            if (finished) {
                violations.add("a finished plan has sent a transaction");
            }
            if (random.nextInt(4) == 0) {
                disturb();
            }
            Sent sent = new Sent(txn, undo, started);
            int dice = random.nextInt(10);
            boolean rehearsal = txn.compares().get(0).result() == CompareResult.LESS;
            if (dice > 2 || rehearsal) {
                try {
                    return CompletableFuture.completedFuture(apply(sent));
                } catch (CompletionException e) {
                    return CompletableFuture.failedFuture(EtcdException.causeOf(e));
                }
            }
            txn.success().forEach(op -> unanswered.add(keyOf(op)));
            events.add(
                    List.of("response lost", "request delayed", "request lost").get(dice));
            if (dice == 0) {
                applyUnanswered(sent);
            } else if (dice == 1) {
                delayed.add(sent);
            }
            return CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
        }

        private void applyUnanswered(Sent sent) {
            try {
                apply(sent);
            } catch (CompletionException e) {
                events.add("rejected: " + EtcdException.causeOf(e).getMessage());
            }
        }

        private TxnResponse apply(Sent sent) {
            Map<Bytes, Bytes> before = read();
            TxnResponse response = member.kv().txn(sent.txn()).join();
            if (response.succeeded()) {
                for (RequestOp op : sent.txn().success()) {
                    Bytes key = keyOf(op);
                    events.add((sent.undo() ? "undo writes " : "rollback writes ") + key.toUtf8());
                    check(sent, key, before.containsKey(key));
                }
            }
            return response;
        }

        private void check(Sent sent, Bytes key, boolean existed) {
            if (!sent.undo()) {
                rolledBack.add(key);
            }
            Long other = foreign.get(key);
            // The documented limit: a transaction cannot see that a missing key was deleted after its command began.
            boolean invisible = other != null
                    && !existed
                    && !(sent.undo() ? old : wrong).containsKey(key)
                    && other > sent.started();
            if (sent.undo() && !rolledBack.contains(key)) {
                violations.add("the undo has written " + key + ", which the rollback never wrote");
            } else if (other != null && !invisible) {
                violations.add("the write of another client to " + key + " was reverted");
            }
            foreign.remove(key);
        }

        private void disturb() {
            int dice = random.nextInt(10);
            if (dice < 3 && !delayed.isEmpty()) {
                events.add("a delayed request arrives");
                applyUnanswered(delayed.remove(0));
            } else if (dice == 3 && revision() > compacted) {
                compacted = revision();
                events.add("compaction");
                member.kv().compact(new CompactionRequest(compacted, false)).join();
            } else {
                writeAsClient();
            }
        }

        /** Writes one key once or twice, mostly with a value that the plan also has. */
        private void writeAsClient() {
            Bytes key = KEYS.get(random.nextInt(KEYS.size()));
            for (int writes = 1 + random.nextInt(2); writes > 0; writes--) {
                Bytes value =
                        (random.nextBoolean() ? old : wrong).getOrDefault(key, Bytes.utf8("" + random.nextInt(2)));
                boolean delete = read().containsKey(key) && random.nextInt(3) > 0;
                RequestOp op = delete ? DeleteRangeRequest.of(KeyRange.single(key)) : PutRequest.of(key, value);
                member.kv()
                        .txn(new TxnRequest(List.of(), List.of(op), List.of()))
                        .join();
                foreign.put(key, revision());
                events.add((delete ? "client deletes " : "client puts ") + key.toUtf8());
            }
        }

        private static Bytes keyOf(RequestOp op) {
            return op instanceof PutRequest put
                    ? put.key()
                    : ((DeleteRangeRequest) op).range().key();
        }

        private long revision() {
            return member.kv()
                    .range(RangeRequest.of(KEYS.get(0)))
                    .join()
                    .header()
                    .revision();
        }

        private Map<Bytes, Bytes> read() {
            Map<Bytes, Bytes> values = new HashMap<>();
            member.kv()
                    .range(RangeRequest.of(KeyRange.prefix(Bytes.EMPTY)))
                    .join()
                    .kvs()
                    .forEach(each -> values.put(each.key(), each.value()));
            return values;
        }
    }
}
