/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.text.FailureText;
import dev.quorate.namespace.Namespace;
import dev.quorate.recipe.Scheduler;
import dev.quorate.recipe.Turns;
import dev.quorate.recipe.WorkLog;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Environment of the calls and recipes of one {@link Quorate}. Each namespace has its own. Thread-safe. */
final class Context {
    static final String IN_DOUBT = "the write may have taken effect: ";

    /**
     * A longer wait uses a timer instead of a timeout. On shutdown, Spring interrupts a thread that is still starting
     * the application only if its state is {@code WAITING}, and not {@code TIMED_WAITING}.
     */
    private static final long TIMED_WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

    private final Client client;
    private final Namespace namespace;
    private final Fence fence;
    private final Services services;
    private final Kv kv;
    private final BooleanSupplier closure = this::isClosed;
    private final @Nullable Context parent;
    private final AtomicBoolean closing = new AtomicBoolean();
    private volatile boolean closed; // after the wait for the tasks
    private volatile long closedNanos;

    Context(Client client) {
        this(client, new Namespace(Bytes.EMPTY), Fence.NONE, null);
    }

    private Context(Client client, Namespace namespace, Fence fence, @Nullable Context parent) {
        this.client = client;
        this.namespace = namespace;
        this.fence = fence;
        services = namespace.of(client.store.services());
        kv = services.kv();
        this.parent = parent;
    }

    /** Returns the context of a namespace, which ends with this one. */
    Context child(Bytes prefix) {
        return new Context(client, new Namespace(namespace.prefix().concat(prefix)), Fence.NONE, this);
    }

    /** Returns the context of the user's writes in this namespace, which ends with this one. */
    Context fencedBy(Fence holds) {
        return holds.isEmpty() ? this : new Context(client, namespace, holds, this);
    }

    /** Returns the context without a namespace or a fence, which ends with the client. */
    Context root() {
        return parent == null ? this : parent.root();
    }

    Fence fence() {
        return fence;
    }

    /** Makes a call that writes without a receipt. If a hold is known to be lost, it fails at once. */
    <T> T write(Supplier<T> call) {
        requireOpen();
        if (!fence.isHeld()) {
            throw fence.loss();
        }
        return fence.spare(call);
    }

    /** Returns a key with the prefix of the namespace. */
    Bytes storedKey(Bytes key) {
        return namespace.prefix().concat(key);
    }

    /** Returns a numeric condition of this namespace in the form that works in each namespace and client. */
    Compare absolute(Compare condition) {
        return new Namespace(Namespace.prefixOf(services)).absolute(condition);
    }

    /** Returns the log of some background work, such as {@code the view of}, with its whole key, prefix or name. */
    WorkLog log(String kind, Bytes name) {
        Supplier<String> subject = () -> {
            String stored = storedKey(name).toUtf8();
            return kind + " " + (stored.isEmpty() ? "all keys" : WorkLog.quote(stored));
        };
        return new WorkLog(scheduler(), subject, client.store.outage());
    }

    /** Returns what all namespaces of the client share. */
    Client client() {
        return client;
    }

    /**
     * Returns the services in the namespace. Their futures complete on the threads of a member or a connection, where
     * no code of the user may run. They work until everything that is {@linkplain #track tracked} has ended.
     */
    Services services() {
        return services;
    }

    /** Returns the keys of {@link #services}. */
    Kv kv() {
        return kv;
    }

    /** Returns the keys of a remote store, whose requests end after some time instead of the timeout. */
    Kv kvWithin(long nanos) {
        return namespace.of(client.store.withTimeLimit(Duration.ofNanos(nanos))).kv();
    }

    /** Returns the services for the probes of the connection. */
    Services probedServices() {
        return namespace.of(client.store.probed());
    }

    /** Begins a call, whose waits for a turn end when this is closed. */
    Turns.Place place() {
        return client.turns.place(closure);
    }

    /** Returns the services in the namespace, for the code of the user. */
    Services guestServices() {
        return new Namespace(Namespace.prefixOf(services)).of(client.guest.services());
    }

    /** Returns the executor for the code of the user. */
    Executor executor() {
        return client.executor;
    }

    Scheduler scheduler() {
        return client.scheduler;
    }

    Duration timeLimit() {
        return Duration.ofNanos(client.limitNanos);
    }

    Duration ttl() {
        return client.ttl;
    }

    /**
     * Has {@link #close} end something, unless it is {@linkplain #untrack untracked} before.
     *
     * @throws IllegalStateException if this context is closed; nothing is tracked then
     */
    void track(Tracked end) {
        client.track(end, this);
    }

    void untrack(Tracked end) {
        client.untrack(end);
    }

    boolean isClosed() {
        return closed || (parent != null && parent.isClosed());
    }

    boolean isClosing() {
        return closing.get() || (parent != null && parent.isClosing());
    }

    boolean isWithin(Context outer) {
        return this == outer || (parent != null && parent.isWithin(outer));
    }

    void requireOpen() {
        if (isClosed()) {
            throw new IllegalStateException("the store is closed");
        }
    }

