/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apiguardian.api.API;

/**
 * Resolves the host names of peers through the JDK, and so through the system, outside of the event loop.
 *
 * <p>Each use looks the name up again, so only the cache of the JDK delays a change of address. While DNS fails or is
 * slow, the previous addresses stay in use, until a connection to them fails. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class HostResolver {
    private static final int THREADS_MAX = 8;

    /** Time after which a pending lookup is answered with the previous addresses. */
    private static final long SLOW_MILLIS = 250;

    private final Lookup lookup;
    private final Consumer<Throwable> failed;
    private final Map<String, List<InetAddress>> previous = new ConcurrentHashMap<>();

    /** One lookup for each host, so that a name without an answer occupies one thread. */
    private final Map<String, Pending> pending = new ConcurrentHashMap<>();

    private final ThreadPoolExecutor threads =
            new ThreadPoolExecutor(THREADS_MAX, THREADS_MAX, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                Thread thread = new Thread(task, "quorate-peer-resolver");
                thread.setDaemon(true);
                return thread;
            });

    /** Blocking lookup, such as {@link InetAddress#getAllByName}. */
    public interface Lookup {
        InetAddress[] addressesOf(String host) throws UnknownHostException;
    }

    /** @param doneOrSlow completes when the result does, and at the latest after {@link #SLOW_MILLIS} */
    private record Pending(CompletableFuture<List<InetAddress>> result, CompletableFuture<Boolean> doneOrSlow) {}

    /** @param failed called with an {@link Error} of a lookup */
    public HostResolver(Lookup lookup, Consumer<Throwable> failed) {
        this.failed = failed;
        this.lookup = lookup;
        threads.allowCoreThreadTimeOut(true);
    }

    /** Returns the threads for tasks that may wait for a name server. */
    public Executor executor() {
        return threads;
    }

    /** Returns one address or more, on any thread. Fails if there is none. */
    public CompletableFuture<List<InetAddress>> resolve(String host) {
        Pending started = new Pending(new CompletableFuture<>(), new CompletableFuture<>());
        Pending running = pending.putIfAbsent(host, started);
        Pending current = running == null ? start(host, started) : running;
        return current.doneOrSlow().thenCompose(_ -> {
            List<InetAddress> known = previous.get(host);
            return known == null ? current.result() : CompletableFuture.completedFuture(known);
        });
    }

    private Pending start(String host, Pending started) {
        var _ = started.result()
                .whenComplete((found, failure) -> started.doneOrSlow().complete(true));
        var _ = started.doneOrSlow().completeOnTimeout(false, SLOW_MILLIS, TimeUnit.MILLISECONDS);
        try {
            threads.execute(() -> lookUp(host, started.result()));
        } catch (RejectedExecutionException e) {
            pending.remove(host);
            started.result().completeExceptionally(new UnknownHostException("the peer transport is closed"));
        }
        return started;
    }

    private void lookUp(String host, CompletableFuture<List<InetAddress>> result) {
        try {
            List<InetAddress> found;
            try {
                found = List.of(lookup.addressesOf(host));
                previous.put(host, found);
            } finally {
                pending.remove(host);
            }
            result.complete(found);
        } catch (UnknownHostException e) { // its message may be only the name
            result.completeExceptionally(new UnknownHostException("unknown host " + e.getMessage()));
        } catch (RuntimeException e) {
            result.completeExceptionally(e);
        } catch (Error e) {
            result.completeExceptionally(e);
            failed.accept(e);
        }
    }

    /** Called when a host was unreachable at all its addresses. The next use waits for a lookup. */
    public void forget(String host) {
        previous.remove(host);
    }

    public void close() {
        threads.shutdownNow();
    }
}
