/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCalls.Handler;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/** Handlers of calls from other members, by name. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class CallHandlers {
    private static final Logger LOG = Logs.of(CallHandlers.class);

    private final Map<String, Handler> handlers = new ConcurrentHashMap<>();

    /** Creates an empty registry. */
    public CallHandlers() {}

    void register(String name, Handler handler) {
        if (handlers.putIfAbsent(name, handler) != null) {
            throw new IllegalStateException("there is already a handler for calls of " + name);
        }
    }

    /**
     * Returns whether there is a handler.
     *
     * @param name name of the call
     */
    public boolean contains(String name) {
        return handlers.containsKey(name);
    }

    /**
     * Runs the handler of a call.
     *
     * @return the response; fails only with a {@link PeerCallException}, whose reason is {@link Reason#NOT_HANDLED} or
     *     {@link Reason#REFUSED}
     */
    public CompletableFuture<Bytes> call(String name, Bytes request) {
        Handler handler = handlers.get(name);
        if (handler == null) {
            return CompletableFuture.failedFuture(notHandled(name));
        }
        CompletableFuture<Bytes> response = new CompletableFuture<>();
        handler.answer(request).whenComplete((body, failure) -> {
            if (failure == null) {
                response.complete(body);
            } else {
                response.completeExceptionally(refusal(name, failure));
            }
        });
        return response;
    }

    private static PeerCallException notHandled(String name) {
        return new PeerCallException(Reason.NOT_HANDLED, "there is no handler for calls of " + name);
    }

    private static PeerCallException refusal(String name, Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof PeerCallException known) {
            return known.reason() == Reason.NOT_HANDLED
                    ? notHandled(name)
                    : new PeerCallException(Reason.REFUSED, FailureText.of(cause));
        }
        LOG.atWarn().addKeyValue("call", name).setCause(cause).log("call of another member failed");
        return new PeerCallException(Reason.REFUSED, FailureText.of(cause));
    }
}
