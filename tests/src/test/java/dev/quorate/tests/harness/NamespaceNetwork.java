/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import dev.quorate.api.waiting.Conditions;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * Network with one Linux network namespace per member. A bridge in a further namespace connects them, and a veth pair
 * connects the bridge with this machine.
 *
 * <p>To cut a connection, the sender gets a wrong hardware address for the receiver in its neighbour table, so that its
 * frames are lost. Each namespace exists as long as a process that reads its standard input there. The processes end
 * with the test, so no namespace outlives it.
 *
 * <p>Requires Linux, root, and the programs {@code unshare}, {@code nsenter} and {@code ip}.
 */
public final class NamespaceNetwork implements Network {
    private static final int FIRST = 10;
    private static final String UNUSED_ADDRESS = "02:51:00:00:00:ff";

    private final List<Process> namespaces = new ArrayList<>();
    private final int subnet = new SecureRandom().nextInt(256);

    /**
     * Creates the network.
     *
     * @param members number of members
     * @throws IOException if the machine does not permit network namespaces; everything created so far is removed
     * @throws InterruptedException if the caller is interrupted
     */
    public NamespaceNetwork(int members) throws IOException, InterruptedException {
        try {
            for (int i = 0; i <= members; i++) {
                namespaces.add(namespace());
            }
            long hub = namespaces.get(members).pid();
            String link = "qrt" + subnet;
            run("ip", "link", "add", link, "type", "veth", "peer", "name", "up0", "netns", String.valueOf(hub));
            run("ip", "address", "add", "198.18." + subnet + ".254/24", "dev", link);
            run("ip", "link", "set", link, "up");
            in(members, "ip", "link", "add", "bridge0", "type", "bridge");
            in(members, "ip", "link", "set", "bridge0", "up");
            in(members, "ip", "link", "set", "up0", "master", "bridge0", "up");
            for (int i = 0; i < members; i++) {
                connect(i, hub);
            }
            for (int i = 0; i < members; i++) {
                for (int j = 0; j < members; j++) {
                    cut(i, j, false);
                }
            }
        } catch (IOException | InterruptedException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private void connect(int number, long hub) throws IOException, InterruptedException {
        int members = namespaces.size() - 1;
        String port = "port" + number;
        run(
                "nsenter",
                "--net=/proc/" + hub + "/ns/net",
                "ip",
                "link",
                "add",
                port,
                "type",
                "veth", //
                "peer",
                "name",
                "eth0",
                "netns",
                String.valueOf(namespaces.get(number).pid()));
        in(members, "ip", "link", "set", port, "master", "bridge0", "up");
        in(number, "ip", "link", "set", "lo", "up");
        in(number, "ip", "link", "set", "eth0", "address", hardwareAddress(number));
        in(number, "ip", "address", "add", host(number) + "/24", "dev", "eth0");
        in(number, "ip", "link", "set", "eth0", "up");
    }

    private static Process namespace() throws IOException {
        Process process = new ProcessBuilder("unshare", "--net", "sh", "-c", "echo ready; exec cat")
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        BufferedReader out = process.inputReader(StandardCharsets.UTF_8);
        if (!"ready".equals(out.readLine())) {
            process.destroyForcibly();
            throw new IOException("this machine does not permit network namespaces");
        }
        return process;
    }

    private static String hardwareAddress(int number) {
        return String.format(Locale.ROOT, "02:51:00:00:00:%02x", number);
    }

    private static void run(String... command) throws IOException, InterruptedException {
        Process process = Conditions.killedAfterLimit(
                new ProcessBuilder(command).redirectErrorStream(true).start());
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", command) + ": " + output);
        }
    }

    private void in(int number, String... command) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(commandPrefix(number));
        words.addAll(List.of(command));
        run(words.toArray(String[]::new));
    }

    @Override
    public String host(int number) {
        return "198.18." + subnet + "." + (FIRST + number);
    }

    @Override
    public List<String> commandPrefix(int number) {
        return List.of("nsenter", "--net=/proc/" + namespaces.get(number).pid() + "/ns/net");
    }

    @Override
    public void cut(int from, int to, boolean cut) throws IOException, InterruptedException {
        if (from != to) {
            String address = cut ? UNUSED_ADDRESS : hardwareAddress(to);
            in(from, "ip", "neigh", "replace", host(to), "lladdr", address, "nud", "permanent", "dev", "eth0");
        }
    }

    /**
     * Limits the rate of all that a member receives, with the long queue of a real link; 0 lifts the limit. Requires
     * {@code tc}.
     */
    public void throttle(int number, int kilobitsPerSecond) throws IOException, InterruptedException {
        String change = kilobitsPerSecond == 0
                ? "del dev port%d root"
                : "add dev port%d root tbf rate %dkbit burst 32k latency 400ms";
        in(
                namespaces.size() - 1,
                String.format(Locale.ROOT, "tc qdisc " + change, number, kilobitsPerSecond)
                        .split(" "));
    }

    @Override
    public void close() {
        for (Process process : namespaces) {
            process.destroy();
            process.onExit().completeOnTimeout(process, 5, TimeUnit.SECONDS).join();
        }
    }
}
