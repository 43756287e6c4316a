/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.model.Compare;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.recipe.LeasedStore;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedByInterruptException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TaskThreadTest {
    private static final Compare GUARD = Txn.exists("hold");

    /** Stops a task whose write is never answered, and returns when the interrupt has aborted that. */
    private static void abortWrite(Compare condition, long waitNanos) throws Exception {
        CompletableFuture<Boolean> sent = new CompletableFuture<>();
        TxnRequest txn = new TxnRequest(List.of(condition), List.of(Txn.put("key", "")), List.of());
        CompletableFuture<Boolean> aborted = new CompletableFuture<>();
        TaskThread task = new TaskThread(
                "task",
                null,
                GUARD,
                () -> aborted.complete(TaskThread.write(txn, () -> {
                    sent.complete(true);
                    try {
                        new CountDownLatch(1).await();
                        return false;
                    } catch (InterruptedException _) {
                        return true;
                    }
                })));
        task.thread.start();
        sent.get();
        TaskThread.stop(List.of(task), new LeasedStore(), waitNanos);
        assertThat(aborted.get()).isTrue();
    }

    @Test
    void abortsAGuardedWriteAfterTheGracePeriod() throws Exception {
        abortWrite(GUARD, 1_000_000);
    }

    @Test
    void abortsAWriteWithAnotherGuardAtOnce() throws Exception {
        abortWrite(Txn.exists("another hold"), Long.MAX_VALUE);
    }

    @Test
    void recognizesOnlyTheInterruptOfWorkInProgress() {
        Exception failedCleanup = new InterruptedException();
        failedCleanup.addSuppressed(new IllegalStateException());
        assertThat(List.of(
                        new InterruptedException(),
                        Context.failure(new InterruptedException(), true),
                        new UncheckedIOException(new ClosedByInterruptException())))
                .allMatch(TaskThread::isInterrupt);
        assertThat(List.of(
                        new IllegalStateException(),
                        Context.failure(new Context.EarlierInterrupt(), false),
                        new SocketTimeoutException(),
                        failedCleanup))
                .noneMatch(TaskThread::isInterrupt);
    }
}
