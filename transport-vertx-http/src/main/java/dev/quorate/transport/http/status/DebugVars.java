/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.status;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.text.JsonWriter;
import dev.quorate.api.text.SecretFlags;
import dev.quorate.transport.http.route.Page;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The page {@code /debug/vars}, with the variables of etcd that a JVM has too. Thread-safe. */
final class DebugVars {
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final String SERVER_CLASS = "dev.quorate.dist.Main";

    private final Maintenance maintenance;

    DebugVars(Maintenance maintenance) {
        this.maintenance = maintenance;
    }

    CompletableFuture<Page> page() {
        return maintenance
                .status()
                .thenApply(status -> Page.ok(
                        "application/json; charset=utf-8",
                        "{\n\"cmdline\": " + commandLine() + ",\n\"file_descriptor_limit\": "
                                + fileDescriptorLimit() + ",\n\"memstats\": " + memory() + ",\n\"raft.status\": "
                                + raft(status) + "\n}\n"));
    }

    private static String commandLine() {
        return withoutSecrets(arguments()).map(JsonWriter::quote).collect(Collectors.joining(",", "[", "]"));
    }

    /**
     * Returns the executable and the server's flags. The page needs no login, and the secrets among the options of the
     * JVM or the arguments of an embedding program cannot be recognized.
     */
    static Stream<String> withoutSecrets(List<String> words) {
        int main = words.indexOf(SERVER_CLASS);
        List<String> flags = main < 0 ? List.of() : words.subList(main + 1, words.size());
        return Stream.concat(words.stream().limit(1), SecretFlags.redact(flags).stream());
    }

    /** Reads {@code /proc} if there is one, because {@link ProcessHandle} omits long command lines. */
    private static List<String> arguments() {
        try {
            String line = Files.readString(Path.of("/proc/self/cmdline"), StandardCharsets.UTF_8);
            return List.of(line.split("\0"));
        } catch (IOException e) {
            return List.of(ProcessHandle.current().info().command().orElse(""));
        }
    }

    private static long fileDescriptorLimit() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : 0;
    }

    private static String memory() {
        MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
        MemoryUsage other = ManagementFactory.getMemoryMXBean().getNonHeapMemoryUsage();
        long collections = 0;
        long pauseMillis = 0;
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            collections += Math.max(0, collector.getCollectionCount());
            pauseMillis += Math.max(0, collector.getCollectionTime());
        }
        return "{\"Alloc\":" + heap.getUsed()
                + ",\"Sys\":" + (heap.getCommitted() + other.getCommitted())
                + ",\"HeapAlloc\":" + heap.getUsed()
                + ",\"HeapSys\":" + heap.getCommitted()
                + ",\"HeapIdle\":" + (heap.getCommitted() - heap.getUsed())
                + ",\"HeapInuse\":" + heap.getUsed()
                + ",\"OtherSys\":" + other.getCommitted()
                + ",\"PauseTotalNs\":" + pauseMillis * NANOS_PER_MILLI
                + ",\"NumGC\":" + collections + "}";
    }

    private static String raft(StatusResponse status) {
        long id = status.header().memberId();
        // Without a leader, the status does not show whether the member is a follower or a candidate.
        String role = status.leader() == id ? "StateLeader" : "StateFollower";
        String state = status.leader() == 0 ? "" : ",\"raftState\":\"" + role + "\"";
        return "{\"id\":\"" + Long.toHexString(id)
                + "\",\"term\":" + Long.toUnsignedString(status.raftTerm())
                + ",\"commit\":" + Long.toUnsignedString(status.raftIndex())
                + ",\"lead\":\"" + Long.toHexString(status.leader())
                + "\"" + state
                + ",\"applied\":" + Long.toUnsignedString(status.raftAppliedIndex()) + "}";
    }
}
