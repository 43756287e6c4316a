/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;

import dev.quorate.Quorate;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.FaultyWrites;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;

/** A client whose transactions stay in flight until the test answers them. */
final class HeldWrites implements AutoCloseable {
    final BlockingQueue<Write> pending = new LinkedBlockingQueue<>();
    final Quorate client;

    record Write(Supplier<CompletableFuture<TxnResponse>> send, CompletableFuture<TxnResponse> response) {
        void deliver() {
            response.complete(get(send.get()));
        }
    }

    record Caller(Thread thread, long amount, CompletableFuture<Long> result) {
        /** Waits for the result, or the class of the exception. */
        Object outcome() {
            return get(result.handle((sum, failure) -> failure == null ? sum : failure.getClass()));
        }
    }

    HeldWrites(Quorate store) {
        FaultyWrites held = send -> {
            Write write = new Write(send, new CompletableFuture<>());
            pending.add(write);
            return write.response;
        };
        client = Quorate.builder(FaultyWrites.around(store.services(), held))
                .timeLimit(Results.PATIENCE)
                .open();
    }

    Write next() {
        return Results.take(pending);
    }

    /** Calls {@code add} on a new thread, and returns when that waits for its result or has one. */
    Caller add(Quorate through, String key, long amount) {
        CompletableFuture<Long> result = new CompletableFuture<>();
        Thread thread = Thread.ofPlatform().daemon().start(() -> {
            try {
                result.complete(through.add(key, amount));
            } catch (RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
        Conditions.await("a waiting call", () -> result.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
        return new Caller(thread, amount, result);
    }

    @Override
    public void close() {
        pending.forEach(write -> write.response.cancel(false));
        client.close();
    }
}
