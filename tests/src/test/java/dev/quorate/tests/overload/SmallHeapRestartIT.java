/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restart of a member whose heap is smaller than a file of its log. */
class SmallHeapRestartIT {
    private static final int PUTS = 500;
    private static final int VALUE_BYTES = 100_000;

    @TempDir
    Path work;

    private ServerProcess start() throws Exception {
        return ServerCommand.quorate(work)
                .dataDir(work.resolve("data"))
                .javaOptions("-Xmx" + MemoryBudget.BYTES_MIN)
                .start();
    }

    @Test
    void startsAfterAKillWithTheSmallestHeap() throws Exception {
        try (ServerProcess server = start();
                Quorate store = Quorate.open("http://" + server.endpoint())) {
            for (int i = 1; i <= PUTS; i++) {
                store.put(Bytes.utf8("key" + i), Bytes.wrap(new byte[VALUE_BYTES]));
            }
            server.kill();
        }
        try (ServerProcess server = start();
                Quorate store = Quorate.open("http://" + server.endpoint())) {
            assertThat(store.get("key1")).isPresent();
            assertThat(store.get("key" + PUTS)).isPresent();
        }
    }
}
