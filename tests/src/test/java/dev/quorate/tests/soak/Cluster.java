/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import com.google.gson.JsonParser;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.tests.harness.NamespaceNetwork;
import dev.quorate.tests.harness.Network;
import dev.quorate.tests.harness.OutsideServices;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The members of a scenario with their surroundings, and the commands with which an operator reaches them. */
final class Cluster implements AutoCloseable {
    static final String PASSWORD = "password-of-the-soak";
    static final Path CURRENT =
            TestPrograms.quorate().resolveSibling("../bin/quorated").normalize();

    final Scenario scenario;
    final Path work;
    final Network network;
    final List<Instance> voters = new ArrayList<>();

    /** A further machine, for members that come and go. */
    final Instance spare;

    /** The program on which most members begin. */
    final Path former;

    final Map<String, String> environment = new HashMap<>(Map.of("no_proxy", "*", "QUORATE_AUTO_ARCHIVE", "false"));

    private final TestAuthority authority;
    private int issues;
    private @Nullable Bucket bucket;
    private @Nullable Databases databases;
    private @Nullable OutsideServices dns;

    Cluster(Scenario scenario, Path work) throws IOException, InterruptedException {
        this.scenario = scenario;
        this.work = work;
        former = switch (scenario.from) {
            case "etcd" -> TestPrograms.etcdProgramOrSkip("etcd");
            case "release" -> Path.of(System.getProperty("quorate.release"), "bin", "quorated");
            default -> CURRENT;
        };
        authority = TestAuthority.create(work, "soak");
        network = scenario.postgres ? Network.loopback() : new NamespaceNetwork(scenario.members + 2);
        for (int i = 0; i < scenario.members; i++) {
            voters.add(new Instance(this, i, i == 0 ? CURRENT : former));
        }
        spare = new Instance(this, scenario.members, CURRENT);
    }

    void bootstrap() throws IOException, InterruptedException {
        authority.write(authorityFile().getFileName().toString());
        issueCertificates();
        Files.writeString(work.resolve("quotas"), "reject prefix " + JavaClients.ROOT + "flood/ keys=20\nend\n");
        if (!scenario.peerNames.equals("none")) {
            dns = new OutsideServices(network, instances().size(), work.resolve("dns"));
        }
        if (scenario.bucket) {
            bucket = new Bucket(network, scenario.members + 1, work.resolve("bucket"));
            environment.putAll(bucket.environment);
        }
        if (scenario.postgres) {
            databases = new Databases(scenario, work);
        }
        for (Instance instance : scenario.postgres ? List.<Instance>of() : instances()) {
            instance.membership = List.of("--initial-cluster=" + initialCluster(voters));
        }
        for (Instance voter : voters) {
            voter.start();
        }
        databases().ifPresent(Databases::addStandby);
        for (Instance voter : voters) {
            voter.running().orElseThrow().awaitReady();
        }
        if (scenario.auth) {
            for (String line : List.of(
                    "user add root:" + PASSWORD,
                    "user grant-role root root",
                    "role add app",
                    "role grant-permission app readwrite " + JavaClients.ROOT + " --prefix",
                    "user add app:" + PASSWORD,
                    "user grant-role app app",
                    "auth enable")) {
                retry(
                        line,
                        () -> etcdctl(voters, line),
                        done -> done.exitCode() == 0 || done.err().contains("already exists"));
            }
        }
    }

    List<Instance> instances() {
        return Stream.concat(voters.stream(), Stream.of(spare)).toList();
    }

    Optional<Bucket> bucket() {
        return Optional.ofNullable(bucket);
    }

    Optional<Databases> databases() {
        return Optional.ofNullable(databases);
    }

    /** Returns the name servers, if the members know each other by name. */
    Optional<OutsideServices> dns() {
        return Optional.ofNullable(dns);
    }

    Path logs() {
        return work.resolve("logs");
    }

    Path authorityFile() {
        return work.resolve("ca.crt");
    }

