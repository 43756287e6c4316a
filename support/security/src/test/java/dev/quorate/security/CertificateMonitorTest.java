/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.security.PemFiles;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.event.EventRecordingLogger;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

class CertificateMonitorTest {
    private static final Duration YEAR = Duration.ofDays(365);

    @TempDir
    Path folder;

    private final Surroundings world = new Surroundings();
    private final Queue<SubstituteLoggingEvent> events = new ArrayDeque<>();
    private Set<String> hosts = Set.of();
    private TestAuthority authority;
    private Path authorities;
    private TestCertificate own;
    private @Nullable CertificateMonitor monitor;

    /** The clock, and the gauges by their name and the values of their labels. */
    private static final class Surroundings implements Clock, Metrics {
        final Map<List<String>, Long> expiries = new HashMap<>();
        final Map<List<String>, Long> renewals = new HashMap<>();
        final Map<List<String>, Long> problems = new HashMap<>();
        Instant now = Instant.now();

        private Map<List<String>, Long> named(String name) {
            return Objects.requireNonNull(Map.of(
                            "quorate_certificate_expiry_timestamp_seconds",
                            expiries,
                            "quorate_certificate_renew_by_timestamp_seconds",
                            renewals,
                            "quorate_certificate_problem",
                            problems)
                    .get(name));
        }

        @Override
        public void gauge(String name, String help, DoubleSupplier value, String... labels) {
            named(name).put(List.of(labels), (long) value.getAsDouble());
        }

        @Override
        public void removeGauge(String name, String help, String... labels) {
            named(name).remove(List.of(labels));
        }

        @Override
        public Counter counter(String name, String help, String... labels) {
            return NONE.counter(name, help, labels);
        }

        @Override
        public Histogram histogram(String name, String help, double[] buckets, String... labels) {
            return NONE.histogram(name, help, buckets, labels);
        }

        @Override
        public long monotonicNanos() {
            return 0;
        }

        @Override
        public long wallMillis() {
            return now.toEpochMilli();
        }
    }

    @BeforeEach
    void createCertificates() {
        authority = TestAuthority.create(folder, lasting("root", YEAR.multipliedBy(10)));
        authorities = authority.write("ca.crt");
        own = authority.issue("own", lasting("member", YEAR));
    }

    private static CertificateSpec lasting(String name, Duration left) {
        return CertificateSpec.named(name).valid(YEAR.negated(), left);
    }

    private void start() throws IOException {
        start(new TlsFiles(own.cert().toString(), own.key().toString(), "", "", authorities.toString(), ""));
    }

    private void start(TlsFiles files) throws IOException {
        start(TlsSettings.of(files));
    }

    private void start(TlsSettings settings) throws IOException {
        Tls tls = new PemTls().load(settings);
        monitor = new CertificateMonitor(
                Map.of("peer", List.of(tls.server(), tls.client())),
                hosts,
                world,
                world,
                new EventRecordingLogger(new SubstituteLogger("test", events, false), events));
    }

    /** Runs a check, and returns its log. */
    private List<String> check() {
        Objects.requireNonNull(monitor).check();
        assertThat(world.renewals.keySet()).isEqualTo(world.expiries.keySet());
        List<String> lines = new ArrayList<>();
        for (SubstituteLoggingEvent event = events.poll(); event != null; event = events.poll()) {
            lines.add(event.getLevel() + " " + event.getMessage());
        }
        return lines;
    }

    private List<String> subjects() {
        return world.expiries.keySet().stream().map(labels -> labels.get(5)).toList();
    }

    private static List<String> series(String use, Path file, String subject) {
        return List.of("use", use, "file", file.toString(), "subject", subject, "issuer", "CN=root");
    }

    private static Instant endOf(Path file) throws IOException {
        return PemFiles.certificates("", Files.readAllBytes(file))
                .get(0)
                .getNotAfter()
                .toInstant();
    }

    private Path trustAlso(TestAuthority other) throws IOException {
        Path file = other.write("other.crt");
        Files.write(authorities, Files.readAllBytes(file), StandardOpenOption.APPEND);
        return file;
    }

