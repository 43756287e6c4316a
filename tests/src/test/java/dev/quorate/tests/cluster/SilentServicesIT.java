/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static dev.quorate.tests.harness.ClusterProcess.retryUntilSuccess;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Network;
import dev.quorate.tests.harness.OutsideServices;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.PutResponse;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Three members with a wildcard peer certificate keep their leader, and fail no write, while a service that they call
 * does not answer. The tracing collector and the source of the bucket's credentials never answer in any of these tests.
 */
@Tag("extended")
@Tag("alone") // uses network namespaces
@TestMethodOrder(MethodOrderer.OrderAnnotation.class) // the idle cluster comes first, with no pending lookups
class SilentServicesIT {
    private static final int MEMBERS = 3;
    private static final int MACHINES = 5;
    private static final int COLLECTOR_PORT = 4317;
    private static final int CREDENTIALS_PORT = 4318;
    private static final int LEASES = 8;
    private static final int PIPE_BYTES = 64 << 10;
    private static final Deque<Runnable> CLEANUP = new ArrayDeque<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    static Path work;

    private static OutsideServices services;
    private static ClusterProcess cluster;

    /** The Raft terms in which the writes of one test were acknowledged. */
    private final Set<Long> terms = new HashSet<>();

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        TestPrograms.skipWithout("python3");
        Network network = Network.cuttableIfPermitted(MACHINES);
        CLEANUP.push(network::close);
        network.skipUnlessCuttable();
        services = new OutsideServices(network, MACHINES, work.resolve("services"), COLLECTOR_PORT, CREDENTIALS_PORT);
        CLEANUP.push(services::close);
        TestAuthority authority = TestAuthority.create(work, "authority");
        TestCertificate peer =
                authority.issue("peer", CertificateSpec.named("peer").names(OutsideServices.WILDCARD));
        cluster = new ClusterProcess(
                work,
                network,
                List.of(
                        "--peer-cert-file=" + peer.cert(),
                        "--peer-key-file=" + peer.key(),
                        "--peer-trusted-ca-file=" + authority.write("ca.crt"),
                        "--peer-client-cert-auth",
                        "--election-timeout=3000",
                        "--heartbeat-interval=300",
                        "--log-level=debug",
                        "--audit-log=stdout",
                        "--enable-distributed-tracing",
                        "--distributed-tracing-address=127.0.0.1:" + COLLECTOR_PORT,
                        "--distributed-tracing-sampling-rate=1000000",
                        "--backup-url=s3://backups/silent?region=us-east-1&endpoint=http://127.0.0.1:"
                                + CREDENTIALS_PORT,
                        "--backup-interval=10s"));
        CLEANUP.push(cluster::close);
        for (int number = 0; number < MEMBERS; number++) {
            create(number);
        }
        for (Member member : cluster.members()) {
            member.spawn(initialCluster(), "new");
        }
        for (Member member : cluster.members()) {
            member.process().awaitReady();
        }
    }

    /** Creates a member whose output goes through a pipe to {@code cat}. */
    private static Member create(int number) {
        Member member = cluster.createMember(OutsideServices.nameOf(number), TestPrograms.quorate());
        member.adjust(command -> command.member(member.name(), peerUrl(member))
                .listenToPeers(member.peerUrl().replace("http:", "https:"))
                .process(builder -> {
                    builder.command().addAll(0, List.of("bash", "-c", "exec \"$@\" > >(exec cat) 2>&1", "bash"));
                    builder.command().addAll(0, services.commandPrefix(number));
                    builder.environment().keySet().removeIf(name -> name.matches("(?i)AWS_.*|.*_proxy"));
                    builder.environment()
                            .putAll(Map.of(
                                    "AWS_CONTAINER_CREDENTIALS_FULL_URI",
                                    "http://127.0.0.1:" + CREDENTIALS_PORT,
                                    "AWS_EC2_METADATA_DISABLED",
                                    "true",
                                    "AWS_CONFIG_FILE",
                                    work.resolve("none").toString(),
                                    "AWS_SHARED_CREDENTIALS_FILE",
                                    work.resolve("none").toString(),
                                    "QUORATE_AUTO_ARCHIVE",
                                    "false"));
                }));
        return member;
    }

    private static String peerUrl(Member member) {
        return "https://" + member.name() + ":" + Member.PEER_PORT;
    }

    private static String initialCluster() {
        return cluster.members().stream()
                .map(member -> member.name() + "=" + peerUrl(member))
                .collect(Collectors.joining(","));
    }

    @AfterEach
    void restoreDns() throws IOException {
        services.answerAfter(Duration.ZERO);
        for (int number = 0; number < MEMBERS; number++) {
            services.listInHostsFile(number, false);
        }
    }

    @AfterAll
    static void stop() {
        CLEANUP.forEach(Runnable::run);
    }

    /** Writes through each member in each round, without retries. */
    private void write(List<Member> members, int rounds, Duration pause) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k".repeat(1000))) // lengthens the lines of the logs
                .build();
        List<ManagedChannel> channels =
                members.stream().map(member -> Rpc.channel(member.endpoint())).toList();
        try {
            for (int round = 0; round < rounds; round++) {
                for (ManagedChannel channel : channels) {
                    terms.add(((PutResponse) Rpc.call(channel, put)).getHeader().getRaftTerm());
                }
                Conditions.pause(pause);
            }
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
        }
        assertThat(terms).as("Raft terms").hasSize(1);
    }

    private void writeFor(List<Member> members, int seconds) {
        write(members, 2 * seconds, Duration.ofMillis(500));
    }

    private static Member follower() throws IOException, InterruptedException {
        return cluster.member(cluster.leader().equals(cluster.member(0)) ? 1 : 0);
    }

    /** Each period has at least two probes of each peer. The first may still see connections of the startup. */
    @Test
    @Order(1)
    void makesNoHandshakesWhileItIsIdle() throws IOException {
        assertThat(services.reverseLookups()).isPositive();
        long handshakes = -1;
        for (int period = 0; period < 4 && handshakes != 0; period++) {
            long before = services.reverseLookups();
            Conditions.pause(Duration.ofSeconds(9));
            handshakes = services.reverseLookups() - before;
        }
        assertThat(handshakes).isZero();
    }

    @Test
    @Order(2)
    void needsNoNameServerForNamesInTheHostsFile() throws IOException, InterruptedException {
        for (int number = 0; number < MEMBERS; number++) {
            services.listInHostsFile(number, true);
        }
        Member follower = follower();
        follower.close();
        services.silenceDns();

        follower.restart();

        writeFor(cluster.members(), 1);
    }

    @Test
    @Order(3)
    void servesWhileTheCollectorAndTheSourceOfCredentialsAreSilent() {
        Conditions.await("calls of both services", () -> {
            writeFor(cluster.members(), 1);
            return services.connections(COLLECTOR_PORT) > 0 && services.connections(CREDENTIALS_PORT) > 0;
        });
        writeFor(cluster.members(), 2);
    }

    @Test
    @Order(4)
    void servesWhileThePipeOfItsLogsIsFull() throws IOException, InterruptedException {
        List<String> readers = cluster.members().stream()
                .flatMap(member -> member.process().handle().children())
                .filter(child -> child.info().command().orElse("").endsWith("/cat"))
                .map(child -> String.valueOf(child.pid()))
                .toList();
        assertThat(readers).hasSize(MEMBERS);
        List<Long> sizes = new ArrayList<>();
        try {
            signal("STOP", readers);
            for (Member member : cluster.members()) {
                sizes.add(logBytes(member));
            }
            write(cluster.members(), 150, Duration.ZERO);
        } finally {
            signal("CONT", readers);
        }
        for (int number = 0; number < MEMBERS; number++) {
            Member member = cluster.member(number);
            long size = sizes.get(number);
            Conditions.await("more lines than the pipe holds", () -> logBytes(member) > size + 2 * PIPE_BYTES);
        }
    }

    private static long logBytes(Member member) throws IOException {
        return Files.size(work.resolve(member.name()).resolve("log"));
    }

    private static void signal(String name, List<String> processes) throws IOException, InterruptedException {
        Program kill = Program.run(List.of("sh", "-c", "kill -" + name + " " + String.join(" ", processes)));
        assertThat(kill.exitCode()).as(kill.err()).isZero();
    }

    /** No member has checked the address of the new one before, so there is no previous answer. */
    @ParameterizedTest
    @CsvSource({"3, 300", "4, 1000"})
    @Order(5)
    void admitsANewMemberAtItsFirstStartWhileDnsIsSlow(int number, int delayMillis)
            throws IOException, InterruptedException {
        Member first = cluster.member(0);
        Member added = create(number);
        String id = retryUntilSuccess(() ->
                        first.etcdctl("member", "add", added.name(), "--learner", "--peer-urls=" + peerUrl(added)))
                .trim()
                .split(" +")[1];
        try {
            services.answerAfter(Duration.ofMillis(delayMillis));
            added.spawn(initialCluster(), "existing");
            added.process().awaitReady();
        } finally {
            added.close();
            cluster.discard(added);
            retryUntilSuccess(() -> first.etcdctl("member", "remove", id));
        }
    }

    /** The silence outlasts the timeouts of the resolver. */
    @Test
    @Order(6)
    void servesWhileDnsIsSilentAndAFollowerRestarts() throws IOException, InterruptedException {
        Member follower = follower();
        List<Member> others = cluster.members().stream()
                .filter(member -> !member.equals(follower))
                .toList();
        List<Process> renewals = new ArrayList<>();
        try {
            for (int i = 0; i < LEASES; i++) { // the follower forwards these calls, often several at once
                String lease = retryUntilSuccess(() -> follower.etcdctl("lease", "grant", "10"))
                        .split(" ")[1];
                renewals.add(new ProcessBuilder(
                                TestPrograms.etcdctl().toString(),
                                "--endpoints=" + follower.endpoint(),
                                "lease",
                                "keep-alive",
                                lease)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start());
            }
            writeFor(cluster.members(), 1);
            services.silenceDns();
            writeFor(cluster.members(), 30);
            assertThat(retryUntilSuccess(() -> follower.etcdctl("lease", "list")))
                    .startsWith("found " + LEASES + " ");
        } finally {
            renewals.forEach(Process::destroyForcibly);
        }

        // Only the follower knows the addresses, so it keeps starting handshakes that the others cannot check.
        services.listInHostsFile(cluster.members().indexOf(follower), true);
        follower.close();
        long lookups = services.reverseLookups();
        follower.spawn();
        Conditions.await("a check of the follower's certificate", () -> {
            writeFor(others, 1);
            return services.reverseLookups() > lookups;
        });
        writeFor(others, 10);

        services.answerAfter(Duration.ZERO);
        follower.process().awaitReady();
        writeFor(cluster.members(), 1);
    }
}
