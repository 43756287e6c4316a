/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Cluster member, real etcd or Quorate, started with the flags of etcd's clustering guide. It may be down. Not
 * thread-safe.
 */
public final class Member {
    // The same for all members, so that two clusters on the same addresses get the same ids.
    private static final int CLIENT_PORT = Ports.next();
    public static final int PEER_PORT = Ports.next();

    private final String name;
    private Path program;
    private final String host;
    private final List<String> commandPrefix;
    private final Path work;
    private final List<String> extraFlags;
    private List<String> clusterFlags = List.of();
    private Consumer<ServerCommand> adjustment = command -> {};
    private @Nullable ServerProcess process;

    public Member(
            String name, Path program, String host, List<String> commandPrefix, Path work, List<String> extraFlags) {
        this.name = name;
        this.program = program;
        this.host = host;
        this.commandPrefix = commandPrefix;
        this.work = work;
        this.extraFlags = extraFlags;
    }

    /**
     * Returns the member name.
     *
     * @return for example {@code infra0}
     */
    public String name() {
        return name;
    }

    /**
     * Returns the client endpoint.
     *
     * @return address and port
     */
    public String endpoint() {
        return host + ":" + CLIENT_PORT;
    }

    public String peerUrl() {
        return "http://" + host + ":" + PEER_PORT;
    }

    /** Runs etcdctl with the endpoint of this member only. */
    public Program etcdctl(String... arguments) throws IOException, InterruptedException {
        return Program.etcdctl(endpoint(), arguments);
    }

    /**
     * Starts the member for the first time, without waiting until it is ready.
     *
     * @param initialCluster value of {@code --initial-cluster}
     * @param state {@code new} to bootstrap a cluster, {@code existing} to join one
     */
    public void spawn(String initialCluster, String state) throws IOException {
        clusterFlags = List.of("--initial-cluster", initialCluster, "--initial-cluster-state", state);
        spawn();
    }

    /** Starts the member with the flags of its first start. It may not become ready before other members run. */
    public void spawn() throws IOException {
        if (process != null && process.handle().isAlive()) {
            throw new IllegalStateException(name + " is running");
        }
        ServerCommand command = ServerCommand.of(program, work)
                .member(name, peerUrl())
                .clients("http://" + endpoint(), CLIENT_PORT)
                .flags("--initial-cluster-token=etcd-cluster-1")
                .flags(clusterFlags)
                .flags(extraFlags);
        adjustment.accept(command);
        process = command.process(builder -> builder.command().addAll(0, commandPrefix))
                .spawn();
    }

    /** Changes the command of all later starts. Replaces the previous change. */
    public void adjust(Consumer<ServerCommand> change) {
        adjustment = change;
    }

    /** Sets the program that the next {@link #spawn} runs. */
    public void setProgram(Path replacement) {
        program = replacement;
    }

    /** Stops the member and starts another program with the same flags on its data directory. */
    public void replaceProgram(Path replacement) throws IOException, InterruptedException {
        process().stop();
        program = replacement;
        restart();
    }

    /**
     * Starts the member with the flags of its first start and waits until it is ready.
     *
     * @throws IOException if it does not become ready
     * @throws InterruptedException if the caller is interrupted
     */
    public void restart() throws IOException, InterruptedException {
        spawn();
        process().awaitReady();
    }

    /**
     * Returns the process of the last start.
     *
     * @return the process, which may have exited
     */
    public ServerProcess process() {
        return Objects.requireNonNull(process, () -> name + " was never started");
    }

    /** Returns whether the process of the last start is alive. */
    public boolean isRunning() {
        return process != null && process.handle().isAlive();
    }

    /** Kills the process, even if it is suspended. */
    public void close() {
        if (process != null) {
            process.kill();
        }
    }
}