    @Test
    void exportsEachCertificateInUseAndFollowsTheFiles() throws IOException {
        TestCertificate caller = authority.subordinate("middle").issue("caller", lasting("caller", YEAR));
        start(new TlsFiles(
                own.cert().toString(),
                own.key().toString(),
                caller.cert().toString(),
                caller.key().toString(),
                authorities.toString(),
                ""));
        assertThat(check()).isEmpty();
        assertThat(subjects()).containsExactlyInAnyOrder("CN=member", "CN=caller", "CN=middle", "CN=root");
        assertThat(world.expiries)
                .containsEntry(
                        series("peer-authority", authorities, "CN=root"),
                        endOf(authorities).getEpochSecond());

        authority.issue("own", lasting("member", YEAR.multipliedBy(2)));
        authority.issue("caller", lasting("renamed", YEAR));
        TestAuthority.create(folder, "next").write("ca.crt");
        assertThat(check()).hasSize(2).allMatch(line -> line.contains("peers that trust"));
        assertThat(subjects()).containsExactlyInAnyOrder("CN=member", "CN=renamed", "CN=next");
        List<String> member = series("peer", own.cert(), "CN=member");
        assertThat(world.expiries).containsEntry(member, endOf(own.cert()).getEpochSecond());
        assertThat(world.renewals)
                .containsEntry(
                        member, endOf(own.cert()).minus(Duration.ofDays(30)).getEpochSecond());

        Files.delete(own.key());
        Files.delete(authorities);
        check();
        assertThat(subjects()).containsExactlyInAnyOrder("CN=member", "CN=renamed", "CN=next");
    }

    /** A problem is shown exactly while a file is unusable or the member would refuse itself, and is logged once. */
    @Test
    @Tag("slow")
    void showsTheProblemsOfRandomFiles() throws IOException {
        long seed = TestSeed.VALUE;
        Random random = new Random(seed);
        List<TestAuthority> both = List.of(authority, TestAuthority.create(folder, "next"));
        start();
        int issuer = 0;
        int trusted = 0;
        boolean damaged = false;
        boolean keyless = false;
        String before = "";
        for (int step = 0; step < 80; step++) {
            switch (random.nextInt(6)) {
                case 0, 1 -> {
                    issuer = random.nextInt(2);
                    both.get(issuer).issue("own", lasting("member", YEAR));
                    keyless = false;
                }
                case 2, 3 -> {
                    trusted = random.nextInt(2);
                    both.get(trusted).write("ca.crt");
                    damaged = false;
                }
                case 4 -> {
                    Files.writeString(authorities, "");
                    damaged = true;
                }
                default -> {
                    Files.deleteIfExists(own.key());
                    keyless = true;
                }
            }
            List<String> log = check();
            String now = keyless ? "cannot use the cert" : issuer != trusted ? "peers that trust" : "";
            List<String> expected = Stream.of(now, damaged ? "cannot use the file" : "")
                    .filter(text -> !text.isEmpty())
                    .toList();
            String where = "-Dquorate.seed=" + seed + ", step " + step;
            assertThat(world.problems.keySet()).as(where).hasSameSizeAs(expected);
            assertThat(expected)
                    .as(where)
                    .allMatch(text -> world.problems.toString().contains(text));
            assertThat(log.stream().map(line -> line.substring(0, 4)))
                    .as(where)
                    .containsExactlyElementsOf(
                            now.equals(before)
                                    ? List.of()
                                    : Stream.of(now.isEmpty() ? "" : "WARN", before.isEmpty() ? "" : "INFO")
                                            .filter(level -> !level.isEmpty())
                                            .toList());
            before = now;
        }
    }

    @Test
    void showsAPeerCertificateThatIsOnlyForServers() throws IOException {
        start();
        authority.issue("own", lasting("member", YEAR).purposes(KeyPurposeId.id_kp_serverAuth));
        assertThat(check()).singleElement().asString().contains("peers that trust", "incompatible key usage");
    }