    /** Returns what is left of the time limit since the close began. All tracked actions share it. */
    long closingNanosLeft() {
        return closed || parent == null
                ? closedNanos + client.limitNanos - scheduler().nanos()
                : parent.closingNanosLeft();
    }

    void close() {
        if (!closing.getAndSet(true)) {
            closedNanos = scheduler().nanos();
            try {
                client.stopTasks(this);
            } finally {
                closed = true;
            }
        }
        if (closed) { // otherwise another thread still waits, possibly for this one
            client.close(parent == null);
        }
    }

    /**
     * Waits for a future without a limit. An interrupt cancels it.
     *
     * @throws QuorateException if it fails
     */
    <T> T await(CompletableFuture<T> future) throws InterruptedException {
        try {
            return Turns.await(future);
        } catch (InterruptedException e) {
            future.cancel(false);
            throw e;
        } catch (ExecutionException | CancellationException e) {
            throw failure(causeOf(e), false, client.store.outage().get(), false);
        }
    }

    /** Like {@link #await(CompletableFuture)}, but the end of a time cancels the future too. */
    <T> T await(CompletableFuture<T> future, long nanos) throws InterruptedException, TimeoutException {
        try {
            if (nanos > TIMED_WAIT_NANOS_MAX && !future.isDone()) {
                CompletableFuture<Boolean> over = new CompletableFuture<>();
                Future<?> timer = scheduler().schedule(() -> over.complete(true), Math.min(nanos, Long.MAX_VALUE / 4));
                var _ = future.whenComplete((result, failure) -> {
                    timer.cancel(false);
                    over.complete(true);
                });
                Turns.await(over);
                return future.get(0, TimeUnit.NANOSECONDS);
            }
            return Turns.await(future, nanos);
        } catch (InterruptedException | TimeoutException e) {
            future.cancel(false);
            throw e;
        } catch (ExecutionException | CancellationException e) {
            throw failure(causeOf(e), false, client.store.outage().get(), false);
        }
    }

    /** Called after an operation that may have taken keys from their leases. */
    void written(RequestOp operation) {
        client.keyLeases.written(namespace, operation);
    }

    /** An interrupt that has preceded a call, and so has kept it from beginning. */
    static final class EarlierInterrupt extends InterruptedException {
        private static final long serialVersionUID = 1L;

        EarlierInterrupt() {
            super("the thread was interrupted before the call");
        }
    }

    /** @param begun whether the call has made a request before */
    static void requireNoInterrupt(boolean begun) {
        if (Thread.currentThread().isInterrupted()) {
            throw failure(begun ? new InterruptedException() : new EarlierInterrupt(), false);
        }
    }

    /** Returns the exception of a method that does not declare the interrupt, and sets the flag again. */
    static QuorateException interrupted(InterruptedException interrupt, boolean write) {
        Thread.currentThread().interrupt();
        return failure(interrupt, write);
    }

    static Throwable causeOf(Exception wrapper) {
        Throwable cause = wrapper instanceof ExecutionException ? wrapper.getCause() : null;
        return cause == null || cause instanceof CancellationException ? EtcdError.CONTEXT_CANCELED.exception() : cause;
    }

    /** Returns the exception for the end of the time limit, with the state of the connections. */
    QuorateException timeout(boolean write) {
        return failureInOutage(EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception(), write);
    }

    /** Like {@link #failure(Throwable, boolean)}, with the state of the connections. */
    QuorateException failureInOutage(Throwable failure, boolean write) {
        return failure(failure, write, client.store.outage().get(), client.store.remote());
    }

    /** Returns the exception that the user gets for the failure of a future, with the current stack trace. */
    static QuorateException failure(Throwable failure, boolean write) {
        return failure(failure, write, "", false);
    }

    private static QuorateException failure(Throwable failure, boolean write, String outage, boolean remote) {
        Throwable cause = EtcdException.causeOf(failure);
        String detail = cause instanceof EtcdException known ? detailOf(known, outage) : outage;
        if (Turns.isOverdue(cause) && !outage.isEmpty()) {
            detail += "; " + outage;
        }
        String text = cause instanceof InterruptedException
                ? "the thread was interrupted"
                : FailureText.of(cause) + (detail.isEmpty() ? "" : "; " + detail);
        if (cause instanceof EtcdException known && known.is(EtcdError.COMPACTED)) {
            return new CompactedException(text);
        } else if (write && !(cause instanceof EtcdException known && !known.isOutcomeUnknown())) {
            return new UnknownOutcomeException(IN_DOUBT + text, cause, remote);
        }
        return new QuorateException(text, cause, remote);
    }

    private static String detailOf(EtcdException failure, String outage) {
        if (failure.is(EtcdError.DUPLICATE_KEY)) {
            return "a branch may not put a key twice, or one that it deletes, also by a prefix";
        } else if (failure.is(EtcdError.TOO_MANY_OPS)) {
            return "split the transaction, or raise the store's max-txn-ops, which is 128 by default";
        }
        return failure.reason().isEmpty() ? outage : failure.reason();
    }
}
