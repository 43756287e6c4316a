/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.CompactedException;
import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.QuorateException;
import dev.quorate.Subscription;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Instances with the autopilot, mTLS for peers and clients, and authentication. Each one is a process of
 * {@code quorated}, or a store of {@code Quorate.open} that has the same settings in its URL. Not thread-safe.
 */
final class SecuredCluster implements AutoCloseable {
    static final String PREFIX = "k/";
    static final String PASSWORD = "secret";

    final Instance a = new Instance("a", "bbolt");
    final Instance b = new Instance("b", "rocksdb");
    final Instance c = new Instance("c", "h2");
    final Instance d = new Instance("d", "h2");
    final Instance e = new Instance("e", "bbolt");
    final List<Instance> all = List.of(a, b, c, d, e);

    /** The keys that the cluster must have, without the prefix. */
    final Set<String> keys = new TreeSet<>();

    List<Instance> seeds = List.of(a, b, c);
    String peerScheme = "https";
    int electionMillis;

    private final Path work;
    private final Path authority;
    private final TestCertificate server;
    private final TestCertificate root;
    private final TestCertificate application;
    private long revision; // the highest one that a write has returned

    SecuredCluster(Path work, boolean embedded) {
        this.work = work;
        TestAuthority issuer = TestAuthority.create(work, "authority");
        authority = issuer.write("authority.pem");
        server = issuer.issue("server", CertificateSpec.named("server").addresses("127.0.0.1"));
        root = issuer.issue("root", CertificateSpec.named("root"));
        application = issuer.issue("application", CertificateSpec.named("application"));
        all.forEach(instance -> instance.embedded = embedded);
        electionMillis = embedded ? 300 : 1000;
    }

    /** Repeats a call that an election or a restart has failed. */
    static <T> T confirm(Conditions.Attempt<T> call) {
        AtomicReference<T> result = new AtomicReference<>();
        Conditions.retry(
                "a confirmed call",
                () -> {
                    try {
                        result.set(call.run());
                        return "";
                    } catch (QuorateException | CompletionException outage) {
                        return outage.toString();
                    }
                },
                String::isEmpty);
        return Objects.requireNonNull(result.get());
    }

    /** Starts the seeds, and enables authentication. */
    void form(String... settings) throws IOException {
        start(seeds, settings);
        enableAuth(a);
        put("first");
    }

    void enableAuth(Instance instance) {
        try (Quorate admin = instance.connect()) {
            Auth auth = admin.services().auth();
            Conditions.retry(
                    "authentication",
                    () -> { // a step that is repeated fails, since it is done already
                        ignoreFailure(auth.userAdd(AuthUserAddRequest.of("root", PASSWORD)));
                        ignoreFailure(auth.roleAdd("root"));
                        ignoreFailure(auth.userGrantRole("root", "root"));
                        ignoreFailure(auth.enable());
                        return confirm(() -> auth.status().join().enabled());
                    },
                    enabled -> enabled);
        }
    }

    private static void ignoreFailure(CompletableFuture<?> call) {
        call.handle((result, failure) -> true).join();
    }

    void start(List<Instance> instances, String... settings) throws IOException {
        for (Instance instance : instances) {
            instance.spawn(settings);
        }
        instances.forEach(Instance::awaitReady);
    }

    /** Stops instances, and moves their data directories away. */
    void lose(List<Instance> instances) throws IOException {
        for (Instance instance : instances) {
            instance.kill();
            Files.move(instance.data(), Files.createTempDirectory(work, "lost").resolve(instance.name));
        }
    }

    private QuorateBuilder client(Stream<Instance> instances, TestCertificate identity) {
        return Quorate.builder(instances.map(Instance::clientUrl).collect(Collectors.joining(",")))
                .trust(authority)
                .identity(identity.cert(), identity.key());
    }

    /** Opens a client of the first three instances that logs in with a password. Its locks outlast each outage. */
    Quorate openApplication() {
        return client(Stream.of(a, b, c), application)
                .user("root", PASSWORD)
                .ttl(Duration.ofMinutes(20))
                .open();
    }

    private <T> T call(Function<Quorate, T> call) {
        return confirm(() -> {
            try (Quorate client =
                    client(seeds.stream().filter(Instance::isStarted), root).open()) {
                return call.apply(client);
            }
        });
    }

    /** Writes a key, checks that its revision is above all earlier ones, and returns that revision. */
    long put(String key) {
        long written = call(client -> client.put(PREFIX + key, key));
        assertThat(written).as("revision of %s", key).isGreaterThan(revision);
        revision = written;
        keys.add(key);
        return written;
    }

