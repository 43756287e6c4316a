/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.SnapshotRestore;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The three members of {@link RecipesModelIT}. Members and applications reach a member only through a {@link Relay}.
 * The observers of the test connect directly. Not thread-safe.
 */
final class ModelCluster {
    static final int MEMBERS = 3;
    static final int STREAMS_MAX = 16;
    static final Duration TTL = Duration.ofSeconds(3);

    private static final int NONE = -1;
    private static final Map<String, String> SETTINGS = Map.of(
            "heartbeat-interval", "50",
            "election-timeout", "500",
            "unsafe-no-fsync", "true",
            "max-concurrent-streams", String.valueOf(STREAMS_MAX));

    enum Target {
        EMBEDDED,
        QUORATE,
        ETCD
    }

    private final Target target;
    private final Path work;
    private final List<Integer> peerPorts = freePorts();
    private final List<Integer> clientPorts = freePorts();
    private final List<Relay> peerRelays = new ArrayList<>();
    private final List<Relay> clientRelays = new ArrayList<>();
    private final AtomicInteger turn = new AtomicInteger();
    private final Relay balancer;
    private final List<EmbeddedMember> embedded = new ArrayList<>();
    private final List<ServerProcess> servers = new ArrayList<>();
    private final List<Quorate> observers = new ArrayList<>();
    private volatile int victim = NONE;
    private int restores;
    private String token = "first";

    ModelCluster(Target target, Path work) throws IOException {
        this.target = target;
        this.work = work;
        for (int i = 0; i < MEMBERS; i++) {
            int member = i;
            peerRelays.add(new Relay(() -> peerPorts.get(member)));
            clientRelays.add(new Relay(() -> clientPorts.get(member)));
        }
        balancer = new Relay(this::balance);
    }

    private static List<Integer> freePorts() {
        return Stream.generate(Ports::next).limit(MEMBERS).toList();
    }

    /** Takes the healthy members in turn, as a Service of Kubernetes does. */
    private int balance() {
        int next = turn.getAndIncrement() % MEMBERS;
        return clientPorts.get(next == victim ? turn.getAndIncrement() % MEMBERS : next);
    }

    boolean isEmbedded() {
        return target == Target.EMBEDDED;
    }

    /** Starts all members, and waits until they are ready. */
    void start() throws IOException, InterruptedException {
        for (int i = 0; i < MEMBERS; i++) {
            if (isEmbedded()) {
                embedded.add(EmbeddedMember.on(folder(i))
                        .name(name(i))
                        .settings(SETTINGS)
                        .initialCluster(initialCluster())
                        .listenPeerUrls(List.of(ServerCommand.url(peerPorts.get(i))))
                        .launch());
            } else {
                servers.add(command(i).spawn());
            }
        }
        for (int i = 0; i < MEMBERS; i++) {
            if (isEmbedded()) {
                Results.get(embedded.get(i).ready());
                observers.add(open(Quorate.builder(embedded.get(i).services())));
            } else {
                servers.get(i).awaitReady();
                observers.add(open(Quorate.builder(ServerCommand.url(clientPorts.get(i)))));
            }
        }
    }

    private ServerCommand command(int member) {
        Path program = target == Target.ETCD ? TestPrograms.etcdProgramOrSkip("etcd") : TestPrograms.quorate();
        ServerCommand command = ServerCommand.of(program, folder(member))
                .port(clientPorts.get(member))
                .advertise(clientRelays.get(member).url())
                .member(name(member), peerUrl(member))
                .listenToPeers(ServerCommand.url(peerPorts.get(member)))
                .cluster(initialCluster())
                .flags("--initial-cluster-token=" + token);
        SETTINGS.forEach((name, value) -> command.flags("--" + name + "=" + value));
        return command;
    }

    private static String name(int member) {
        return "m" + member;
    }

    private Path folder(int member) {
        return work.resolve(name(member) + "-" + restores);
    }

    private String peerUrl(int member) {
        return peerRelays.get(member).url();
    }

    private String initialCluster() {
        return IntStream.range(0, MEMBERS)
                .mapToObj(member -> name(member) + "=" + peerUrl(member))
                .collect(Collectors.joining(","));
    }

