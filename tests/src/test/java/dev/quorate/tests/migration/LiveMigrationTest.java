/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.tests.migration.V2Tree.Change;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Examples of {@code migrate --from}: its refusals, its output, and copies that an earlier release has begun. */
@Timeout(180)
class LiveMigrationTest {
    private static final String POSITION = "quorate.migrate-v2";

    private final Target target = new Target();
    private final MockSource source = new MockSource("a1");

    @BeforeEach
    void fill() {
        source.set("/app/a", "1");
        source.set("/app/b", "2");
        source.set("/web/c", "3");
    }

    @AfterEach
    void close() {
        source.close();
        target.close();
    }

    private String copy(String... flags) {
        CopyRun run = CopyRun.start(target, source, flags);
        assertThat(run.stop()).as(run.output()).isZero();
        return run.output();
    }

    private String refusal(Source from, String... flags) {
        long revision = target.revision();
        CopyRun run = CopyRun.start(target, from, flags);
        assertThat(run.stop()).as(run.output()).isNotZero();
        assertThat(target.revision()).isEqualTo(revision);
        return run.output();
    }

    private void assertEqual() {
        assertThat(target.values("/")).isEqualTo(source.tree().files("/", "keep"));
    }

    /** Stores keys as earlier releases do: with a position that names no job. */
    private void copyWithoutJob(String... keys) {
        List<RequestOp> puts = new ArrayList<>();
        for (String key : keys) {
            puts.add(PutRequest.of(
                    Bytes.utf8(key),
                    Bytes.utf8(requireNonNull(
                            requireNonNull(source.tree().nodes.get(key)).value()))));
        }
        puts.add(PutRequest.of(Bytes.utf8(POSITION), Bytes.utf8(Long.toString(source.tree().index))));
        target.member.kv().txn(new TxnRequest(List.of(), puts, List.of())).join();
    }

    @Test
    void keepsADirectoryWhoseTtlChanges() {
        CopyRun run = CopyRun.start(target, source, "--ttl=keep");
        assertThat(run.awaitFollowing()).isTrue();
        source.write(new Change("update", "/app", null, 3600));
        source.set("/mark", "");
        Conditions.await("the mark", () -> !target.keys("/mark").isEmpty());
        assertEqual();
        assertThat(run.stop()).isZero();
        assertThat(run.output()).contains("compared 4 keys and their values", "stored 4, deleted 0");
    }

    @Test
    void catchesUpWithoutEvents() {
        CopyRun run = CopyRun.start(target, source);
        assertThat(run.awaitFollowing()).isTrue();
        source.stall();
        source.set("/app/a", "new");
        source.write(new Change("delete", "/web", null, 0));
        assertThat(run.stop()).isZero();
        assertEqual();
        assertThat(target.values(POSITION)).containsEntry(POSITION, Long.toString(source.tree().index));
    }

    @Test
    void showsTheProgressOfASlowCopy() {
        CopyRun run = new CopyRun(target.url(), source.url(), Integer.MAX_VALUE, Duration.ofSeconds(10));
        assertThat(run.stop()).as(run.output()).isZero();
        assertThat(run.output())
                .containsSubsequence(
                        "checking keys: 3", "copying keys: 33 %", "copying keys: 100 %", "copied all keys");
    }

    @Test
    void countsTheChangesOfADryRun() {
        copy();
        source.set("/app/a", "new");
        source.write(new Change("delete", "/web", null, 0));
        long revision = target.revision();
        assertThat(copy("--dry-run")).contains("the source has 2 keys at index 8; would store 1 and delete 1");
        assertThat(target.revision()).isEqualTo(revision);
    }

    @Test
    void refusesToUndoTheWritesOfClients() {
        copy();
        target.put("/orders/1", "x");
        assertThat(refusal(source)).contains("has the key /orders/1 already");
        assertThat(refusal(source, "--dry-run")).contains("has the key /orders/1 already");
        target.delete("/orders/1");
        copy();
        target.delete("/app/a");
        assertThat(refusal(source)).contains("another client has written or deleted keys");
    }

    @Test
    void endsWhenThePositionIsDeleted() {
        copy("--prefix=/app");
        target.delete(POSITION);
        assertThat(refusal(source, "--prefix=/app")).contains("already");
        copy("--prefix=/web");
        assertThat(refusal(source, "--prefix=/app")).contains("already");
    }

    @Test
    void namesThePrefixAsTheWayIntoAStoreInUse() {
        target.member.client().put("/live/mode", "fast");
        assertThat(refusal(source)).contains("each with its --prefix");
        assertThat(copy("--prefix=/app")).contains("a live copy with their --prefix");
        assertThat(target.values("/")).containsKeys("/app/a", "/live/mode");
    }

    @Test
    void copiesOnePrefixAfterTheOther() {
        copy("--prefix=/app");
        copy("--prefix=/web");
        source.set("/app/a", "new");
        assertThat(copy("--prefix=/app", "--ttl=drop")).contains("warning: the keys were copied with --ttl=lease");
        assertEqual();
        assertThat(refusal(source)).contains("overlapping prefix /app");
    }

