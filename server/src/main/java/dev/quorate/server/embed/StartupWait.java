/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.spi.BuildVersion;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.slf4j.Logger;

/**
 * A startup that ends at an interrupt of its caller, at a timeout or at the shutdown of the JVM, and that reports a
 * long wait. It runs on a thread of its own, so that the interrupt of the caller closes no file.
 */
final class StartupWait {
    static final Duration UNLIMITED = Duration.ofNanos(Long.MAX_VALUE);

    private static final Logger LOG = Logs.of(StartupWait.class);
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    /** A shorter wait is normal, and a shutdown hook may itself open a store. */
    private static final int LONG_WAIT_SECONDS = 3;

    private static final int REPORT_INTERVAL_SECONDS = 30;

    private final StartWaits waits = new StartWaits();
    private final CompletableFuture<RunningMember> launched;

    StartupWait(Function<StartWaits, RunningMember> launch) {
        LOG.atInfo().addKeyValue("quorate-version", BuildVersion.TEXT).log("starting an embedded member");
        launched =
                CompletableFuture.supplyAsync(() -> launch.apply(waits), task -> runOnNewThread("quorate-start", task));
    }

    /** Unlike a shutdown hook, this also detects a shutdown that began before the startup. */
    private static boolean isJvmShuttingDown() {
        try {
            Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
            return false;
        } catch (IllegalStateException e) {
            return true;
        }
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
            poll(goal, TimeUnit.NANOSECONDS.convert(limit));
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

    /**
     * Waits a second at a time. A shutdown hook may be waiting for the caller, as Spring's does, so a shutdown ends it.
     */
    private void poll(CompletableFuture<?> goal, long limitNanos)
            throws InterruptedException, ExecutionException, TimeoutException {
        long waited = 0; // seconds, without the work on the disk
        for (long left = limitNanos; ; left -= SECOND) {
            try {
                goal.get(Math.min(left, SECOND), TimeUnit.NANOSECONDS);
                return;
            } catch (TimeoutException e) {
                if (left <= SECOND) {
                    throw e;
                }
            }
            if ((launched.isDone() || waits.isWaiting()) && ++waited >= LONG_WAIT_SECONDS) {
                if (isJvmShuttingDown()) {
                    String text = "the JVM is shutting down, so the member no longer waits for " + awaited();
                    abandon();
                    throw new BootException(text);
                } else if (waited % REPORT_INTERVAL_SECONDS == LONG_WAIT_SECONDS) {
                    report("the startup of the embedded member has waited " + waited + " s for " + awaited());
                }
            }
        }
    }

    /** Spring Boot discards all log messages until it has read its configuration, which may be in this store. */
    private static void report(String text) {
        if (LOG.isWarnEnabled()) {
            LOG.warn(text);
        } else {
            System.err.println("Quorate: " + text);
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
