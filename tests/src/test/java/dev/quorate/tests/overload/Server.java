/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import dev.quorate.tests.harness.ControlGroup;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Server under test, Quorate or real etcd, and the measurements of its memory. */
final class Server implements AutoCloseable {
    static final long DISK_QUOTA_BYTES = 8_000_000_000L;

    private static final Pattern SHARE = Pattern.compile("quorate_memory_used_bytes\\{share=\"(\\w+)\"} (\\S+)");
    private static final Pattern DIRECT = Pattern.compile("Other \\(reserved=\\d+KB, committed=(\\d+)KB");
    private static final Pattern PEAK = Pattern.compile("VmHWM:\\s*(\\d+) kB");

    private final int port = Ports.next();
    private final int metricsPort = Ports.next();
    private final Path work;
    private @Nullable ServerProcess process;
    private @Nullable Stall stall;
    private @Nullable ControlGroup group;
    private long residentBytesLimit = Long.MAX_VALUE;
    private long residentBytesPeak;
    private String metricsPath = "/metrics";

    /**
     * Memory that a full collection does not free, in bytes.
     *
     * @param direct buffers outside the heap, with the pools of Netty
     * @param shares used part of each share of the budget
     */
    record Memory(long heap, long direct, Map<String, Long> shares) {
        @Override
        public String toString() {
            return "heap %.1f MB, direct %.1f MB, shares in bytes %s".formatted(heap / 1e6, direct / 1e6, shares);
        }
    }

    Server(Path work) throws IOException {
        this.work = Files.createDirectories(work);
    }

    void startQuorate(String storage) throws IOException, InterruptedException {
        ServerCommand command =
                command(TestPrograms.quorate(), !storage.equals("memory")).flags("--storage=" + storage, "--enable-v2");
        stall = Stall.attach(
                option -> process = command.javaOptions("-Xmx256m -XX:NativeMemoryTracking=summary " + option)
                        .spawn());
        process().awaitReady();
    }

    void startProxy(Server member) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(
                TestPrograms.quorate().toString(),
                "grpc-proxy",
                "start",
                "--endpoints=127.0.0.1:" + member.port,
                "--listen-addr=127.0.0.1:" + port,
                "--advertise-client-url=127.0.0.1:" + port,
                "--metrics-addr=http://127.0.0.1:" + metricsPort);
        builder.environment().merge("QUORATE_JAVA_OPTS", "-Xmx256m", (given, own) -> given + " " + own);
        process = ServerProcess.spawn(builder, work, port);
        process.awaitLine("started gRPC proxy");
        metricsPath = "/proxy/metrics";
    }

    /** Starts etcd, and returns a description of how its memory is limited. */
    String startEtcd(long limitBytes) throws IOException, InterruptedException {
        ServerCommand command = command(TestPrograms.etcdProgramOrSkip("etcd"), true);
        String limit = "in a control group";
        try {
            ControlGroup limited = new ControlGroup(limitBytes);
            group = limited;
            command.process(builder -> builder.command(limited.run(builder.command())));
        } catch (IOException e) {
            residentBytesLimit = limitBytes;
            limit = "without a control group (" + e + "): the test ends etcd when its RSS is above the limit";
        }
        process = command.start();
        return limit;
    }

    private ServerCommand command(Path program, boolean onDisk) {
        ServerCommand command = ServerCommand.of(program, work)
                .port(port)
                .flags("--listen-metrics-urls=" + ServerCommand.url(metricsPort));
        return onDisk ? command.flags("--quota-backend-bytes=" + DISK_QUOTA_BYTES) : command;
    }

    private ServerProcess process() {
        return Objects.requireNonNull(process);
    }

    int port() {
        return port;
    }

    boolean isQuorate() {
        return stall != null;
    }

    Stall stall() {
        return Objects.requireNonNull(stall);
    }

    /** Samples the resident memory, and returns whether the server still runs. */
    boolean poll() {
        try {
            Matcher peak = PEAK.matcher(
                    Files.readString(Path.of("/proc/" + process().handle().pid() + "/status")));
            if (peak.find()) {
                residentBytesPeak = Long.parseLong(peak.group(1)) << 10;
            }
        } catch (IOException e) {
            // The server has ended, or the system is not Linux.
        }
        if (residentBytesPeak > residentBytesLimit) {
            process().kill();
        }
        return process().handle().isAlive();
    }

    long residentBytesPeak() {
        return residentBytesPeak;
    }

    /** Returns the exit code and the last error of a server that has ended. */
    String end() throws IOException, InterruptedException {
        int code = process().awaitEnd();
        List<String> log = process().log();
        String last = log.stream()
                .filter(line -> line.matches(".*(OutOfMemoryError|\"level\":\"(error|fatal)\").*"))
                .reduce((earlier, later) -> later)
                .orElse("no error in the log");
        return "exit code " + code + ", " + last.substring(0, Math.min(last.length(), 1000));
    }

    /** Returns the sum of the series whose names begin with a text. */
    long metric(String name) throws IOException {
        return (long) Calls.http(metricsPort, "GET " + metricsPath, "")
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    Map<String, Long> shares() throws IOException {
        Map<String, Long> shares = new TreeMap<>();
        SHARE.matcher(Calls.http(metricsPort, "GET " + metricsPath, ""))
                .results()
                .forEach(share -> shares.put(share.group(1), (long) Double.parseDouble(share.group(2))));
        return shares;
    }

    Memory memory() throws IOException, InterruptedException {
        diagnose("GC.run");
        long heap = metric("jvm_memory_pool_collection_used_bytes");
        String tracked = diagnose("VM.native_memory");
        Matcher direct = DIRECT.matcher(tracked);
        if (heap == 0 || !direct.find()) {
            throw new IOException("the server does not report its memory: " + tracked);
        }
        return new Memory(heap, Long.parseLong(direct.group(1)) << 10, shares());
    }

    private String diagnose(String command) throws IOException, InterruptedException {
        Path output = work.resolve("jcmd");
        String program = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Process jcmd = new ProcessBuilder(
                        program, String.valueOf(process().handle().pid()), command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        if (!jcmd.waitFor(2, TimeUnit.MINUTES) || jcmd.exitValue() != 0) {
            jcmd.destroyForcibly();
            throw new IOException("jcmd " + command + " has failed: " + Files.readString(output));
        }
        return Files.readString(output, StandardCharsets.UTF_8);
    }

    @Override
    public void close() throws IOException {
        if (process != null) {
            process.kill();
        }
        if (group != null) {
            group.close();
        }
    }
}
