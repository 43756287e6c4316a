/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.harness;

import dev.quorate.raft.spi.contract.FreePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Server process, real etcd or Quorate, that listens on a free loopback port and has its own data directory. */
public final class ServerProcess implements AutoCloseable {
    private static final int START_POLLS_MAX = 9000;
    private static final int START_POLL_MILLIS = 20;

    private final Process process;
    private final int port;
    private final Path log;

    private ServerProcess(Process process, int port, Path log) {
        this.process = process;
        this.port = port;
        this.log = log;
    }

    /**
     * Starts a server and waits until it is ready.
     *
     * @param program the program
     * @param work folder of the data directory and the log; an existing data directory is reused
     * @param flags additional flags
     * @return the running server
     * @throws IOException if the process exits or is not ready within three minutes
     * @throws InterruptedException if the caller is interrupted
     */
    public static ServerProcess start(Path program, Path work, List<String> flags)
            throws IOException, InterruptedException {
        int client = FreePort.next();
        return launch(command(program, work, flags, client), work, client);
    }

    private static ProcessBuilder command(Path program, Path work, List<String> flags, int client) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                program.toString(),
                "--data-dir=" + work.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:" + client,
                "--advertise-client-urls=http://127.0.0.1:" + client,
                "--listen-peer-urls=http://127.0.0.1:" + FreePort.next()));
        command.addAll(flags);
        return new ProcessBuilder(command);
    }

    /**
     * Starts a server and kills it with SIGKILL after a delay, whether it is ready or not.
     *
     * @param program the program
     * @param work folder of the data directory and the log; an existing data directory is reused
     * @param flags additional flags
     * @param millis delay before the kill, in milliseconds
     * @throws IOException if the process cannot be started
     * @throws InterruptedException if the caller is interrupted
     */
    public static void killWhileStarting(Path program, Path work, List<String> flags, int millis)
            throws IOException, InterruptedException {
        Process process = command(program, work, flags, FreePort.next())
                .redirectErrorStream(true)
                .redirectOutput(work.resolve("log").toFile())
                .start();
        process.waitFor(millis, TimeUnit.MILLISECONDS);
        process.destroyForcibly();
        process.onExit().join();
    }

    /**
     * Starts a server with the given command and waits until it is ready.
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
     * Starts a server with the given command without waiting. A cluster member is ready only once a quorum runs.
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
        awaitLine("ready to serve client requests");
    }

    /**
     * Waits until the server has written a log message while it starts.
     *
     * @param text part of the message
     * @throws IOException if the process exits or does not write it within three minutes; the process is killed then
     * @throws InterruptedException if the caller is interrupted
     */
    public void awaitLine(String text) throws IOException, InterruptedException {
        for (int i = 0; i < START_POLLS_MAX; i++) {
            if (Files.readString(log).contains(text)) {
                return;
            }
            if (process.waitFor(START_POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                break;
            }
        }
        process.destroyForcibly();
        List<String> lines = Files.readAllLines(log);
        String last = lines.isEmpty() ? "(none)" : lines.get(lines.size() - 1);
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
        return process.onExit().join().exitValue();
    }

    /**
     * Waits until the process exits without a signal from the test.
     *
     * @return its exit code
     * @throws InterruptedException if the caller is interrupted
     * @throws IOException if it still runs after three minutes
     */
    public int awaitEnd() throws IOException, InterruptedException {
        if (!process.waitFor(3, TimeUnit.MINUTES)) {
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
        int code = new ProcessBuilder("kill", "-" + name, String.valueOf(process.pid()))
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
