/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Command that starts a server, real etcd or Quorate. By default the server listens on free loopback ports, and its
 * folder holds its {@code data} and its {@code log}. An existing data directory is reused.
 *
 * <pre>{@code
 * try (ServerProcess server = ServerCommand.quorate(work).flags("--enable-v2").start()) {
 *     server.etcdctl("put", "k", "v");
 * }
 * }</pre>
 */
public final class ServerCommand {
    private final Path program;
    private final Path folder;
    private final Map<String, String> settings = new LinkedHashMap<>();
    private final List<String> flags = new ArrayList<>();
    private Consumer<ProcessBuilder> adjustment = builder -> {};
    private int port;

    private ServerCommand(Path program, Path folder) {
        this.program = program;
        this.folder = folder;
    }

    /** Returns the default command of a program. */
    public static ServerCommand of(Path program, Path folder) {
        return new ServerCommand(program, folder)
                .dataDir(folder.resolve("data"))
                .port(Ports.next())
                .listenToPeers(url(Ports.next()));
    }

    /** Returns the default command of the built distribution. */
    public static ServerCommand quorate(Path folder) {
        return of(TestPrograms.quorate(), folder);
    }

    /** Returns the URL of a loopback port without TLS. */
    public static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    /** Serves clients on a loopback port without TLS. */
    public ServerCommand port(int port) {
        return clients(url(port), port);
    }

    /** Listens on client URLs and advertises them. The port becomes {@link ServerProcess#port}. */
    public ServerCommand clients(String urls, int port) {
        this.port = port;
        settings.put("listen-client-urls", urls);
        return advertise(urls);
    }

    /** Advertises other client URLs than those of the listeners. */
    public ServerCommand advertise(String urls) {
        settings.put("advertise-client-urls", urls);
        return this;
    }

    /** Listens on a peer URL without advertising it. */
    public ServerCommand listenToPeers(String url) {
        settings.put("listen-peer-urls", url);
        return this;
    }

    /** Names the member, listens on its peer URL and advertises it. */
    public ServerCommand member(String name, String peerUrl) {
        settings.put("name", name);
        settings.put("initial-advertise-peer-urls", peerUrl);
        return listenToPeers(peerUrl);
    }

    /** Sets the initial cluster, as a list of {@code name=peerUrl}. */
    public ServerCommand cluster(String members) {
        settings.put("initial-cluster", members);
        return this;
    }

    /** Sets the data directory. */
    public ServerCommand dataDir(Path directory) {
        settings.put("data-dir", directory.toString());
        return this;
    }

    /** Omits a flag of the default command, so that the default of the program applies. */
    public ServerCommand without(String name) {
        if (settings.remove(name) == null) {
            throw new IllegalArgumentException("the command has no flag " + name);
        }
        return this;
    }

    /** Appends flags. */
    public ServerCommand flags(String... more) {
        return flags(List.of(more));
    }

    /** Appends flags. */
    public ServerCommand flags(List<String> more) {
        flags.addAll(more);
        return this;
    }

    /** Adds options of the JVM to those of the test run. */
    public ServerCommand javaOptions(String options) {
        return process(builder ->
                builder.environment().merge("QUORATE_JAVA_OPTS", options, (given, own) -> given + " " + own));
    }

    /** Changes the process before its start: its variables, its working directory, or a program that runs it. */
    public ServerCommand process(Consumer<ProcessBuilder> change) {
        adjustment = adjustment.andThen(change);
        return this;
    }

    /** Returns the program and its flags. */
    public List<String> words() {
        List<String> words = new ArrayList<>(List.of(program.toString()));
        settings.forEach((name, value) -> words.add("--" + name + "=" + value));
        words.addAll(flags);
        return words;
    }

    /** Starts the server without waiting. A member of a cluster is ready only once a quorum runs. */
    public ServerProcess spawn() throws IOException {
        ProcessBuilder builder = new ProcessBuilder(words());
        adjustment.accept(builder);
        return ServerProcess.spawn(builder, Files.createDirectories(folder), port);
    }

    /** Starts the server and waits until it is ready. */
    public ServerProcess start() throws IOException, InterruptedException {
        ServerProcess server = spawn();
        server.awaitReady();
        return server;
    }
}