    @ParameterizedTest
    @CsvSource({"b2,9,of the cluster a1", "a1,1,has reached the index 6", "a1,9,differs in the key /other/"})
    void refusesAnotherSource(String cluster, int keys, String reason) {
        copy();
        try (MockSource other = new MockSource(cluster)) {
            for (int i = 0; i < keys; i++) {
                other.set("/other/" + i, "x");
            }
            assertThat(refusal(other)).contains(reason);
        }
    }

    @Test
    void usesTheNextMemberAfterAnIncompleteListing() {
        try (MockSource failing = new MockSource("a1")) {
            failing.set("/app/a", "1");
            failing.cutListings();
            assertThat(refusal(failing)).contains("cannot read from");
            assertThat(new CopyRun(target.url(), failing.url() + "," + source.url(), Integer.MAX_VALUE).stop())
                    .isZero();
        }
        assertEqual();
    }

    @Test
    void repairsACopyWithoutAJob() {
        copyWithoutJob("/web/c");
        source.set("/gone", "x");
        copyWithoutJob("/gone");
        source.write(new Change("delete", "/gone", null, 0));
        copy();
        assertEqual();
    }

    @Test
    void refusesACopyWithoutAJobThatItCannotAttribute() {
        copyWithoutJob("/app/a");
        target.put("/orders/1", "x");
        copyWithoutJob("/app/b");
        assertThat(refusal(source)).contains("has the key /orders/1 already");
        target.delete("/orders/1");
        try (MockSource other = new MockSource("b2")) {
            for (int i = 0; i < 9; i++) {
                other.set("/other", "x");
            }
            assertThat(refusal(other)).contains("does not name a source");
        }
        target.member
                .kv()
                .compact(new CompactionRequest(target.revision(), false))
                .join();
        assertThat(refusal(source)).contains("is compacted");
    }

    @Test
    void refusesAValueThatIsTooLargeBeforeItWrites() {
        source.set("/zz", "x".repeat(1_800_000));
        assertThat(refusal(source)).contains("the key /zz, which has 1800000 bytes", "--max-request-bytes");
    }

    @Test
    void givesEachKeyALeaseOfItsOwnAndContinuesAfterOneHasEnded() {
        for (int i = 0; i < 250; i++) {
            source.write(new Change("set", "/ttl/" + i, "x", 1000));
        }
        copy("--ttl=lease");
        Map<String, KeyValue> keys = target.keys("/ttl/");
        assertThat(keys.values().stream().map(KeyValue::lease))
                .hasSize(250)
                .doesNotHaveDuplicates()
                .doesNotContain(0L);
        target.member
                .leases()
                .revoke(requireNonNull(keys.get("/ttl/7")).lease())
                .join();
        copy("--ttl=lease");
        assertEqual();
    }

    @Test
    void namesTheDataThatItDoesNotCarry(@TempDir Path work) throws IOException {
        source.set("/_hidden", "x");
        source.set("/binary", Character.toString(0xFFFD));
        source.write(new Change("set", "/empty", null, 0));
        source.write(new Change("update", "/web", null, 1000));
        Path report = work.resolve("report");
        assertThat(refusal(source, "--report=" + work.resolve("missing/report")))
                .contains("missing");

        assertThat(copy("--ttl=drop", "--report=" + report))
                .contains("empty directories left out: 1 (/empty)", "for their TTL: 1", "omits hidden keys")
                .contains("not UTF-8: 1 (/binary)", "the keys are in the cluster at " + target.url());

        assertThat(Files.readString(report))
                .startsWith("hidden\t")
                .contains("empty directory\t/empty", "ttl\t/web/c", "replaced bytes\t/binary");
    }

    @Test
    @Tag("slow")
    void namesTheTlsFlagsOfTheSourceIfThoseOfTheTargetFail(@TempDir Path work) throws IOException {
        TestAuthority authority = TestAuthority.create(work, "authority");
        TestCertificate own = authority.issue("client", CertificateSpec.named("client"));
        String ca = "--cacert=" + authority.write("ca.crt");
        String address = target.url().replace("http://", ""); // without a scheme, those flags turn TLS on
        String from = "https://" + address;

        CopyRun run = CopyRun.start(address, from, "--command-timeout=300ms", "--user=ann:pw", ca);
        assertThat(run.stop()).isOne();
        assertThat(run.output()).contains("with --from-cacert").doesNotContain("--from-cert");

        run = CopyRun.start(address, from, "--command-timeout=300ms", "--cert=" + own.cert(), "--key=" + own.key());
        assertThat(run.stop()).isOne();
        assertThat(run.output()).contains("--from-cert and --from-key").doesNotContain("--from-cacert");
    }

    @ParameterizedTest
    @CsvSource({
        "--with-auth,--with-auth has no effect",
        "--transformer=cat,--transformer has no effect",
        "--with-hidden,--with-hidden has no effect",
        "--from=127.0.0.1:1,is not of the form http://host:port",
        "--data-dir=d,--data-dir has no effect",
        "--wal-dir=d,--wal-dir has no effect",
        "--from-cacert=f,--from-cacert has no effect unless",
        "--from-cert=f,--from-cert has no effect unless",
        "--from-key=f,--from-key has no effect unless",
        "--to=d,--to has no effect",
        "--storage=h2,--storage has no effect",
        "--prefix=app,begin with a slash",
        "--prefix=/_app,only hidden keys"
    })
    void refusesAFlagWithoutEffect(String flag, String reason) {
        assertThat(refusal(source, flag)).contains(reason);
    }
}
