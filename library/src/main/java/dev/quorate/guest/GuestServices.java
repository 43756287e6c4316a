/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.guest;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Locks;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.model.CampaignResponse;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.recipe.FullHeap;
import dev.quorate.recipe.WorkLog;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Services for the code of an application.
 *
 * <ul>
 *   <li>Futures complete on an executor, unless they are complete when the call returns. Callbacks run there too, those
 *       of one stream one at a time.
 *   <li>A future that its caller cancels or times out cancels its call. A lock, a leadership or a stream that arrives
 *       too late is given up.
 *   <li>After {@link #stop}, each future and stream ends with {@link EtcdError#STOPPED}, whenever it began.
 * </ul>
 *
 * <p>The services are dynamic proxies, so these rules also hold for the future of a method that is added to a port.
 * Callbacks, streams and locks are recognized by the type of their port or result, so each new one needs a case in this
 * class. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class GuestServices {
    private final OpenCalls calls;
    private final CallbackThreads ownThreads = new CallbackThreads();
    private final Executor executor;
    private final Services services;
    private final @Nullable CompletionStage<String> newProcess; // null unless the member is replaceable

    /**
     * Wraps services.
     *
     * @param chosen runs the code of the application; null for daemon threads, which also run what it rejects
     */
    public GuestServices(Services direct, @Nullable Executor chosen) {
        this(direct, chosen, error -> {
            throw error;
        });
    }

    /** Wraps services whose owner receives each {@link Error} in a subscription, on a thread of the executor. */
    public GuestServices(Services direct, @Nullable Executor chosen, Consumer<Error> onError) {
        calls = new OpenCalls(ConcurrentHashMap.newKeySet());
        newProcess = null;
        Executor preferred = chosen == null ? ownThreads : new ChosenExecutor(chosen, ownThreads);
        executor = task -> {
            Runnable guarded = () -> {
                try {
                    task.run();
                } catch (Error e) {
                    FullHeap.note(e);
                    if (!calls.isStopped()) {
                        onError.accept(e);
                    }
                }
            };
            preferred.execute(guarded);
        };
        services = (Services) wrap(Services.class, direct);
    }

    /** Wraps a member for {@link ReplaceableServices}. Callbacks run on the threads of the member. */
    GuestServices(Services direct, CompletionStage<String> newProcess) {
        calls = new OpenCalls(Collections.synchronizedSet(new LinkedHashSet<>())); // a simulation needs a fixed order
        this.newProcess = newProcess;
        executor = Runnable::run;
        services = (Services) wrap(Services.class, direct);
    }

    public Services services() {
        return services;
    }

    /** Returns the executor of the callbacks. It rejects no task, even after {@link #stop}. */
    public Executor executor() {
        return executor;
    }

    /**
     * Refuses new calls, and ends streams and the waits for a lock or a leadership. Other calls go on until
     * {@link #stop}, so that the member can answer them while it closes.
     */
    public void drain() {
        calls.drain(EtcdError.STOPPED.exception());
    }

    /**
     * Ends all futures and streams, and the idle threads. Call this method or {@link #drain} before the direct services
     * close. Idempotent.
     */
    public void stop() {
        stop(EtcdError.STOPPED.exception());
    }

    /** Like {@link #stop()}, with another error. */
    void stop(EtcdException cause) {
        calls.stop(cause);
        ownThreads.release();
    }

    private Object wrap(Class<?> port, Object target) {
        if (port == Watches.class) {
            return (Watches) onAvailable -> track(new GuestWatchStream((Watches) target, onAvailable, executor, calls));
        } else if (port == Health.class) {
            return new GuestHealth((Health) proxy(port, target), executor, calls, newProcess);
        }
        return proxy(port, target);
    }

    private Object proxy(Class<?> port, Object target) {
        Class<?>[] ports = port == Services.class && target instanceof Delegate.Source
                ? new Class<?>[] {port, Delegate.Source.class}
                : new Class<?>[] {port};
        return Proxy.newProxyInstance(port.getClassLoader(), ports, new Port(target));
    }

    /** Receives the calls of one service. */
    private final class Port implements InvocationHandler {
        private final Object target;

        Port(Object target) {
            this.target = target;
        }

        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            Class<?> type = method.getReturnType();
            if (type == CompletableFuture.class) {
                return callAsync(method, arguments);
            } else if (method.getDeclaringClass() == Object.class) {
                return callOfObject(proxy, method, arguments, target);
            } else if (type == Elections.Observation.class) {
                return new GuestObservation((Elections.Observer) arguments[1], executor, calls)
                        .start((Elections) target, (Bytes) arguments[0]);
            } else if (type == RangeResponse.class && calls.isStopped()) { // the next page of a stream
                throw calls.failure();
            }
            Object result = call(method, arguments);
            return result != null && isPort(type) ? wrap(type, result) : result;
        }

        private @Nullable Object call(Method method, Object[] arguments) throws Throwable {
            try {
                return method.invoke(target, arguments);
            } catch (InvocationTargetException e) {
                throw calls.isStopped() ? calls.failure() : Objects.requireNonNullElse(e.getCause(), e);
            }
        }

        private CompletableFuture<?> callAsync(Method method, Object[] arguments) throws Throwable {
            CompletableFuture<?> source;
            try {
                source = calls.isStopped() ? null : (CompletableFuture<?>) call(method, arguments);
            } catch (EtcdException e) {
                return CompletableFuture.failedFuture(e);
            }
            if (source == null) {
                return CompletableFuture.failedFuture(calls.failure().unprocessed());
            }
            Pending pending = new Pending(target, method, source);
            if (source.isDone()) {
                source.whenComplete(pending::deliver);
            } else {
                pending.await();
            }
            return pending.result;
        }
    }

    /** A member that fails rejects calls before its owner has decided whether another member follows it. */
    private Throwable beforeStop(Throwable failure) {
        return newProcess != null
                        && EtcdException.causeOf(failure) instanceof EtcdException known
                        && known.is(EtcdError.STOPPED)
                ? new EtcdException(StatusCode.UNAVAILABLE, "the embedded member is stopping")
                : failure;
    }

    static boolean isPort(Class<?> type) {
        return type.isInterface() && type.getPackageName().equals(Services.class.getPackageName());
    }

    /** Answers a method of {@link Object} for a proxy, which equals only itself. */
    @SuppressWarnings("ReferenceEquality")
    static Object callOfObject(Object proxy, Method method, Object @Nullable [] arguments, Object subject)
            throws ReflectiveOperationException {
        return arguments == null ? method.invoke(subject) : proxy == arguments[0];
    }

    private <T extends OpenCalls.Call> T track(T call) {
        calls.add(call);
        return call;
    }

    /** One call that returns a future. */
    private final class Pending implements OpenCalls.Call {
        final CompletableFuture<@Nullable Object> result = new CompletableFuture<>();
        private final Object service;
        private final Method method;
        private final CompletableFuture<?> source;

        Pending(Object service, Method method, CompletableFuture<?> source) {
            this.service = service;
            this.method = method;
            this.source = source;
        }

        void await() {
            calls.add(this);
            source.whenComplete((value, failure) -> {
                try {
                    calls.remove(this);
                    executor.execute(() -> deliver(value, failure));
                } catch (Error e) { // the future would hide it
                    if (!FullHeap.note(e)) {
                        WorkLog.logIfError(e);
                    }
                }
            });
            result.whenComplete((value, failure) -> stop());
        }

        void deliver(@Nullable Object value, @Nullable Throwable failure) {
            if (failure != null) {
                result.completeExceptionally(
                        calls.isStopped() && !isAnswer(failure) ? calls.failure() : beforeStop(failure));
                return;
            }
            Object wrapped = value;
            if (value instanceof SnapshotStream stream) {
                wrapped = track(new GuestSnapshotStream(stream, calls));
            } else if (value instanceof RangeStream stream) {
                wrapped = wrap(RangeStream.class, stream);
            }
            if (!result.complete(wrapped)) {
                giveUp(wrapped);
            }
        }

        /** Returns whether a failure is the response to the request, such as a missing lease. */
        private boolean isAnswer(Throwable failure) {
            return EtcdException.causeOf(failure) instanceof EtcdException known
                    && !known.isOutcomeUnknown()
                    && known.code() != StatusCode.UNAVAILABLE
                    && known.code() != StatusCode.UNKNOWN;
        }

        @Override
        public boolean isDrained() {
            Type response = ((ParameterizedType) method.getGenericReturnType()).getActualTypeArguments()[0];
            return !response.equals(LockResponse.class) && !response.equals(CampaignResponse.class);
        }

        private void giveUp(@Nullable Object value) {
            if (value instanceof SnapshotStream stream) {
                stream.close();
            } else if (value instanceof RangeStream stream) {
                stream.close();
            } else if (value instanceof LockResponse lock) {
                ((Locks) service).unlock(lock.key());
            } else if (value instanceof CampaignResponse won) {
                ((Elections) service).resign(won.leader());
            }
        }

        @Override
        public void stop() {
            if (!source.isDone()) {
                source.cancel(false);
            }
        }
    }
}
