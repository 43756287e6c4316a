/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.blackbox;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.dist.ServerProcess;
import dev.quorate.dist.TestPrograms;
import dev.quorate.raft.spi.contract.FreePort;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Server in a small container, simulated by a control group with a memory limit. */
class SmallMemoryIT {
    private static final long LIMIT_BYTES = 192L << 20;
    private static final int PUTS = 30_000;
    private static final int CONCURRENT_PUTS = 50;

    @TempDir
    Path work;

    private Path group;

    /** Creates a control group, version 1 or 2. Requires root. */
    @BeforeEach
    void limitMemory() throws IOException {
        boolean version1 = Files.isDirectory(Path.of("/sys/fs/cgroup/memory"));
        String own = Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
                .filter(line -> line.contains(version1 ? ":memory:" : "0::"))
                .map(line -> line.substring(line.lastIndexOf(':') + 2))
                .findFirst()
                .orElse("");
        Path root = Path.of(version1 ? "/sys/fs/cgroup/memory" : "/sys/fs/cgroup");
        group = root.resolve(version1 ? own : "")
                .resolve("quorate-" + ProcessHandle.current().pid());
        try {
            Files.createDirectory(group);
            Files.writeString(
                    group.resolve(version1 ? "memory.limit_in_bytes" : "memory.max"), String.valueOf(LIMIT_BYTES));
        } catch (IOException e) {
            Assumptions.abort("cannot create a control group: " + e);
        }
    }

    @AfterEach
    void removeGroup() throws IOException {
        Files.deleteIfExists(group);
    }

    @Test
    void survivesManyWritesInSmallMemory() throws Exception {
        int port = FreePort.next();
        String url = "http://127.0.0.1:" + port;
        ProcessBuilder command = new ProcessBuilder(
                "sh",
                "-c",
                "echo $$ > " + group.resolve("cgroup.procs") + "; exec \"$@\"",
                "sh",
                TestPrograms.quorate().toString(),
                "--data-dir=" + work.resolve("data"),
                "--listen-client-urls=" + url,
                "--advertise-client-urls=" + url,
                "--listen-peer-urls=http://127.0.0.1:" + FreePort.next());
        command.environment().remove("QUORATE_JAVA_OPTS"); // the memory of the optimizing compiler counts, too
        try (ServerProcess server = ServerProcess.launch(command, work, port)) {
            try (Client client = Client.builder().endpoints(url).build()) {
                put(client.getKVClient());
            }
            assertThat(server.handle().isAlive()).isTrue();
            assertThat(server.stop()).isEqualTo(128 + 15);
        }
    }

    private static void put(KV client) throws Exception {
        ByteSequence value = ByteSequence.from(new byte[1024]);
        for (int i = 0; i < PUTS; i += CONCURRENT_PUTS) {
            List<Future<?>> responses = new ArrayList<>();
            for (int j = i; j < i + CONCURRENT_PUTS; j++) {
                responses.add(client.put(ByteSequence.from("key" + j, StandardCharsets.UTF_8), value));
            }
            for (Future<?> response : responses) {
                response.get();
            }
        }
    }
}
