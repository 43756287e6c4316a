/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import dev.quorate.api.waiting.Conditions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Process of a server or a proxy, real etcd or Quorate. {@link ServerCommand} starts it. */
public final class ServerProcess implements AutoCloseable {
    /** Log message of a server that has finished its startup. */
    public static final String READY = "ready to serve client requests";

    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final Duration POLL = Duration.ofMillis(20);

    private final Process process;
    private final int port;
    private final Path log;

    private ServerProcess(Process process, int port, Path log) {
        this.process = process;
        this.port = port;
        this.log = log;
    }

    /** Starts a server with the default {@link ServerCommand} and further flags, and waits until it is ready. */
    public static ServerProcess start(Path program, Path work, List<String> flags)
            throws IOException, InterruptedException {
        return ServerCommand.of(program, work).flags(flags).start();
    }

    /**
     * Starts a server and waits until it is ready. For tests of the command itself, such as of a configuration file.
     *
     * @param command the command, its environment and working directory
     * @param work folder of the log
     * @param client the client port that the command line configures
     * @return the running server
     * @throws IOException if the process exits or is not ready within three minutes
     * @throws InterruptedException if the caller is interrupted
     */
    public static ServerProcess launch(ProcessBuilder command, Path work, int client)
            throws IOException, InterruptedException {
        ServerProcess server = spawn(command, work, client);
        server.awaitReady();
        return server;
    }

    /**
     * Starts any command without waiting, for example that of a proxy.
     *
     * @param command the command, its environment and working directory
     * @param work folder of the log
     * @param client the client port that the command line configures
     * @return the process
     * @throws IOException if the process cannot be started
     */
    public static ServerProcess spawn(ProcessBuilder command, Path work, int client) throws IOException {
        Path log = work.resolve("log");
        Process process =
                command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
        return new ServerProcess(process, client, log);
    }

    /**
     * Waits until the server is ready for client requests.
     *
     * @throws IOException if the process exits or is not ready within three minutes; the process is killed then
     * @throws InterruptedException if the caller is interrupted
     */
    public void awaitReady() throws IOException, InterruptedException {
        awaitLine(READY);
    }

    /**
     * Waits until the server has written a log message while it starts.
     *
     * @param text part of the message
     * @throws IOException if the process exits or does not write it within three minutes; the process is killed then
     * @throws InterruptedException if the caller is interrupted
     */
    public void awaitLine(String text) throws IOException, InterruptedException {
        boolean written = false;
        try {
            Conditions.holdsWithin(
                    LIMIT,
                    POLL,
                    () -> !process.isAlive() || Files.readString(log).contains(text));
            written = Files.readString(log).contains(text);
        } finally {
            if (!written) {
                process.destroyForcibly();
            }
        }
        if (written) {
            return;
        }
        List<String> lines = Files.readAllLines(log);
        String last = lines.isEmpty() ? "(none)" : lines.getLast();
        throw new IOException(
                "server is not ready; last log line: " + last + "\nComplete log:\n" + String.join("\n", lines));
    }

    /**
     * Returns the client endpoint.
     *
     * @return address and port
     */
    public String endpoint() {
        return "127.0.0.1:" + port;
    }

    /** Runs real etcdctl against this server. */
    public Program etcdctl(String... arguments) throws IOException, InterruptedException {
        return Program.etcdctl(endpoint(), arguments);
    }

    /**
     * Returns the client port.
     *
     * @return the port number
     */
    public int port() {
        return port;
    }

    /**
     * Returns the output of the process so far, standard output and standard error.
     *
     * @return its lines
     * @throws IOException if the log cannot be read
     */
    public List<String> log() throws IOException {
        return Files.readAllLines(log);
    }

    /**
     * Returns the handle of the process.
     *
     * @return the direct child process
     */
    public ProcessHandle handle() {
        return process.toHandle();
    }

    /**
     * Stops the server with SIGTERM and waits until it has exited.
     *
     * @return its exit code
     */
    public int stop() {
        process.destroy();
        Conditions.await("the end of the server after SIGTERM", () -> !process.isAlive());
        return process.exitValue();
    }

    /**
     * Waits until the process exits without a signal from the test.
     *
     * @return its exit code
     * @throws InterruptedException if the caller is interrupted
     * @throws IOException if it still runs after three minutes
     */
    public int awaitEnd() throws IOException, InterruptedException {
        if (!process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)) {
            throw new IOException("the server still runs after three minutes");
        }
        return process.exitValue();
    }

    /**
     * Sends a signal to the process.
     *
     * @param name for example {@code STOP}, which suspends the process, or {@code CONT}
     * @throws IOException if the signal cannot be sent
     * @throws InterruptedException if the caller is interrupted
     */
    public void signal(String name) throws IOException, InterruptedException {
        int code = new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()) // kill(1) may be missing
                .inheritIO()
                .start()
                .waitFor();
        if (code != 0) {
            throw new IOException("kill -" + name + " failed with exit code " + code);
        }
    }

    /** Kills the process with SIGKILL and waits until it has exited. */
    public void kill() {
        process.destroyForcibly();
        process.onExit().join();
    }

    @Override
    public void close() {
        process.destroy();
        process.onExit().completeOnTimeout(process, 10, TimeUnit.SECONDS).join();
        process.destroyForcibly();
    }
}
