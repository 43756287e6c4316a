/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A name server for each member of a {@link NamespaceNetwork}, and ports that accept connections and never answer. They
 * listen on the loopback interface of the member's namespace. The member gets resolver files of its own, in a mount
 * namespace of its own. Requires python3.
 */
public final class OutsideServices implements AutoCloseable {
    /** Matches the names of all members. */
    public static final String WILDCARD = "*.peers.test";

    private static final String PROGRAM = "../dev/test/outside-services.py"; // tests run in the folder of their module
    private static final String MOUNT = "for file in resolv.conf nsswitch.conf hosts; do"
            + " mount --bind \"$0/$file\" /etc/$file || exit; done; exec \"$@\"";

    /** Two servers, as on most machines. A lookup without an answer fails after eight seconds. */
    private static final String RESOLVER = "nameserver 127.0.0.1\n".repeat(2) + "search .\noptions timeout:2\n";

    private final Path folder;
    private final StringBuilder records = new StringBuilder();
    private final List<Process> servers = new ArrayList<>();

    /** Starts the services of the members with the first numbers. */
    public OutsideServices(Network network, int members, Path folder, int... silentPorts) throws IOException {
        if (!network.isCuttable()) {
            throw new IllegalArgumentException("each member needs a network namespace of its own");
        }
        this.folder = Files.createDirectories(folder).toAbsolutePath();
        for (int number = 0; number < members; number++) {
            records.append(network.host(number) + " " + nameOf(number) + "\n");
        }
        Files.writeString(folder.resolve("records"), records);
        Files.writeString(folder.resolve("calls"), "");
        answerAfter(Duration.ZERO);
        try {
            for (int number = 0; number < members; number++) {
                start(network, number, silentPorts);
            }
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private void start(Network network, int number, int... silentPorts) throws IOException {
        Path files = Files.createDirectories(filesOf(number));
        Files.writeString(files.resolve("resolv.conf"), RESOLVER);
        Files.writeString(files.resolve("nsswitch.conf"), "hosts: files dns\n");
        listInHostsFile(number, false);
        List<String> command = new ArrayList<>(network.commandPrefix(number));
        command.addAll(List.of("python3", PROGRAM, folder.toString()));
        for (int port : silentPorts) {
            command.add(String.valueOf(port));
        }
        Path log = files.resolve("log");
        Process server = new ProcessBuilder(command).redirectError(log.toFile()).start();
        servers.add(server);
        if (server.getInputStream().read() < 0) {
            throw new IOException("the name server has exited: " + Files.readString(log));
        }
    }

    private Path filesOf(int number) {
        return folder.resolve("etc-" + number);
    }

    /** Returns the host name of a member. */
    public static String nameOf(int number) {
        return WILDCARD.replace("*", "m" + number);
    }

    /** Returns the words before the command of a member. They follow those that enter other namespaces. */
    public List<String> commandPrefix(int number) {
        return List.of(
                "unshare",
                "--mount",
                "--propagation=private",
                "sh",
                "-c",
                MOUNT,
                filesOf(number).toString());
    }

    /** Sets whether the {@code /etc/hosts} of a member lists all members. */
    public void listInHostsFile(int number, boolean listed) throws IOException {
        String own = "127.0.0.1 localhost "
                + Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).get(0) + "\n";
        Files.writeString(filesOf(number).resolve("hosts"), listed ? own + records : own);
    }

    /** Lets the name servers answer each new query after a delay. */
    public void answerAfter(Duration delay) throws IOException {
        setDelay(String.valueOf(delay.toMillis()));
    }

    /** Lets the name servers drop each query. */
    public void silenceDns() throws IOException {
        setDelay("never");
    }

    private void setDelay(String text) throws IOException {
        Path next = Files.writeString(folder.resolve("delay.new"), text);
        Files.move(next, folder.resolve("delay"), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Returns the number of reverse lookups so far. The JDK caches none, so each check of a wildcard makes one. */
    public long reverseLookups() throws IOException {
        return count("PTR");
    }

    /** Returns the number of connections to a silent port so far. */
    public long connections(int port) throws IOException {
        return count(String.valueOf(port));
    }

    private long count(String call) throws IOException {
        return Files.readAllLines(folder.resolve("calls")).stream()
                .filter(call::equals)
                .count();
    }

    @Override
    public void close() {
        servers.forEach(Process::destroyForcibly);
    }
}
