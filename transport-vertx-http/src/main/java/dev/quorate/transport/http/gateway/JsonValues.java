/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.HttpReservation;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The JSON values of a request body, which follow each other without separator. Confined to the event loop. */
final class JsonValues {
    private final Body body;
    private final int bytesMax;
    private final RequestBudget budget;
    private final Executor loop;
    private CompletableFuture<Bytes> result = CompletableFuture.completedFuture(Bytes.EMPTY);
    private Bytes unread = Bytes.EMPTY;
    private @Nullable HttpReservation reservation;

    /** Completes when there is room to read on. */
    private CompletableFuture<Void> admitted = CompletableFuture.completedFuture(null);

    /** Length that the client has stated for the body; 0 without one, and after the first value. */
    private long statedBytes;

    /** The reason why the caller has no user; null if it has one or needs none. */
    private @Nullable Throwable anonymous;

    /** Null between values, so that an idle stream holds no parser. */
    private @Nullable PartialValue value;

    /**
     * Creates a reader.
     *
     * @param bytesMax maximum length of a value
     * @param budget limits the values that arrive in several pieces
     * @param loop runs tasks on the event loop
     */
    JsonValues(Body body, int bytesMax, RequestBudget budget, Executor loop) {
        this.body = body;
        this.bytesMax = bytesMax;
        this.budget = budget;
        this.loop = loop;
    }

    /** Lets the first value wait for room, because its length is known. */
    void expect(long bodyBytes) {
        statedBytes = bodyBytes;
    }

    /** Accepts only short values, because the caller has no user. Longer ones fail with the given reason. */
    void restrict(Throwable reason) {
        anonymous = reason;
    }

    /**
     * Reads the next value, which keeps its share of the budget until {@link #release}. Not called again after a
     * failure.
     *
     * @return the value; empty after the last one. Fails with {@link JsonException} if it is invalid, with
     *     {@code RESOURCE_EXHAUSTED} if it is too long or the budget is used up, and with {@code DEADLINE_EXCEEDED} if
     *     it arrives too slowly
     */
    CompletableFuture<Bytes> next() {
        CompletableFuture<Bytes> next = new CompletableFuture<>();
        result = next;
        if (!unread.isEmpty()) {
            receive(unread, null);
        }
        read(next);
        return next;
    }

    /** Loops over pieces that exist already; a recursion could exhaust the stack. */
    private void read(CompletableFuture<Bytes> next) {
        while (!next.isDone()) {
            if (!admitted.isDone()) {
                admitted.thenRun(() -> read(next));
                return;
            }
            CompletableFuture<Bytes> piece = body.next();
            if (!piece.isDone()) {
                piece.whenComplete((bytes, failure) -> {
                    receive(bytes, failure);
                    read(next);
                });
                return;
            }
            piece.whenComplete(this::receive);
        }
    }

    private void receive(Bytes piece, @Nullable Throwable failure) {
        if (failure != null) {
            fail(failure);
        } else if (!result.isDone()) {
            try {
                append(piece);
            } catch (RuntimeException e) {
                fail(e);
            }
        }
    }

    private void append(Bytes piece) {
        unread = Bytes.EMPTY;
        Bytes content = value == null ? withoutLeadingSpaces(piece) : piece;
        if (value == null && content.isEmpty()) {
            if (piece.isEmpty()) {
                result.complete(Bytes.EMPTY);
            }
            return;
        }
        PartialValue current = value == null ? new PartialValue() : value;
        value = current;
        unread = current.append(content);
        if (anonymous != null && current.length() > RequestBudget.SHORT_BYTES) {
            fail(anonymous);
        } else if (current.length() > bytesMax) {
            fail(GatewayStatus.tooLarge(current.length(), bytesMax));
        } else if (current.isComplete()) {
            value = null;
            statedBytes = 0;
            if (reservation != null) {
                reservation.unfinished(false);
            }
            result.complete(current.text());
        } else {
            count(current, content.length());
        }
    }

    private void count(PartialValue current, int arrivedBytes) {
        boolean first = reservation == null;
        HttpReservation own = reservation();
        if (first) {
            own.unfinished(true);
            limitTime(result);
        }
        own.arrived(arrivedBytes);
        if ((anonymous != null && !budget.admitsAnonymous()) || !own.cover(current.budgetBytes())) {
            throw HttpReservation.refusal();
        }
        if (first) {
            long expected = Math.min(statedBytes, anonymous == null ? bytesMax : RequestBudget.SHORT_BYTES);
            admitted = own.expect(current.budgetBytes() + RequestBudget.COPIES * expected);
        }
    }

    private HttpReservation reservation() {
        if (reservation == null) {
            CompletableFuture<Bytes> pending = result;
            reservation = budget.reservation(loop, () -> {
                if (!pending.isDone()) {
                    fail(HttpReservation.refusal());
                }
            });
        }
        return reservation;
    }

    private void limitTime(CompletableFuture<Bytes> pending) {
        pending.copy()
                .orTimeout(budget.timeMax().toNanos(), TimeUnit.NANOSECONDS)
                .whenCompleteAsync(
                        (text, failure) -> {
                            if (!pending.isDone() && !admitted.isDone()) {
                                fail(HttpReservation.refusal()); // the server has stopped the client
                            } else if (!pending.isDone()) {
                                fail(new EtcdException(
                                        StatusCode.DEADLINE_EXCEEDED,
                                        "etcdserver: request was not sent completely within "
                                                + budget.timeMax().toSeconds() + " s"));
                            }
                        },
                        loop);
    }

    private static Bytes withoutLeadingSpaces(Bytes piece) {
        int start = 0;
        while (start < piece.length() && " \t\r\n".indexOf(piece.at(start)) >= 0) {
            start++;
        }
        return piece.slice(start, piece.length());
    }

    /** Ends a pending read, if there is one. */
    void fail(Throwable failure) {
        if (!result.isDone()) {
            value = null;
            unread = Bytes.EMPTY;
            release();
            result.completeExceptionally(failure);
        }
    }

    /**
     * Counts the decoded message instead of the last value. May be called on any thread before the next read.
     *
     * @throws EtcdException {@code RESOURCE_EXHAUSTED} if there is no room
     */
    Bytes keep(Bytes message) {
        if (!reservation().resize(message.length())) {
            throw HttpReservation.refusal();
        }
        return message;
    }

    /** Returns the memory of the last value. May be called on any thread before the next read. */
    void release() {
        if (reservation != null) {
            reservation.close();
            reservation = null;
        }
    }
}
