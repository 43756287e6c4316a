/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;

/** Prints how long stores take from their start to the first write. {@code dev/measure/start-times} runs it. */
final class StartTimes {
    private StartTimes() {}

    /** Takes the path of etcd, if that is to be measured too. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Supplier<TestCluster> store = () -> {
            TestCluster.Builder builder = TestCluster.builder();
            builder.inMemory();
            return builder.start();
        };
        measure("store", 100, store);
        measure("cluster of three", 30, () -> TestCluster.start(3));
        measure("store with an endpoint", 30, () -> {
            TestCluster.Builder builder = TestCluster.builder().endpoints();
            builder.inMemory();
            return builder.start();
        });
        if (arguments.length > 0) {
            List<Long> times = new ArrayList<>();
            for (int i = 0; i <= 10; i++) {
                times.add(etcd(arguments[0], Path.of(arguments[1], "etcd" + i)));
            }
            print("etcd process", times);
        }
    }

    private static void measure(String what, int repeats, Supplier<TestCluster> start) {
        List<Long> times = new ArrayList<>();
        for (int i = 0; i <= repeats; i++) {
            long begin = Waits.nanos();
            try (TestCluster cluster = start.get()) {
                cluster.client().put("key", "value");
                times.add(Waits.nanos() - begin);
            }
        }
        print(what, times);
    }

    private static void print(String what, List<Long> nanos) {
        List<Long> later = nanos.stream().skip(1).sorted().toList();
        System.out.printf(
                Locale.ROOT,
                "%-24s first %6.0f ms; later: median %6.1f ms, slowest %6.1f ms%n",
                what,
                nanos.get(0) / 1e6,
                later.get(later.size() / 2) / 1e6,
                later.getLast() / 1e6);
    }

    private static long etcd(String program, Path directory) throws IOException, InterruptedException {
        int port;
        String peer;
        try (ServerSocket one = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = one.getLocalPort();
            peer = "http://127.0.0.1:" + other.getLocalPort();
        }
        String client = "http://127.0.0.1:" + port;
        long begin = Waits.nanos();
        Process etcd = new ProcessBuilder(
                        program,
                        "--data-dir=" + directory,
                        "--unsafe-no-fsync",
                        "--listen-client-urls=" + client,
                        "--advertise-client-urls=" + client,
                        "--listen-peer-urls=" + peer,
                        "--initial-advertise-peer-urls=" + peer,
                        "--initial-cluster=default=" + peer)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            Waits.until("etcd", () -> Optional.of(put(port)).filter(done -> done));
            return Waits.nanos() - begin;
        } finally {
            etcd.destroyForcibly().waitFor();
        }
    }

    private static boolean put(int port) {
        String body = "{\"key\":\"a2V5\"}";
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(10_000);
            socket.getOutputStream()
                    .write(("POST /v3/kv/put HTTP/1.0\r\nContent-Length: " + body.length() + "\r\n\r\n" + body)
                            .getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8).contains("\"revision\"");
        } catch (IOException notYet) {
            return false;
        }
    }
}
