/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.WriteBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A large file is usable before its free pages are known. */
final class BackgroundWalkTest {
    private static final Bucket ROWS = new Bucket("rows", 1);
    private static final Path FOLDER = Path.of("store");
    private static final Path FILE = FOLDER.resolve(BboltEngine.FILE);
    private static final Bytes VALUE = Bytes.wrap(new byte[1 << 20]);

    private final SimulatedDisk disk = new SimulatedDisk(new Random(1));

    private static Bytes key(int number) {
        return Bytes.utf8("key" + number);
    }

    private BboltEngine open() {
        return BboltEngine.open(
                disk,
                FOLDER,
                List.of(ROWS),
                new BboltSettings(CommitSettings.DEFAULTS, 1 << 20, 64 << 20, 1 << 20),
                CommitPhases.unmeasured());
    }

    /** Leaves a file of 20 MiB, half of it free. */
    @BeforeEach
    void fill() {
        try (BboltEngine engine = open()) {
            WriteBatch puts = new WriteBatch();
            WriteBatch deletions = new WriteBatch();
            for (int i = 10; i < 20; i++) {
                puts.put(ROWS, key(i), VALUE).put(ROWS, key(i + 10), VALUE);
                deletions.delete(ROWS, key(i));
            }
            engine.write(puts, 1);
            engine.flush();
            engine.write(deletions, 2);
        }
    }

    @Test
    void readsAndWritesDuringTheWalkAndThenReusesFreePages() {
        CompletableFuture<Void> walk = new CompletableFuture<>();
        disk.beforeRead(onWalk(walk::join));
        try (BboltEngine engine = open()) {
            long size = engine.sizeOnDisk();
            try {
                engine.write(new WriteBatch().put(ROWS, key(99), VALUE), 3);
                assertThat(engine.get(ROWS, key(20))).isEqualTo(VALUE);
                assertThat(engine.durableMark()).isEqualTo(2);
            } finally {
                walk.complete(null);
            }
            engine.flush();
            assertThat(engine.durableMark()).isEqualTo(3);
            assertThat(engine.sizeOnDisk()).isEqualTo(size);
            assertThat(engine.sizeInUse()).isLessThan(size * 2 / 3);
        }
    }

    @Test
    void writesNothingAfterAFailedWalk() {
        byte[] before = disk.bytes(FILE);
        CompletableFuture<Void> written = new CompletableFuture<>();
        disk.beforeRead(onWalk(() -> {
            written.join();
            throw new StorageException("unreadable", new IOException());
        }));
        try (BboltEngine engine = open()) {
            engine.write(new WriteBatch().put(ROWS, key(99), VALUE), 3);
            written.complete(null);
            assertThatThrownBy(engine::flush)
                    .isInstanceOf(StorageException.class)
                    .hasMessage("unreadable");
            assertThatThrownBy(() -> engine.write(new WriteBatch(), 4)).isInstanceOf(StorageException.class);
        }
        assertThat(Arrays.equals(disk.bytes(FILE), before)).isTrue();
    }

    private static Runnable onWalk(Runnable action) {
        return () -> {
            if (Thread.currentThread().getName().equals("quorate-bbolt-walk")) {
                action.run();
            }
        };
    }
}
