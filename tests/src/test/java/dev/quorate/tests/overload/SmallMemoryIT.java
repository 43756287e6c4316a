/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.ControlGroup;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Server in a small container, simulated by a control group with a memory limit. */
@EnabledOnOs(OS.LINUX)
@Tag("alone") // fills the CPU, and its server runs close to a memory limit
@Tag("extended")
class SmallMemoryIT {
    private static final long LIMIT_BYTES = 192L << 20;
    private static final int PUTS = 30_000;
    private static final int CONCURRENT_PUTS = 50;

    @TempDir
    Path work;

    private @Nullable ControlGroup group;

    @BeforeEach
    void limitMemory() {
        try {
            group = new ControlGroup(LIMIT_BYTES);
        } catch (IOException e) {
            Assumptions.abort("cannot create a control group: " + e);
        }
    }

    @AfterEach
    void removeGroup() throws IOException {
        if (group != null) {
            group.close();
        }
    }

    @Test
    void survivesManyWritesInSmallMemory() throws Exception {
        ServerCommand command = ServerCommand.quorate(work).process(builder -> {
            builder.command(Objects.requireNonNull(group).run(builder.command()));
            builder.environment().remove("QUORATE_JAVA_OPTS"); // the memory of the optimizing compiler counts, too
        });
        try (ServerProcess server = command.start()) {
            try (Client client =
                    Client.builder().endpoints(ServerCommand.url(server.port())).build()) {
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
