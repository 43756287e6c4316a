/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.dist.proxy.ProxyCommands;
import dev.quorate.proxy.GrpcProxy;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/**
 * An export, imported into an empty cluster, is the source at one revision; otherwise both commands fail and the target
 * stays empty. The gRPC proxy stands for the servers without {@code RangeStream}.
 */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class ExportImportTest {
    private static final KeyRange ALL = KeyRange.prefix(Bytes.EMPTY);
    private static final int KEYS = 200;
    private static final List<String> PARTS =
            List.of("a", " ", "\n", "\r", "\t", "\0", "'", "\"", "\\", "#", ": ", "é", "\ufeff", "\ud83d\ude00");

    private final EmbeddedMember source = member();
    private final EmbeddedMember target = member();
    private final GrpcProxy proxy = proxy(source);
    private final InProcessCtl from = new InProcessCtl(source.clientUrls().get(0));
    private final InProcessCtl to = new InProcessCtl(target.clientUrls().get(0));

    ExportImportTest() throws IOException {}

    private static EmbeddedMember member() {
        return EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
    }

    private static GrpcProxy proxy(EmbeddedMember member) throws IOException {
        List<String> line = List.of(
                "grpc-proxy",
                "start",
                "--listen-addr=127.0.0.1:0",
                "--endpoints=" + member.clientUrls().get(0));
        return (GrpcProxy) ProxyCommands.parse(line).start(cause -> {
            throw new AssertionError(cause);
        });
    }

    @BeforeEach
    void clear() {
        clear(source);
        clear(target);
    }

    private static void clear(EmbeddedMember member) {
        member.kv().deleteRange(new DeleteRangeRequest(ALL, false)).join();
    }

    @AfterAll
    void stop() {
        proxy.close();
        source.close();
        target.close();
    }

    private static RangeResponse read(EmbeddedMember member) {
        return member.kv().range(RangeRequest.of(ALL)).join();
    }

    private static Map<Bytes, Bytes> keys(EmbeddedMember member) {
        Map<Bytes, Bytes> keys = new HashMap<>();
        read(member).kvs().forEach(each -> keys.put(each.key(), each.value()));
        return keys;
    }

    private long put(String key, String value) {
        return source.kv()
                .put(PutRequest.of(Bytes.utf8(key), Bytes.utf8(value)))
                .join()
                .header()
                .revision();
    }

    /** Changes the source in transactions that touch both ends of the key space, and records each state. */
    private final class Writer {
        private final Random random;
        private final Map<Bytes, Bytes> model = new HashMap<>();
        private final List<Map<Bytes, Bytes>> states = new ArrayList<>();
        private int stepsToCompaction = -1;
        private boolean alwaysCompacts;

        Writer(Random random) {
            this.random = random;
        }

        void step() {
            List<RequestOp> operations = new ArrayList<>();
            for (int number : List.of(random.nextInt(KEYS / 2), KEYS / 2 + random.nextInt(KEYS / 2))) {
                Bytes key = Bytes.wrap(new byte[] {'k', (byte) number});
                if (random.nextInt(5) == 0 && model.remove(key) != null) {
                    operations.add(new DeleteRangeRequest(KeyRange.single(key), false));
                } else {
                    Bytes value = value();
                    model.put(key, value);
                    operations.add(PutRequest.of(key, value));
                }
            }
            TxnRequest change = new TxnRequest(List.of(), operations, List.of());
            long revision = source.kv().txn(change).join().header().revision();
            states.add(Map.copyOf(model));
            if (stepsToCompaction-- == 0 || alwaysCompacts) {
                source.kv().compact(new CompactionRequest(revision, true)).join();
            }
        }

        private Bytes value() {
            if (random.nextInt(4) == 0) {
                byte[] bytes = new byte[random.nextInt(20)];
                random.nextBytes(bytes);
                return Bytes.wrap(bytes);
            }
            return Bytes.utf8(random.ints(random.nextInt(6), 0, PARTS.size())
                    .mapToObj(PARTS::get)
                    .collect(Collectors.joining()));
        }
    }

    @Test
    void copiesOneRevisionUnderAConcurrentWriterOrFails() {
        long seed = TestSeed.VALUE;
        Random random = new Random(seed);
        Writer writer = new Writer(random);
        IntStream.range(0, 2 * KEYS).forEach(i -> writer.step());
        int[] outcomes = new int[2];
        for (int round = 0; round < 12; round++) {
            String where = "-Dquorate.seed=" + seed + ", round " + round;
            String format = List.of("", " --format=yaml", " --array").get(round % 3);
            String endpoint = (round % 2 == 0 ? source.clientUrls() : proxy.clientUrls()).get(0);
            writer.states.clear();
            writer.stepsToCompaction = round < 6 ? -1 : random.nextInt(20);
            writer.alwaysCompacts = round == 11; // the number of steps varies, but this export always fails
            Program export = new InProcessCtl(endpoint, writer::step).run("export" + format, "");

            clear(target);
            String line = "import" + format.replace(" --array", "");
            RangeResponse before = read(target);
            Program dryRun = to.run(line + " --dry-run", export.out());
            assertThat(read(target)).as(where).isEqualTo(before);
            Program imported = to.run(line, export.out());
            assertThat(dryRun.exitCode()).as(where).isEqualTo(imported.exitCode());
            if (export.exitCode() == 0) {
                assertThat(imported.err()).as(where).isEmpty();
                assertThat(writer.states.contains(keys(target))).as(where).isTrue();
            } else {
                assertThat(round).as("%s: %s", where, export.err()).isGreaterThanOrEqualTo(6);
                assertThat(export.err()).as(where).contains("was compacted", "run the command again");
                assertThat(imported.err()).as(where).contains("the export that wrote this input has failed");
                assertThat(read(target)).as(where).isEqualTo(before);
            }
            outcomes[export.exitCode()]++;
        }
        assertThat(outcomes).as("-Dquorate.seed=%d", seed).doesNotContain(0);
    }

    @Test
    void readsLargeValuesInSmallResponses() {
        IntStream.range(0, 40).forEach(i -> put("a" + i, "small"));
        IntStream.range(0, 12).forEach(i -> put("b" + i, "v".repeat(1_000_000)));
        for (String endpoint : List.of(from.endpoint(), proxy.clientUrls().get(0))) {
            Program export = new InProcessCtl(endpoint).run("export --max-recv-bytes=4000000", "");
            assertThat(export.err()).isEmpty();
            assertThat(to.run("import", export.out()).out()).isEqualTo("imported 52 keys\n");
            assertThat(keys(target).equals(keys(source))).isTrue();
            clear(target);
        }
    }

    @Test
    void storesNothingOfAnInputThatIsRefused() {
        String good = IntStream.range(0, 300)
                .mapToObj(i -> "{\"key\":\"k" + i + "\",\"value\":\"v\"}\n")
                .collect(Collectors.joining());
        String large = good + "{\"key\":\"large\",\"value\":\"%s\"}";

        assertThat(to.run("import", good + "{\"key\":\"z\",\"val").err()).contains("line 301", "nothing was imported");
        assertThat(to.run("import", large.replace("%s", "v".repeat(3_000_000))).err())
                .contains("line 301", "--max-request-bytes");
        assertThat(to.run("import", large.replace("%s", "v".repeat(1_800_000))).err())
                .contains("request is too large", "line 301");
        assertThat(to.run("import", ""))
                .isEqualTo(new Program(0, "imported 0 keys\n", "warning: the input has no keys\n"));
        assertThat(keys(target)).isEmpty();

        assertThat(to.run("import", good + "{\"key\":\"k299\",\"value\":\"last\"}")
                        .out())
                .isEqualTo("imported 301 keys\n");
        assertThat(keys(target)).hasSize(300).containsEntry(Bytes.utf8("k299"), Bytes.utf8("last"));
    }

    @Test
    void countsKeysWithALease() {
        put("a", "1");
        long lease = source.leases().grant(new LeaseGrantRequest(600, 0)).join().id();
        source.kv()
                .put(new PutRequest(Bytes.utf8("lock"), Bytes.EMPTY, lease, false, false, false))
                .join();

        Program all = from.run("export --skip-leased=false", "");
        assertThat(all.out()).isEqualTo("{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"lock\",\"value\":\"\"}\n");
        assertThat(all.err()).startsWith("warning: 1 exported keys have a lease");
        assertThat(from.run("export", ""))
                .isEqualTo(new Program(
                        0,
                        "{\"key\":\"a\",\"value\":\"1\"}\n",
                        "omitted 1 keys that have a lease; --skip-leased=false includes them\n"));
    }

    @Test
    void printsTheHistoryOfAKeyUpToTheCurrentRevision() {
        long first = put("history", "1");
        source.kv().compact(new CompactionRequest(put("other", "1"), true)).join();
        assertThat(from.run("history history", "").out()).isEqualTo("revision " + first + ": PUT, version 1\n  + 1\n");

        long second = put("history", "2");
        clear(source);
        assertThat(from.run("history history", "").out())
                .isEqualTo("revision " + first + ": PUT, version 1\n  + 1\nrevision " + second
                        + ": PUT, version 2\n  - 1\n  + 2\nrevision " + (second + 1) + ": DELETE\n  - 2\n");
        assertThat(from.run("history history", "").err()).contains("is compacted");
    }

    @Test
    void quotesTheBinaryLinesOfAHistory() {
        for (int last : new int[] {0xfe, 0xff}) {
            byte[] value = {'"', '\t', '\n', 0x1b, (byte) last};
            source.kv()
                    .put(PutRequest.of(Bytes.utf8("binary"), Bytes.wrap(value)))
                    .join();
        }
        assertThat(from.run("history binary", "").out())
                .contains("  + \"\t\n")
                .endsWith("version 2\n  - \"\\x1b\\xfe\"\n  + \"\\x1b\\xff\"\n");
    }
}
