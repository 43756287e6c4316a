/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.measure;

import com.google.protobuf.ByteString;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.v3.Call;
import dev.quorate.tests.v3.Connection;
import dev.quorate.tests.v3.PendingCall;
import dev.quorate.tests.v3.StepResult;
import dev.quorate.wire.etcdserverpb.CompactionRequest;
import dev.quorate.wire.etcdserverpb.DefragmentRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Compares storage engines of Quorate and real etcd with the same data: cost of requests, size on disk, and how long
 * reads and writes wait while the store is compacted and defragmented. Started by {@code dev/measure/engines}.
 */
final class EngineMeasurement {
    private static final int PUTS_PER_TXN = 100;
    private static final int TXNS_IN_FLIGHT = 8;
    private static final int VALUE_BYTES = 1000;
    private static final int VERSIONS = 2;
    private static final int SECONDS_BEFORE = 10;
    private static final String QUOTA = "--quota-backend-bytes=34359738368";

    private final int keys;
    private final int requestsPerSecond;
    private final Random random = new Random(1);
    private final byte[] value = new byte[VALUE_BYTES];

    private EngineMeasurement(int megabytes, int requestsPerSecond) {
        this.keys = megabytes * 1000 / VERSIONS;
        this.requestsPerSecond = requestsPerSecond;
        random.nextBytes(value);
    }

    /**
     * Prints the figures.
     *
     * @param arguments megabytes to write, writes and reads per second, and the servers: {@code etcd} or storage
     *     engines of Quorate
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        EngineMeasurement measurement =
                new EngineMeasurement(Integer.parseInt(arguments[0]), Integer.parseInt(arguments[1]));
        for (String server : List.of(arguments).subList(2, arguments.length)) {
            if (server.equals("etcd")) {
                measurement.measure(server, TestPrograms.etcdProgramOrSkip("etcd"), List.of(QUOTA));
            } else {
                measurement.measure(server, TestPrograms.quorate(), List.of(QUOTA, "--storage=" + server));
            }
        }
    }

    private void measure(String name, Path program, List<String> flags) throws IOException, InterruptedException {
        Path work = Files.createTempDirectory("quorate-engines");
        try (ServerProcess server = ServerProcess.start(program, work, flags);
                Connection writer = new Connection(server.endpoint());
                Connection reader = new Connection(server.endpoint());
                Connection maintenance = new Connection(server.endpoint())) {
            long start = System.nanoTime();
            long revision = fill(maintenance);
            System.out.printf(
                    "%s%n  load:            %.0f MB/s, %.0f µs of CPU time per key%n  on disk:         %d MB%n",
                    name,
                    (double) keys * VERSIONS * VALUE_BYTES / 1e6 / secondsSince(start),
                    cpuMicros(server) / keys / VERSIONS,
                    megabytes(work));
            SteadyLoad writes = new SteadyLoad(writer, requestsPerSecond, i -> Call.of(Call.PUT, put(i)));
            SteadyLoad reads = new SteadyLoad(reader, requestsPerSecond, i -> Call.of(Call.RANGE, get()));
            pause(SECONDS_BEFORE); // warms the server up
            takeWaits(writes, reads);
            double cpuBefore = cpuMicros(server);
            pause(SECONDS_BEFORE);
            System.out.printf(
                    "  steady load:     %.0f µs of CPU time per request; %s%n",
                    (cpuMicros(server) - cpuBefore) / SECONDS_BEFORE / requestsPerSecond / 2, takeWaits(writes, reads));
            start = System.nanoTime();
            finish(
                    maintenance,
                    Call.of(
                            Call.COMPACT,
                            CompactionRequest.newBuilder()
                                    .setRevision(revision)
                                    .setPhysical(true)
                                    .build()));
            System.out.printf("  compaction:      %.1f s; %s%n", secondsSince(start), takeWaits(writes, reads));
            start = System.nanoTime();
            finish(maintenance, Call.of(Call.DEFRAGMENT, DefragmentRequest.getDefaultInstance()));
            double seconds = secondsSince(start);
            writes.stop();
            reads.stop();
            System.out.printf(
                    "  defragmentation: %.1f s; %s, %d failed%n  then on disk:    %d MB%n",
                    seconds, takeWaits(writes, reads), writes.failed() + reads.failed(), megabytes(work));
        }
    }

    private static String takeWaits(SteadyLoad writes, SteadyLoad reads) {
        return "longest write %d ms, longest read %d ms"
                .formatted(writes.takeLongestMillis(), reads.takeLongestMillis());
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    private static double cpuMicros(ServerProcess server) {
        return server.handle().info().totalCpuDuration().orElseThrow().toNanos() / 1e3;
    }

    private static long megabytes(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.mapToLong(file ->
                                    Files.isRegularFile(file) ? file.toFile().length() : 0)
                            .sum()
                    / 1_000_000;
        }
    }

    private static void finish(Connection connection, Call call) {
        StepResult result = connection.send(call).result().join();
        if (result.isRejected()) {
            throw new IllegalStateException(result.text());
        }
    }

    private static void pause(int seconds) {
        CompletableFuture.runAsync(() -> {}, CompletableFuture.delayedExecutor(seconds, TimeUnit.SECONDS))
                .join();
    }

    /** Writes all keys several times, and returns the last revision. */
    private long fill(Connection connection) {
        Deque<PendingCall> inFlight = new ArrayDeque<>();
        int puts = keys * VERSIONS;
        for (int key = 0; key < puts || !inFlight.isEmpty(); key += PUTS_PER_TXN) {
            if (key < puts) {
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                for (int i = 0; i < PUTS_PER_TXN; i++) {
                    txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(key + i)));
                }
                inFlight.add(connection.send(Call.of(Call.TXN, txn.build())));
            }
            if (key >= puts || inFlight.size() == TXNS_IN_FLIGHT) {
                StepResult result = inFlight.remove().await();
                if (result.isRejected()) {
                    throw new IllegalStateException(result.text());
                }
            }
        }
        return puts / PUTS_PER_TXN + 1L; // a new store has revision 1
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("key%08d".formatted(number));
    }

    private PutRequest put(int number) {
        return PutRequest.newBuilder()
                .setKey(key(number % keys))
                .setValue(ByteString.copyFrom(value))
                .build();
    }

    private RangeRequest get() {
        return RangeRequest.newBuilder().setKey(key(random.nextInt(keys))).build();
    }
}