    List<Member> members() {
        return call(
                client -> client.services().cluster().memberList(true).join().members());
    }

    /** Waits until a list has exactly the keys of the cluster. */
    void awaitKeys(String place, Conditions.Attempt<Stream<String>> list) {
        List<String> expected = keys.stream().map(PREFIX::concat).toList();
        Conditions.retry(expected + " in " + place, () -> confirm(list).toList(), expected::equals);
    }

    /** Waits until exactly the seeds vote. */
    void awaitVoters() {
        List<String> expected = seeds.stream().map(seed -> seed.name).toList();
        Conditions.retry(
                "the voters " + expected,
                () -> members().stream()
                        .filter(member -> !member.learner())
                        .map(Member::name)
                        .sorted()
                        .toList(),
                expected::equals);
    }

    /** Checks that the seeds vote and have the keys, one hash and authentication, and that learners have the keys. */
    void assertWhole(Instance... learners) {
        awaitVoters();
        long at = put("check" + keys.size());
        Set<Integer> hashes = new TreeSet<>();
        for (Instance seed : seeds) {
            seed.awaitKeys();
            try (Quorate direct = seed.connect()) {
                Services services = direct.services();
                hashes.add(
                        confirm(() -> services.maintenance().hashKv(at).join().hash()));
                assertThat(confirm(() -> services.auth().status().join().enabled()))
                        .isTrue();
            }
        }
        assertThat(hashes).hasSize(1);
        Stream.of(learners).forEach(Instance::awaitKeys);
    }

    /** Checks that no seed continues a watch from a revision. */
    void assertCompacted(long from) {
        for (Instance seed : seeds) {
            try (Quorate direct = seed.connect()) {
                assertThatThrownBy(() -> {
                            try (Subscription watch = direct.watch(PREFIX, from, changes -> {})) {
                                watch.ended().toCompletableFuture().get(2, TimeUnit.MINUTES);
                            }
                        })
                        .satisfiesAnyOf(
                                thrown -> assertThat(thrown).isInstanceOf(CompactedException.class),
                                thrown -> assertThat(thrown).hasCauseInstanceOf(CompactedException.class));
            }
        }
    }

    /** Returns the last lines of each process, for the report of a failure. */
    String logs() throws IOException {
        StringBuilder text = new StringBuilder();
        for (Instance instance : all) {
            List<String> lines = instance.process == null ? List.of() : instance.process.log();
            lines.subList(Math.max(0, lines.size() - 20), lines.size())
                    .forEach(line ->
                            text.append('\n').append(instance.name).append(": ").append(line));
        }
        return text.toString();
    }

    @Override
    public void close() {
        all.forEach(Instance::kill);
    }

    private static Path program(String name) {
        return TestPrograms.quorate().resolveSibling("../bin/" + name).normalize();
    }

    /** A name with its ports and its data directory. */
    final class Instance {
        final String name;
        boolean embedded;
        private final String engine;
        private final int peerPort = Ports.next();
        private final int port = Ports.next();
        private @Nullable ServerProcess process;
        private @Nullable Thread opener;
        private CompletableFuture<Quorate> store = new CompletableFuture<>();

        private Instance(String name, String engine) {
            this.name = name;
            this.engine = engine;
        }

        Path data() {
            return work.resolve(name);
        }

        String peerUrl() {
            return peerScheme + "://127.0.0.1:" + peerPort;
        }

        private String clientUrl() {
            return "https://127.0.0.1:" + port;
        }

        private boolean isStarted() {
            return process != null || opener != null;
        }

        ServerProcess process() {
            return Objects.requireNonNull(process);
        }

        Quorate store() {
            return store.copy().orTimeout(2, TimeUnit.MINUTES).join();
        }

        Quorate connect() {
            return client(Stream.of(this), root).open();
        }

        private ServerCommand command(Path program) throws IOException {
            ServerCommand command = ServerCommand.of(program, Files.createTempDirectory(work, "log-" + name))
                    .dataDir(data())
                    .clients(clientUrl(), port)
                    .member(name, peerUrl())
                    .cluster(seeds.stream()
                            .map(seed -> seed.name + "=" + seed.peerUrl())
                            .collect(Collectors.joining(",")))
                    .flags("--election-timeout=" + electionMillis, "--heartbeat-interval=" + electionMillis / 10)
                    .flags("--bcrypt-cost=4");
            for (String side : List.of("--", "--peer-")) {
                command.flags(side + "cert-file=" + server.cert(), side + "key-file=" + server.key())
                        .flags(side + "trusted-ca-file=" + authority, side + "client-cert-auth=true");
            }
            return command;
        }

