/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.text.FailureText;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.runtime.StartWaits;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * A start that its caller can interrupt or limit in time. It runs on a thread of its own, so that the interrupt of the
 * caller closes no file.
 */
final class MemberStart {
    static final Duration UNLIMITED = Duration.ofNanos(Long.MAX_VALUE);

    private final StartWaits waits = new StartWaits();
    private final CompletableFuture<RunningMember> launched;

    MemberStart(Function<StartWaits, RunningMember> launch) {
        launched =
                CompletableFuture.supplyAsync(() -> launch.apply(waits), task -> runOnNewThread("quorate-start", task));
    }

    static void runOnNewThread(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
    }

    /** Waits until the member runs. After a failure, nothing of it is open. */
    RunningMember awaitLaunch(Duration limit) {
        return await(launched, limit);
    }

    /** Waits until the member serves requests. After a failure, nothing of it is open. */
    RunningMember awaitReady(Duration limit) {
        return await(launched.thenCompose(RunningMember::ready), limit);
    }

    private RunningMember await(CompletableFuture<?> goal, Duration limit) {
        try {
            goal.get(TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
            return launched.join();
        } catch (InterruptedException e) {
            abandon();
            Thread.currentThread().interrupt();
            throw new BootException("the start of the member was interrupted", e);
        } catch (TimeoutException e) {
            abandon();
            throw new BootException(
                    "the member was not ready within " + limit.toMillis()
                            + " ms; "
                            + (waits.awaited().isEmpty()
                                    ? "in a cluster, a majority of the members must run"
                                    : "it waits for " + waits.awaited()),
                    e);
        } catch (ExecutionException e) {
            abandon();
            Throwable cause = e.getCause() == null ? e : EtcdException.causeOf(e.getCause());
            if (cause instanceof Error error) {
                throw error;
            }
            boolean asItIs = cause instanceof BootException || launched.isCompletedExceptionally();
            throw asItIs && cause instanceof RuntimeException known
                    ? known
                    : new BootException(FailureText.of(cause), cause);
        }
    }

    /** Returns what the start waits for. */
    String awaited() {
        return waits.awaited().isEmpty() ? "a majority of the members" : waits.awaited();
    }

    /** Closes the member, from any thread. Waits for work on the disk, but not for other machines. */
    void abandon() {
        waits.abandon();
        if (launched.handle((member, failure) -> failure == null).join()) {
            launched.join().close();
        }
    }
}
