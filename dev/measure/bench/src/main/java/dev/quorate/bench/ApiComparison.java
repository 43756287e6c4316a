/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench;

import dev.quorate.Quorate;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/** Runs {@link ApiBenchmark} embedded and against etcd. Each round measures each case once, in a new JVM. */
public final class ApiComparison {
    private ApiComparison() {}

    private record Case(String name, String method, int threads, String url, boolean jetcd) {}

    /** Takes the program of etcd, an empty directory, the rounds, and the seconds to warm up and to measure. */
    public static void main(String[] arguments) throws IOException, RunnerException, InterruptedException {
        Path work = Path.of(arguments[1]);
        String remote = freeUrl();
        Process etcd = new ProcessBuilder(
                        arguments[0],
                        "--data-dir=" + work.resolve("etcd"),
                        "--listen-client-urls=" + remote,
                        "--advertise-client-urls=" + remote,
                        "--listen-peer-urls=" + freeUrl())
                .redirectErrorStream(true)
                .redirectOutput(work.resolve("etcd.log").toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(etcd::destroyForcibly, "stop-etcd"));
        try (Quorate probe =
                Quorate.builder(remote).timeLimit(Duration.ofMinutes(1)).open()) {
            probe.get("ready");
            System.out.println("round case                    threads        ops/s      us/op    ops/CPU-s");
            for (int round = 1; round <= Integer.parseInt(arguments[2]); round++) {
                List<Case> cases = cases("file:" + work.resolve("quorate" + round), remote);
                for (int i = 0; i < cases.size(); i++) {
                    Case next = cases.get(round % 2 == 1 ? i : cases.size() - 1 - i);
                    measure(round, next, Integer.parseInt(arguments[3]), Integer.parseInt(arguments[4]));
                }
            }
        } finally {
            etcd.destroyForcibly().waitFor();
        }
    }

    private static List<Case> cases(String file, String remote) {
        return List.of(
                new Case("get, file:", "get", 1, file, false),
                new Case("put, file:", "put", 64, file, false),
                new Case("put, etcd, this client", "put", 64, remote, false),
                new Case("put, etcd, jetcd", "put", 64, remote, true),
                new Case("get, etcd, this client", "get", 64, remote, false),
                new Case("get, etcd, jetcd", "get", 64, remote, true));
    }

    private static void measure(int round, Case each, int warmSeconds, int seconds) throws RunnerException {
        RunResult result = new Runner(new OptionsBuilder()
                        .include("ApiBenchmark." + each.method() + "$")
                        .param("url", each.url())
                        .param("jetcd", String.valueOf(each.jetcd()))
                        .threads(each.threads())
                        .forks(1)
                        .warmupIterations(1)
                        .warmupTime(TimeValue.seconds(warmSeconds))
                        .measurementIterations(1)
                        .measurementTime(TimeValue.seconds(seconds))
                        .addProfiler(CpuProfiler.class)
                        .shouldFailOnError(true)
                        .verbosity(VerboseMode.SILENT)
                        .build())
                .runSingle();
        double rate = result.getPrimaryResult().getScore();
        double perCpu = Objects.requireNonNull(result.getSecondaryResults().get(CpuProfiler.RESULT))
                .getScore();
        System.out.printf(
                Locale.ROOT,
                "%5d %-24s %6d %12.0f %10.2f %12.0f%n",
                round,
                each.name(),
                each.threads(),
                rate,
                each.threads() * 1e6 / rate,
                perCpu);
    }

    private static String freeUrl() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return "http://127.0.0.1:" + socket.getLocalPort();
        }
    }
}