        /** Starts the instance without waiting. A setting is a flag without its dashes. */
        void spawn(String... settings) throws IOException {
            assertThat(isStarted()).as("%s runs already", name).isFalse();
            ServerCommand command = command(program("quorated"))
                    .flags("--autopilot=true", "--storage=" + engine)
                    .flags(Stream.of(settings).map(setting -> "--" + setting).toList());
            if (!embedded) {
                process = command.javaOptions("-XX:TieredStopAtLevel=1").spawn();
                return;
            }
            String url = AutopilotProgram.urlOf(
                    command.flags("--memory-budget-bytes=67108864").words());
            CompletableFuture<Quorate> opened = new CompletableFuture<>();
            store = opened;
            opener = new Thread(() -> open(url, opened), "open-" + name);
            opener.start();
        }

        private void open(String url, CompletableFuture<Quorate> opened) {
            try {
                opened.complete(
                        Quorate.builder(url).startLimit(Duration.ofMinutes(10)).open());
            } catch (RuntimeException failure) {
                opened.completeExceptionally(failure);
            }
        }

        /** Starts real etcd on the directory, and waits until it is ready. Skips the rest of the test without etcd. */
        void startEtcd() throws IOException, InterruptedException {
            process = command(TestPrograms.etcdProgramOrSkip("etcd"))
                    .flags("--max-learners=3")
                    .start();
        }

        void awaitReady() {
            if (process == null) {
                store();
                return;
            }
            try {
                process.awaitReady();
            } catch (IOException | InterruptedException failure) {
                throw new AssertionError(name + " is not ready", failure);
            }
        }

        /** Waits until the startup has failed, and returns its messages. */
        String awaitFailure() throws IOException, InterruptedException {
            String text;
            if (process == null) {
                text = store.handle((opened, failure) -> String.valueOf(failure))
                        .orTimeout(2, TimeUnit.MINUTES)
                        .join();
            } else {
                assertThat(process.awaitEnd()).isEqualTo(1);
                text = String.join("\n", process.log());
            }
            kill();
            return text;
        }

        void stop() {
            if (process != null) {
                process.stop();
            }
            kill();
        }

        /** Kills a process. An embedded store can only be closed. */
        void kill() {
            if (process != null) {
                process.kill();
            }
            Thread thread = opener;
            if (thread != null) {
                thread.interrupt();
                Conditions.await("the end of the startup of " + name, () -> !thread.isAlive());
                if (!store.isCompletedExceptionally()) {
                    store().close();
                }
            }
            process = null;
            opener = null;
        }

        /** Reads the own store of this instance, which a learner allows too. */
        void awaitKeys() {
            RangeRequest local = RangeRequest.builder(KeyRange.prefix(Bytes.utf8(PREFIX)))
                    .serializable(true)
                    .build();
            try (Quorate direct = connect()) {
                SecuredCluster.this.awaitKeys(
                        name,
                        () -> direct.services().kv().range(local).join().kvs().stream()
                                .map(stored -> new String(stored.key().toArray(), StandardCharsets.UTF_8)));
            }
        }

        /** Returns the member id; 0 if the cluster has no member with this name. */
        long id() {
            return members().stream()
                    .filter(member -> member.name().equals(name))
                    .mapToLong(Member::id)
                    .findFirst()
                    .orElse(0);
        }

        /** Makes this member the leader, so that no other one has a newer log. */
        void lead() {
            long id = id();
            Conditions.retry(
                    "the leadership of " + name,
                    () -> {
                        for (Instance seed : seeds) {
                            try (Quorate direct = seed.connect()) {
                                ignoreFailure(direct.services().maintenance().moveLeader(id));
                            }
                        }
                        return call(client ->
                                client.services().maintenance().status().join().leader());
                    },
                    leader -> leader == id);
        }

        /** Runs {@code quoratectl} as root against this instance. */
        Program ctl(String... arguments) throws IOException, InterruptedException {
            List<String> words = new ArrayList<>(List.of(
                    program("quoratectl").toString(),
                    "--endpoints=" + clientUrl(),
                    "--cacert=" + authority,
                    "--cert=" + root.cert(),
                    "--key=" + root.key(),
                    "--dial-timeout=20s",
                    "--command-timeout=30s"));
            words.addAll(List.of(arguments));
            return Program.run(words);
        }

        /** Runs {@code quoratectl recover} without any credentials. */
        Program recover(String... flags) throws IOException, InterruptedException {
            List<String> words =
                    new ArrayList<>(List.of(program("quoratectl").toString(), "recover", "--data-dir=" + data()));
            words.addAll(List.of(flags));
            return Program.run(words);
        }
    }
}
