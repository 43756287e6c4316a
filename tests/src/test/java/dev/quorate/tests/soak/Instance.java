/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.server.datadir.DataDir;
import dev.quorate.tests.harness.Disk;
import dev.quorate.tests.harness.FileTrees;
import dev.quorate.tests.harness.OutsideServices;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One machine, with its network namespace, its disk and the member on it. Starts and stops need its {@link #lock}. */
final class Instance implements AutoCloseable {
    static final int CLIENT_PORT = 2379;
    private static final int PEER_PORT = 2380;
    private static final int TERMINATED = 143;

    /** A member that joins exits if it reaches no peer that knows it, or if the autopilot has found it unreachable. */
    private static final String FAILED_JOIN = "cannot fetch cluster info|member count is unequal|unmatched member"
            + "|was removed from its cluster and stops; at its next start it joins again";

    final String name;
    final int number;
    final Disk disk;
    final ReentrantLock lock = new ReentrantLock();

    volatile Path program;
    volatile String engine;
    volatile boolean joining;
    volatile List<String> membership = List.of();

    private final Cluster cluster;
    private final String host;
    private final Path data;
    private volatile @Nullable ServerProcess process; // null while it is stopped on purpose
    private int starts;
    private boolean diskIsFull;
    private boolean diskWasFull; // since the last start

    Instance(Cluster cluster, int number, Path program) throws IOException {
        this.cluster = cluster;
        this.number = number;
        this.program = program;
        engine = cluster.scenario.engineOf(number);
        name = "m" + number;
        host = cluster.network.host(number);
        data = cluster.work.resolve(name);
        disk = new Disk(data);
    }

    String endpoint() {
        return url(CLIENT_PORT);
    }

    String peerUrl() {
        return cluster.dns().isPresent()
                ? "https://" + OutsideServices.nameOf(number) + ":" + PEER_PORT
                : url(PEER_PORT);
    }

    private String url(int port) {
        return (cluster.scenario.mtls ? "https://" : "http://") + host + ":" + port;
    }

    String metricsUrl() {
        return "http://" + host + ":2381";
    }

    void locked(Soak.Action action) throws IOException, InterruptedException {
        lock.lockInterruptibly();
        try {
            action.run();
        } finally {
            lock.unlock();
        }
    }

    void start() throws IOException {
        String heap = cluster.scenario.heapMebibytes + "m";
        // If the whole heap is resident from the start, all other anonymous memory is native.
        String resident = cluster.scenario.ageing ? " -Xms" + heap + " -XX:+AlwaysPreTouch" : "";
        diskWasFull = diskIsFull;
        ServerCommand command = ServerCommand.of(program, cluster.logs().resolve(name + "-" + ++starts))
                .dataDir(data);
        if (cluster.scenario.postgres) {
            command.without("listen-peer-urls")
                    .javaOptions("-XX:TieredStopAtLevel=1 -Dquorate.database.snapshot-bytes=262144");
        } else {
            command.member(name, peerUrl()).listenToPeers(url(PEER_PORT));
        }
        if (engine.equals("memory")) {
            command.without("data-dir");
        }
        process = command.clients(endpoint(), CLIENT_PORT)
                .flags("--listen-metrics-urls=" + metricsUrl())
                .flags(membership)
                .flags(cluster.flags(this))
                .javaOptions("-Xmx" + heap + resident)
                .process(builder -> {
                    builder.environment().putAll(cluster.environment);
                    cluster.dns().ifPresent(dns -> builder.command().addAll(0, dns.commandPrefix(number)));
                    builder.command().addAll(0, disk.commandPrefix());
                    builder.command().addAll(0, cluster.network.commandPrefix(number));
                })
                .spawn();
    }

    Optional<ServerProcess> running() {
        return Optional.ofNullable(process).filter(one -> one.handle().isAlive());
    }

    /** Restarts a member that has exited, as systemd does. The exit must have a cause that its log names. */
    void supervise() throws IOException, InterruptedException {
        if (process != null && running().isEmpty()) {
            requireReasonForExit();
            start();
        }
    }

    private void requireReasonForExit() throws IOException, InterruptedException {
        ServerProcess ended = Objects.requireNonNull(process);
        int code = ended.awaitEnd();
        List<String> log = ended.log();
        String cause = cause(log);
        if (cause.contains("etcd may have run on it last")) {
            // A WAL whose last batch is torn ends like one of etcd. The remedy is a start with the old engine.
            engine = DataDir.storedEngine(disk.files()).orElseThrow();
            return;
        }
        boolean expected =
                (joining && log.stream().anyMatch(Pattern.compile(FAILED_JOIN).asPredicate()))
                        || (diskWasFull
                                && Pattern.compile("does not fit|cannot convert the store|" + disk.failure())
                                        .matcher(cause)
                                        .find());
        if (!expected) {
            throw new AssertionError(
                    "members keep running: start " + starts + " of " + name + " has ended with " + code + ": " + cause);
        }
    }

    /** Returns the line that the manual names as the cause of an exit. */
    private static String cause(List<String> log) {
        return log.stream()
                .filter(line -> line.contains("the member has failed and stops"))
                .findFirst()
                .orElse(log.isEmpty() ? "" : log.getLast());
    }

    /** Waits for the exit of a member that was started on damaged data. */
    void awaitRefusal() throws IOException, InterruptedException {
        ServerProcess refusing = Objects.requireNonNull(process);
        assertThat(refusing.awaitEnd())
                .as("exit code of " + name + " with a damaged WAL")
                .isOne();
        assertThat(cause(refusing.log())).containsPattern(diskWasFull ? "corrupt|" + disk.failure() : "corrupt");
        process = null;
    }

    /** Returns whether the running process has logged a text. */
    boolean hasLogged(String text) throws IOException {
        ServerProcess current = process;
        return current != null && current.log().stream().anyMatch(line -> line.contains(text));
    }

    /** Sends SIGKILL. */
    void kill() throws IOException, InterruptedException {
        if (process != null && running().isEmpty()) {
            requireReasonForExit();
        }
        abandon();
    }

    /** Sends SIGKILL to a member that may have exited for a reason that the caller knows. */
    void abandon() {
        running().ifPresent(ServerProcess::kill);
        process = null;
    }

    /** Sends SIGTERM. */
    void stop() throws IOException, InterruptedException {
        if (Objects.requireNonNull(process).stop() != TERMINATED) {
            requireReasonForExit();
        }
        process = null;
    }

    void fillDisk() throws IOException, InterruptedException {
        diskIsFull = true;
        diskWasFull = true;
        disk.fill();
    }

    void freeDisk() throws IOException, InterruptedException {
        disk.free();
        diskIsFull = false;
    }

    void wipe() throws IOException {
        try (Stream<Path> files = Files.list(disk.files())) {
            for (Path file : files.toList()) {
                FileTrees.delete(file);
            }
        }
    }

    @Override
    public void close() {
        abandon();
        disk.close();
    }
}
