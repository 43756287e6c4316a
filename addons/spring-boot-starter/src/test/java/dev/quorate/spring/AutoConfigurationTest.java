/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.platform.Metrics;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.server.embed.EmbeddedMember;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.simple.SimpleConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.mock.env.MockEnvironment;

class AutoConfigurationTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    QuorateAutoConfiguration.class,
                    QuorateServicesAutoConfiguration.class,
                    SslAutoConfiguration.class));
    private final ApplicationContextRunner inMemory = runner.withPropertyValues("quorate.url=mem:");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            other=1                                                   | quorate.url is not set
            quorate.url=                                              | quorate.url is not set
            quorate.url=secret                                        | must start with mem:
            quorate.url=mem: quorate.password=secret                  | must be set together
            quorate.url=mem: quorate.user=a quorate.password=secret   | no effect on an embedded store
            quorate.url=mem: quorate.ssl.certificate=a                | must be set together
            quorate.url=mem: quorate.ssl.bundle=a quorate.ssl.certificate=a | excludes
            quorate.url=mem: quorate.ttl=1500ms                       | whole seconds
            quorate.url=mem: quorate.time-limit=0                     | time limit
            quorate.url=http://127.0.0.1:1 quorate.start-limit=0      | start limit is not positive
            """)
    void explainsWrongProperties(String properties, String explanation) {
        runner.withPropertyValues(properties.split(" ")).run(context -> {
            FailureAnalysis analysis = Failures.analysis(context.getStartupFailure());
            assertThat(analysis.getDescription()).contains(explanation).doesNotContain("secret");
            assertThat(analysis.getAction()).contains("quorate.url", "mem:");
        });
    }

    @Test
    void acceptsAListOfUrlsAndSplitsNoPath() {
        runner.withPropertyValues("quorate.url[0]=http://127.0.0.1:1", "quorate.url[1]=http://127.0.0.1:2")
                .run(context -> {
                    assertThat(context).hasSingleBean(Quorate.class);
                    assertThat(QuorateProperties.of(context.getEnvironment()).url())
                            .isEqualTo("http://127.0.0.1:1,http://127.0.0.1:2");
                });
        assertThat(QuorateProperties.of(new MockEnvironment().withProperty("quorate.url", "file:a, b"))
                        .url())
                .isEqualTo("file:a, b");
    }

    @Test
    @Tag("slow")
    void convertsTheStoreToTheEngineOfTheUrlButNotToTheDefault(@TempDir Path data) {
        String url = "quorate.url=file:" + data;
        runner.withPropertyValues(url)
                .run(context -> context.getBean(Quorate.class).put("key", "kept"));
        assertThat(data.resolve("member/store-h2")).exists();
        for (String query : List.of("?storage=bbolt", "")) {
            runner.withPropertyValues(url + query).run(context -> {
                Quorate store = context.getBean(Quorate.class);
                assertThat(store.get("key").orElseThrow().text()).isEqualTo("kept");
            });
            assertThat(data.resolve("member/snap/db")).exists();
            assertThat(data.resolve("member/store-h2")).doesNotExist();
        }
    }

    static final class Farewell {
        @Bean
        AutoCloseable farewell(Quorate store, StringBuilder last) {
            return () -> last.append(store.get("key").orElseThrow().text());
        }
    }

    @Test
    void closesTheStoreAfterItsUsers() {
        StringBuilder last = new StringBuilder();
        List<Quorate> stores = new ArrayList<>();
        inMemory.withBean(StringBuilder.class, () -> last)
                .withUserConfiguration(Farewell.class)
                .run(context -> {
                    stores.add(context.getBean(Quorate.class));
                    stores.get(0).put("key", "value");
                });
        assertThat(last).hasToString("value");
        assertThatThrownBy(() -> stores.get(0).get("key")).isInstanceOf(IllegalStateException.class);
        assertThat(HealthProbe.problem(stores.get(0))).isPresent();
    }

    /** Like an executor that waits for its jobs, this bean uses the store without depending on it. */
    static final class Bystander {
        @Bean
        AutoCloseable bystander(AtomicReference<Runnable> job) {
            return () -> requireNonNull(job.get()).run();
        }

        @Bean
        @Scope("refresh")
        AutoCloseable refreshed(AtomicReference<Runnable> job) {
            return bystander(job);
        }
    }

    @Test
    void closesTheStoreAfterBeansThatDoNotDependOnIt() {
        AtomicReference<Runnable> job = new AtomicReference<>();
        List<Long> heldAtTheEnd = new ArrayList<>();
        inMemory.withBean(AtomicReference.class, () -> job)
                .withConfiguration(AutoConfigurations.of(RefreshAutoConfiguration.class))
                .withUserConfiguration(Bystander.class)
                .run(context -> {
                    Quorate store = context.getBean(Quorate.class);
                    context.getBean(LockRegistry.class).obtain("job").lock();
                    job.set(() -> heldAtTheEnd.add(store.list("locks/job/").count()));
                });
        assertThat(heldAtTheEnd).containsExactly(1L, 1L);
    }

    @Test
    void aLockOfTheRegistryEndsAfterItsMaximumHoldTime() {
        inMemory.withPropertyValues("quorate.lock-max-hold-time=1ms").run(context -> {
            Lock stuck = context.getBean(LockRegistry.class).obtain("job");
            assertThat(stuck.tryLock()).isTrue();
            context.getBean(Quorate.class).lock("locks/job").close();
            assertThatThrownBy(stuck::unlock).isInstanceOf(HoldLostException.class);
        });
    }

    @Test
    void appliesTheTtlAndThePrefix() {
        inMemory.withPropertyValues("quorate.ttl=600", "quorate.lock-prefix=mine/")
                .run(context -> {
                    Quorate store = context.getBean(Quorate.class);
                    context.getBean(QuorateLockRegistry.class).executeLocked("job", () -> {
                        String key = store.list("mine/job/")
                                .findFirst()
                                .orElseThrow()
                                .key();
                        long lease = Long.parseUnsignedLong(key.substring("mine/job/".length()), 16);
                        assertThat(store.services()
                                        .leases()
                                        .timeToLive(lease, false)
                                        .get()
                                        .grantedTtlSeconds())
                                .isEqualTo(600);
                    });
                });
    }

    @Test
    void servesAStoreOfTheApplication() {
        runner.withBean(Quorate.class, () -> Quorate.open("mem:"))
                .run(context -> assertThat(context)
                        .hasSingleBean(Quorate.class)
                        .hasSingleBean(LockRegistry.class)
                        .hasSingleBean(HealthIndicator.class)
                        .doesNotHaveBean(MeterBinder.class));
    }

    @Test
    void yieldsToARegistryOfTheApplicationAndToTheSwitchOfTheHealthCheck() {
        inMemory.withBean(DefaultLockRegistry.class, () -> new DefaultLockRegistry())
                .withPropertyValues("management.health.defaults.enabled=false")
                .run(context -> assertThat(context)
                        .hasSingleBean(LockRegistry.class)
                        .doesNotHaveBean("quorateHealthIndicator"));
    }

    @Test
    void needsNoOptionalLibrary() {
        inMemory.withClassLoader(new FilteredClassLoader(
                        "io.micrometer", "org.springframework.integration", "org.springframework.boot.health"))
                .run(context -> assertThat(context)
                        .hasSingleBean(Quorate.class)
                        .doesNotHaveBean("quorateMetrics")
                        .doesNotHaveBean("quorateLockRegistry")
                        .doesNotHaveBean("quorateHealthIndicator"));
    }

    @Test
    void isUpWithALeaderAndDownWhenClosed() {
        inMemory.run(context -> {
            HealthIndicator indicator = context.getBean(HealthIndicator.class);
            Conditions.await(
                    () -> requireNonNull(indicator.health()).getStatus().equals(Status.UP));
            context.getBean(Quorate.class).close();
            assertThat(requireNonNull(indicator.health()).getStatus()).isEqualTo(Status.DOWN);
        });
    }

    @Test
    @Tag("slow")
    void isDownWithoutALeaderLongBeforeTheTimeLimit(@TempDir Path folder) throws Exception {
        try (Reserved self = new Reserved();
                Reserved silent = new Reserved();
                EmbeddedMember alone = EmbeddedMember.on(folder)
                        .name("a")
                        .initialCluster("a=" + self.url() + ",b=" + silent.url())
                        .listenPeerUrls(List.of("http://127.0.0.1:0"))
                        .peerTransport("grpc")
                        .launch()) {
            runner.withBean(
                            Quorate.class,
                            () -> Quorate.builder(alone.services())
                                    .timeLimit(Duration.ofDays(1))
                                    .open())
                    .run(context -> {
                        var health = requireNonNull(
                                context.getBean(HealthIndicator.class).health());
                        assertThat(health.getStatus()).isEqualTo(Status.DOWN);
                        assertThat(health.getDetails()).containsKey("error");
                    });
        }
    }

    @Test
    void listsTheProblemsOfAnEmbeddedMemberInTheHealthDetails() {
        inMemory.run(context -> {
            HealthIndicator indicator = context.getBean(HealthIndicator.class);
            assertThat(requireNonNull(indicator.health()).getDetails()).isEmpty();
            context.getBean(Quorate.class)
                    .services()
                    .maintenance()
                    .alarm(new AlarmRequest(AlarmAction.ACTIVATE, 1, AlarmType.NOSPACE))
                    .join();
            Conditions.await(() ->
                    requireNonNull(indicator.health()).getDetails().toString().contains("code=alarms.nospace"));
            assertThat(requireNonNull(indicator.health()).getStatus()).isEqualTo(Status.UP);
        });
    }

    @Test
    void namesTheErrorOfTheStoreInTheHealthCheck() throws Exception {
        try (Reserved silent = new Reserved();
                Quorate store = Quorate.builder(silent.url())
                        .timeLimit(Duration.ofMillis(1))
                        .open()) {
            assertThat(HealthProbe.problem(store).orElseThrow()).doesNotContain("Exception");
        }
    }

    /** A port of this test, which never answers. */
    private record Reserved(ServerSocket socket) implements AutoCloseable {
        Reserved() throws IOException {
            this(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
        }

        String url() {
            return "http://127.0.0.1:" + socket.getLocalPort();
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }

    @Test
    void showsTheMetricsOfTheMemberInARegistryThatComesLater() {
        inMemory.run(context -> {
            context.getBean(Quorate.class).put("a", "1");
            MeterRegistry registry = new SimpleMeterRegistry();
            context.getBean(MeterBinder.class).bindTo(registry);
            context.getBean(Quorate.class).put("b", "2");
            Conditions.await(
                    () -> registry.get("etcd_mvcc_put_total").functionCounter().count() == 2);
            assertThat(registry.get("etcd_server_has_leader").gauge().value()).isEqualTo(1);
        });
    }

    @Test
    void removesAGaugeFromEarlierAndLaterRegistries() {
        MicrometerMetrics metrics = new MicrometerMetrics();
        MeterRegistry earlier = new SimpleMeterRegistry();
        MeterRegistry later = new SimpleMeterRegistry();
        metrics.bindTo(earlier);
        metrics.gauge("ends", "", () -> 1, "file", "a");
        metrics.gauge("ends", "", () -> 2, "file", "b");
        metrics.removeGauge("ends", "", "file", "a");
        metrics.bindTo(later);
        for (MeterRegistry registry : new MeterRegistry[] {earlier, later}) {
            assertThat(registry.get("ends").gauges())
                    .extracting(gauge -> gauge.value())
                    .containsExactly(2.0);
        }
    }

    @Test
    void removesTheSeriesWithALabelValueFromEarlierAndLaterRegistries() {
        MicrometerMetrics metrics = new MicrometerMetrics();
        MeterRegistry earlier = new SimpleMeterRegistry();
        MeterRegistry later = new SimpleMeterRegistry();
        metrics.bindTo(earlier);
        metrics.counter("bytes", "", "To", "a");
        metrics.counter("bytes", "", "To", "b");
        metrics.gauge("up", "", () -> 1, "To", "a");
        metrics.histogram("trip_seconds", "", new double[] {1}, "To", "a");
        metrics.removeSeries("To", "a"::equals);
        metrics.bindTo(later);
        for (MeterRegistry registry : new MeterRegistry[] {earlier, later}) {
            assertThat(registry.getMeters())
                    .extracting(meter -> meter.getId().getTag("To"))
                    .containsExactly("b");
        }
    }

    @Test
    void keepsBucketsBelowOneSecond() {
        MicrometerMetrics metrics = new MicrometerMetrics();
        MeterRegistry registry = new SimpleMeterRegistry(SimpleConfig.DEFAULT, new MockClock());
        metrics.bindTo(registry);
        metrics.histogram("wait_seconds", "", new double[] {0.001, 0.01}).observe(0.005);
        metrics.histogram("size_bytes", "", new double[] {0, 8, 16}).observe(9);
        assertThat(registry.get("wait_seconds").timer().takeSnapshot().histogramCounts())
                .extracting(CountAtBucket::count)
                .containsExactly(0.0, 1.0);
        assertThat(registry.get("size_bytes").summary().takeSnapshot().histogramCounts())
                .extracting(CountAtBucket::count)
                .containsExactly(0.0, 1.0);
    }

    @Test
    @Tag("slow")
    void logsInOverTlsWithFilesOrABundle(@TempDir Path folder) throws Exception {
        TestAuthority authority = TestAuthority.create(folder, "authority");
        String trusted = authority.write("authority.crt").toString();
        TestCertificate both =
                authority.issue("both", CertificateSpec.named("both").addresses("127.0.0.1"));
        String certificate = both.cert().toString();
        String key = both.key().toString();
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                .settings(Map.of(
                        "cert-file",
                        certificate,
                        "key-file",
                        key,
                        "trusted-ca-file",
                        trusted,
                        "client-cert-auth",
                        "true",
                        "bcrypt-cost",
                        "4"))
                .listen("https://127.0.0.1:0")
                .start()) {
            member.auth().userAdd(AuthUserAddRequest.of("root", "secret")).get();
            member.auth().userAdd(AuthUserAddRequest.of("guest", "secret")).get();
            member.auth().userGrantRole("root", "root").get();
            member.auth().enable().get();
            ApplicationContextRunner remote = runner.withPropertyValues(
                    "quorate.url=" + member.clientUrls().get(0), "quorate.time-limit=5m", "quorate.password=secret");
            remote.withPropertyValues(
                            "quorate.user=root",
                            "quorate.ssl.trust-certificate=" + trusted,
                            "quorate.ssl.certificate=" + certificate,
                            "quorate.ssl.private-key=" + key)
                    .run(context -> assertThat(context.getBean(Quorate.class).put("key", "value"))
                            .isEqualTo(2));
            remote.withPropertyValues(
                            "quorate.user=guest",
                            "quorate.ssl.bundle=store",
                            "spring.ssl.bundle.pem.store.truststore.certificate=file:" + trusted,
                            "spring.ssl.bundle.pem.store.keystore.certificate=file:" + certificate,
                            "spring.ssl.bundle.pem.store.keystore.private-key=file:" + key)
                    .run(context -> {
                        Quorate store = context.getBean(Quorate.class);
                        assertThatThrownBy(() -> store.get("key")).hasMessageContaining("permission denied");
                        Conditions.await(() -> HealthProbe.problem(store).isEmpty());
                    });
            assertThatThrownBy(() -> Quorate.builder(member.clientUrls().get(0))
                            .metrics(Metrics.NONE)
                            .open())
                    .hasMessageContaining("only on mem: and file:");
        }
    }
}