    /** Returns the file with the certificate and the key of an instance or of the clients. */
    Path identity(String name) {
        return work.resolve(name + ".pem");
    }

    /** Replaces all certificates. Returns a host name that only the new ones have. */
    String issueCertificates() throws IOException {
        String name = "issue-" + ++issues + ".invalid";
        for (Instance instance : instances()) {
            issue(
                    instance.name,
                    CertificateSpec.named(instance.name).names(name).addresses(network.host(instance.number)));
            if (!scenario.peerNames.equals("none")) {
                String host = scenario.peerNames.equals("exact")
                        ? OutsideServices.nameOf(instance.number)
                        : OutsideServices.WILDCARD;
                issue(
                        instance.name + "-peer",
                        CertificateSpec.named(instance.name).names(host));
            }
        }
        issue("client", CertificateSpec.named("client"));
        return name;
    }

    private void issue(String name, CertificateSpec spec) throws IOException {
        authority.issue("new", spec);
        Path file = work.resolve("new.crt");
        Files.writeString(file, Files.readString(file) + Files.readString(work.resolve("new.key")));
        Files.move(file, identity(name), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Returns the flags of a member. Intervals and limits are small, so that rare events are frequent. */
    List<String> flags(Instance member) {
        List<String> flags =
                new ArrayList<>(List.of("--compaction-batch-limit=50", "--bcrypt-cost=4", "--auth-token-ttl=20"));
        if (scenario.autoCompaction) {
            flags.add("--auto-compaction-retention=20s");
        }
        String storage = "--storage=" + member.engine;
        if (databases != null) {
            flags.add("--database-url=" + databases.url(member));
            flags.add("--database-password-file=" + databases.passwordFile());
            flags.addAll(List.of(storage, "--database-notify=" + scenario.notifies));
            if (scenario.engine.equals("mixed")) { // the default of an instance with a disk does not fit a heap
                flags.add("--quota-backend-bytes=" + (32 << 20));
            }
            return flags;
        }
        flags.addAll(List.of(
                "--snapshot-count=300",
                "--snapshot-catchup-entries=50",
                // Otherwise the WAL of an ageing run would still be growing to its limit after the warm-up.
                "--max-wals=" + (scenario.ageing ? 1 : 2),
                "--election-timeout=" + scenario.electionMillis,
                "--heartbeat-interval=" + scenario.electionMillis / 10));
        for (String side : scenario.mtls ? List.of("--", "--peer-") : List.<String>of()) {
            Path identity = identity(member.name + (dns != null && side.equals("--peer-") ? "-peer" : ""));
            flags.add(side + "cert-file=" + identity);
            flags.add(side + "key-file=" + identity);
            flags.add(side + "trusted-ca-file=" + authorityFile());
            flags.add(side + "client-cert-auth");
        }
        if (member.program.endsWith("etcd")) {
            return flags;
        }
        boolean usesRocksDb =
                List.of("mixed", "rocksdb").contains(scenario.engine) || !scenario.engineChanges.equals("never");
        flags.add(storage);
        flags.add("--peer-transport=" + scenario.transport);
        if (scenario.autopilot) {
            flags.addAll(List.of("--autopilot", "--autopilot-remove-after=15s"));
        }
        if (scenario.quotas) {
            flags.add("--prefix-quota-file=" + work.resolve("quotas"));
            flags.add("--quota-backend-bytes=" + ((usesRocksDb ? 350 : 100) << 20));
        }
        if (bucket != null) {
            flags.add("--backup-url=" + bucket.location);
            flags.addAll(List.of("--backup-interval=10s", "--backup-retention=6", "--backup-log-interval=1s"));
        }
        return flags;
    }

    static String endpoints(List<Instance> members) {
        return members.stream().map(Instance::endpoint).collect(Collectors.joining(","));
    }

    static String initialCluster(List<Instance> members) {
        return members.stream()
                .map(member -> member.name + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
    }

    /** Runs real etcdctl. The words of the line are separated by spaces. */
    Program etcdctl(List<Instance> members, String line) throws IOException, InterruptedException {
        return run(TestPrograms.etcdProgramOrSkip("etcdctl"), members, 3, line.split(" "));
    }

    Program quoratectl(String... words) throws IOException, InterruptedException {
        return run(CURRENT.resolveSibling("quoratectl"), voters, 10, words);
    }

    private Program run(Path program, List<Instance> members, int timeoutSeconds, String... words)
            throws IOException, InterruptedException {
        Map<String, String> variables = new HashMap<>(environment);
        variables.put("ETCDCTL_ENDPOINTS", endpoints(members));
        if (scenario.auth) {
            variables.put("ETCDCTL_USER", "root:" + PASSWORD);
        }
        if (scenario.mtls) {
            variables.put("ETCDCTL_CACERT", authorityFile().toString());
            variables.put("ETCDCTL_CERT", identity("client").toString());
            variables.put("ETCDCTL_KEY", identity("client").toString());
        }
        // Among the busy threads of the members, a restore would otherwise take half a minute.
        variables.put("QUORATE_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        List<String> command = new ArrayList<>(List.of("nice", "-n", "-10", program.toString()));
        command.addAll(List.of("--dial-timeout=" + timeoutSeconds + "s", "--command-timeout=" + timeoutSeconds + "s"));
        command.addAll(List.of(words));
        return Program.run(command, variables);
    }

    /** Repeats an attempt, slowly enough to leave the CPU to the members. Fails after two minutes. */
    static <T> T retry(String description, Conditions.Attempt<T> attempt, Predicate<T> accepted) {
        return Conditions.retry(description, attempt, result -> {
            boolean done = accepted.test(result);
            Conditions.pause(Duration.ofMillis(done ? 0 : 400));
            return done;
        });
    }

    /** Repeats a command of etcdctl until it succeeds, and returns its output. */
    String succeed(List<Instance> members, String line) {
        return retry(line + " on " + endpoints(members), () -> etcdctl(members, line), done -> done.exitCode() == 0)
                .out();
    }

    /** Waits for a linearizable read through one of the members, and returns its revision. */
    long revision(List<Instance> members) {
        return revisionOf(succeed(members, "get none -w json"));
    }

    static long revisionOf(String response) {
        return JsonParser.parseString(response)
                .getAsJsonObject()
                .getAsJsonObject("header")
                .get("revision")
                .getAsLong();
    }

    /** A row of the member list. */
    record Listed(String id, boolean learner) {}

    Optional<Listed> listed(Instance member) {
        return succeed(voters, "member list")
                .lines()
                .filter(row -> row.contains(member.peerUrl()))
                .map(row -> new Listed(row.substring(0, row.indexOf(',')), row.endsWith("true")))
                .findFirst();
    }

    /** Returns a member that answers at once, and considers itself the leader. */
    Optional<Instance> leader() {
        return voters.stream().filter(Cluster::leads).findFirst();
    }

    private static boolean leads(Instance member) {
        try {
            URLConnection page =
                    URI.create(member.metricsUrl() + "/metrics").toURL().openConnection(Proxy.NO_PROXY);
            page.setConnectTimeout(500);
            page.setReadTimeout(500);
            try (InputStream in = page.getInputStream()) {
                return new String(in.readAllBytes(), StandardCharsets.UTF_8).contains("\netcd_server_is_leader 1");
            }
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the lines with a text in the logs of all starts. */
    List<String> logged(String text) throws IOException {
        List<String> found = new ArrayList<>();
        try (Stream<Path> starts = Files.list(logs())) {
            for (Path start : starts.toList()) {
                try (Stream<String> lines = Files.lines(start.resolve("log"), StandardCharsets.ISO_8859_1)) {
                    lines.filter(line -> line.contains(text)).forEach(found::add);
                }
            }
        }
        return found;
    }

    @Override
    public void close() {
        instances().forEach(Instance::close);
        bucket().ifPresent(Bucket::close);
        databases().ifPresent(Databases::close);
        dns().ifPresent(OutsideServices::close);
        network.close();
    }
}
