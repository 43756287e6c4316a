/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import static dev.quorate.api.storage.contract.NumberedBatches.BUCKETS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.contract.NumberedBatches;
import dev.quorate.api.waiting.Conditions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class DefragmentationTest {
    private final NumberedBatches batches = new NumberedBatches(2000);

    /** After the end of {@code close}, the name of the copy may belong to the next engine. */
    @Test
    void endsAndDeletesItsCopyBeforeCloseReturns(@TempDir Path directory) throws InterruptedException {
        BeforeCopy disk = new BeforeCopy();
        BboltEngine engine = BboltEngine.open(
                disk, directory, BUCKETS, BboltSettings.of(CommitSettings.DEFAULTS), CommitPhases.unmeasured());
        batches.write(engine, 1, 100);
        AtomicBoolean closedEarly = new AtomicBoolean();
        Thread closing = new Thread(engine::close, "close");
        disk.action = () -> {
            closing.start();
            Conditions.await(
                    "the blocked close", () -> !closing.isAlive() || closing.getState() == Thread.State.BLOCKED);
            closedEarly.set(!closing.isAlive());
        };

        assertThatThrownBy(engine::compact).isInstanceOf(IllegalStateException.class);
        closing.join();

        assertThat(closedEarly).isFalse();
        assertThat(directory.resolve("db.tmp.quorate")).doesNotExist();
        try (StorageEngine reopened = new BboltEngineProvider().open(directory, BUCKETS)) {
            assertThat(batches.check(reopened)).isEqualTo(100);
        }
    }

    /** Runs an action when the next file is opened. */
    private static final class BeforeCopy implements Disk {
        private final Disk disk = new LocalDisk(false);
        private Runnable action = () -> {};

        @Override
        public boolean exists(Path path) {
            return disk.exists(path);
        }

        @Override
        public BlockFile open(Path path) throws IOException {
            Runnable once = action;
            action = () -> {};
            once.run();
            return disk.open(path);
        }

        @Override
        public void replace(Path source, Path target) throws IOException {
            disk.replace(source, target);
        }

        @Override
        public void delete(Path path) throws IOException {
            disk.delete(path);
        }
    }
}