    @Test
    void warnsDailyThenReportsAnErrorUntilTheRenewal() throws IOException {
        start();
        Instant end = endOf(own.cert());
        List<String> log = new ArrayList<>();
        for (world.now = end.minus(Duration.ofDays(35)); !world.now.isAfter(end); ) {
            log.addAll(check());
            assertThat(log.isEmpty()).isEqualTo(!world.now.isAfter(end.minus(Duration.ofDays(30))));
            world.now = world.now.plus(Duration.ofHours(6));
        }
        assertThat(log)
                .hasSize(30)
                .allSatisfy(line -> assertThat(line)
                        .startsWith("WARN ")
                        .contains("certificate expires soon", own.cert().toString(), "CN=member", "replace the"));

        world.now = end.plusMillis(1);
        assertThat(check()).singleElement().asString().startsWith("ERROR ").contains("certificate has expired");
        assertThat(check()).isEmpty();
        world.now = world.now.plus(Duration.ofDays(1));
        assertThat(check()).singleElement().asString().startsWith("ERROR ");

        authority.issue("own", lasting("member", YEAR.multipliedBy(2)));
        assertThat(check()).singleElement().asString().startsWith("INFO ").contains("no longer in use");
        assertThat(check()).isEmpty();
    }

    @Test
    void namesTheRemedyForASelfSignedCertificate() throws IOException {
        Path home = folder.resolve("auto");
        start(TlsSettings.NONE.withSelfSigned(
                new PemTls().selfSigned(home, List.of("localhost"), 1, world.wallMillis())));
        assertThat(check()).isEmpty();
        assertThat(subjects()).containsExactly("O=etcd");
        world.now = world.now.plus(Duration.ofDays(340));
        assertThat(check()).singleElement().asString().contains("expires soon", "delete the file and restart");
    }

    @Test
    @Tag("slow")
    void countsOnlyTheOwnIssuerOfALargeBundle() throws IOException {
        start();
        for (int i = 1; i < 10; i++) {
            trustAlso(TestAuthority.create(folder, lasting("expired" + i, Duration.ofDays(-1))));
        }
        assertThat(check()).hasSize(9).allMatch(line -> line.contains("remove this one from the file"));
        assertThat(subjects()).hasSize(11);

        for (int i = 10; i < 150; i++) {
            trustAlso(TestAuthority.create(folder, lasting("expired" + i, Duration.ofDays(-1))));
        }
        assertThat(check()).allMatch(line -> line.startsWith("INFO "));
        assertThat(subjects()).containsExactlyInAnyOrder("CN=member", "CN=root");
    }

    @Test
    void countsTheEarlierOfTwoAuthoritiesWithOneNameUnlessItsKeyWasCertifiedAgain() throws IOException {
        List<String> root = series("peer-authority", authorities, "CN=root");
        long first = endOf(authorities).getEpochSecond();
        start();
        Path otherKey = trustAlso(TestAuthority.create(folder, lasting("root", YEAR.multipliedBy(30))));
        check();
        assertThat(endOf(otherKey).getEpochSecond()).isGreaterThan(first);
        assertThat(world.expiries).containsEntry(root, first);

        Path sameKey = trustAlso(authority.renewed(lasting("root", YEAR.multipliedBy(20))));
        check();
        assertThat(world.expiries).containsEntry(root, endOf(sameKey).getEpochSecond());
    }

    @Test
    void reportsAPeerCertificateThatLacksTheHostOfTheMember() throws IOException {
        hosts = Set.of("10.0.0.2");
        authority.issue("own", lasting("member", YEAR).addresses("10.0.0.1"));
        start();
        assertThat(check()).singleElement().asString().endsWith("new TLS connections fail");
        assertThat(Objects.requireNonNull(monitor).problems())
                .singleElement()
                .matches(ProblemCode.CERTIFICATES_INVALID::is)
                .extracting(Problem::cause)
                .asString()
                .endsWith("certificate is valid for 10.0.0.1, not 10.0.0.2");

        authority.issue("own", lasting("member", YEAR).addresses("10.0.0.2"));
        check();
        assertThat(Objects.requireNonNull(monitor).problems()).isEmpty();
    }
}