    /** Opens the store of an application. Embedded, each has its member. Otherwise the first has only the balancer. */
    Quorate open(int application, Duration ttl) {
        if (isEmbedded()) {
            return open(Quorate.builder(embedded.get(application).services()).ttl(ttl));
        }
        String all = clientRelays.stream().map(Relay::url).collect(Collectors.joining(","));
        return open(Quorate.builder(application == 0 ? balancer.url() : all).ttl(ttl));
    }

    private static Quorate open(QuorateBuilder builder) {
        return builder.timeLimit(TTL).open();
    }

    /** Returns a client of a member that is not cut off. */
    Quorate observer() {
        return observers.get((victim + 1) % MEMBERS);
    }

    /** Returns whether each member has answered that it knows no leader. */
    boolean isLeaderless() {
        return observers.stream()
                .allMatch(observer -> Results.get(observer.services()
                        .maintenance()
                        .status()
                        .handle((status, failure) -> failure == null && status.leader() == 0)));
    }

    /** Returns the members to which the balancer has connections, beginning with that of the oldest. */
    List<Integer> balancedMembers() {
        return balancer.links().stream()
                .map(link -> clientPorts.indexOf(link.port))
                .toList();
    }

    boolean hasClientConnections() {
        return relaysOfClients().anyMatch(relay -> !relay.links().isEmpty());
    }

    private Stream<Relay> relaysOfClients() {
        return Stream.concat(clientRelays.stream(), Stream.of(balancer));
    }

    /** Cuts a member off from the others. Its clients stay connected, but the balancer sends it no new ones. */
    void isolate(int member) {
        victim = member;
        peerRelays.forEach(
                relay -> relay.cut(link -> link.port == peerPorts.get(member) || link.sender.equals(peerUrl(member))));
    }

    /** Discards all data between a member and its clients. The balancer sends it no new ones. */
    void silence(int member) {
        victim = member;
        relaysOfClients().forEach(relay -> relay.silence(link -> link.port == clientPorts.get(member)));
    }

    void isolateAll() {
        peerRelays.forEach(relay -> relay.cut(link -> true));
    }

    void disconnectClients() {
        relaysOfClients().forEach(relay -> relay.cut(link -> true));
    }

    void heal() {
        victim = NONE;
        Stream.concat(peerRelays.stream(), relaysOfClients()).forEach(Relay::heal);
    }

    Path saveSnapshot() throws IOException {
        Path file = work.resolve("snapshot-" + restores);
        try (SnapshotStream stream =
                        Results.get(observer().services().maintenance().snapshot());
                OutputStream out = Files.newOutputStream(file)) {
            for (SnapshotResponse piece = stream.next(); piece != null; piece = stream.next()) {
                piece.blob().writeTo(out);
            }
        }
        return file;
    }

    /** Kills the servers, and restores their directories without raising the revision. {@link #start} follows. */
    void restore(Path snapshot, boolean newClusterId) throws IOException, InterruptedException {
        stop();
        restores++;
        token = newClusterId ? "restored-" + restores : token;
        Map<String, List<String>> peers = new LinkedHashMap<>();
        IntStream.range(0, MEMBERS).forEach(member -> peers.put(name(member), List.of(peerUrl(member))));
        for (int i = 0; i < MEMBERS; i++) {
            Path data = Files.createDirectories(folder(i)).resolve("data");
            if (target == Target.QUORATE) {
                SnapshotRestore.of(snapshot, data)
                        .name(name(i))
                        .token(token)
                        .bumpRevision(0) // as with etcdutl, the hardest case for the clients
                        .idsFromSnapshot(false)
                        .initialCluster(peers)
                        .run();
            } else {
                Program etcdutl = Program.run(List.of(
                        TestPrograms.etcdProgramOrSkip("etcdutl").toString(),
                        "snapshot",
                        "restore",
                        snapshot.toString(),
                        "--data-dir=" + data,
                        "--name=" + name(i),
                        "--initial-advertise-peer-urls=" + peerUrl(i),
                        "--initial-cluster=" + initialCluster(),
                        "--initial-cluster-token=" + token));
                assertThat(etcdutl.exitCode()).as(etcdutl.err()).isZero();
            }
        }
    }

    private void stop() {
        servers.forEach(ServerProcess::kill);
        observers.forEach(Quorate::close);
        embedded.forEach(EmbeddedMember::close);
        servers.clear();
        observers.clear();
        embedded.clear();
    }

    void close() throws IOException {
        stop();
        for (Relay relay : Stream.concat(peerRelays.stream(), relaysOfClients()).toList()) {
            relay.close();
        }
    }
}
