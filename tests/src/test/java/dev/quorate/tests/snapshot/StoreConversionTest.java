/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.StoppedMember;
import dev.quorate.server.offline.StoreConversion;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member continues with the same data after its storage engine has changed. */
@Tag("slow")
class StoreConversionTest {
    private static final int KEYS = 500;

    @TempDir
    Path data;

    private int hash(String storage) {
        try (EmbeddedMember member = EmbeddedMember.on(data).storage(storage).start()) {
            return member.maintenance().hashKv(0).join().hash();
        }
    }

    private void write() {
        try (EmbeddedMember member = EmbeddedMember.on(data).storage("h2").start()) {
            for (int i = 0; i < KEYS; i++) {
                member.kv()
                        .put(PutRequest.of(Bytes.utf8("key" + i % 50), Bytes.wrap(new byte[i * 10])))
                        .join();
            }
        }
    }

    @Test
    void keepsAllRevisions() {
        write();
        int hash = hash("h2");
        for (String engine : List.of("rocksdb", "bbolt", "h2")) {
            StoreConversion.run(data, engine, bytes -> {});
            try (StoppedMember member = StoppedMember.open(data)) {
                assertThat(member.check(bytes -> {})).as("rows in %s", engine).isGreaterThan(KEYS);
            }
            assertThat(hash(engine)).as(engine).isEqualTo(hash);
        }
    }

    @Test
    void refusesTheEngineThatTheStoreHas() {
        write();
        assertThatThrownBy(() -> StoreConversion.run(data, "h2", bytes -> {})).hasMessageContaining("already");
        assertThatThrownBy(() -> StoreConversion.run(data, "memory", bytes -> {}))
                .hasMessageContaining("does not persist");
        assertThatThrownBy(() -> StoreConversion.run(data.resolve("missing"), "rocksdb", bytes -> {}))
                .hasMessageContaining("has no store");
    }
}
