/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.schema.MemberRecords;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;

/**
 * Asks peer URLs for their members and versions, for all decisions of a startup. It asks by URL, because the process
 * there may belong to another cluster. Each URL is asked on its own, so a slow one delays no other. The calls begin on
 * the timer thread. Thread-safe.
 */
final class PeerSurvey implements AutoCloseable {
    /** Timeout for members that have to run. */
    static final long REQUIRED_MILLIS = 10_000;

    private static final Logger LOG = Logs.of(PeerSurvey.class);
    private static final long FIRST_PAUSE_MILLIS = 50;
    private static final long SILENT_PAUSE_MILLIS = 400;
    private static final long ANSWERED_PAUSE_MILLIS = 1_000;

    /** A member rejects a certificate after this time if DNS is slow. It may accept the next attempt. */
    private static final long SLOW_FAILURE_MILLIS = 500;

    private final Network network;
    private final Clock clock;
    private final AsyncDelays delays;
    private final Executor timer;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    interface Network {
        /** Calls the process at a URL. Completing the future ends the call. */
        CompletableFuture<Answer> ask(String url, String name, Bytes request, long timeoutNanos);

        /** Blocks the starting thread, until the startup is abandoned at the latest. */
        <T> T await(CompletableFuture<T> future);
    }

    PeerSurvey(Network network, Clock clock, ScheduledExecutorService timer) {
        this.network = network;
        this.clock = clock;
        this.timer = timer;
        delays = new AsyncDelays(timer);
    }

    static List<String> urlsOfOthers(List<Member> members, long self) {
        return members.stream()
                .filter(member -> member.id() != self)
                .flatMap(member -> member.peerUrls().stream())
                .distinct()
                .sorted()
                .toList();
    }

    /**
     * Asks the URLs again and again.
     *
     * @param timeoutMillis applies to each call
     * @param isEnough gets the latest result of each URL that has one, whenever an attempt ends
     * @return the results that were enough
     */
    CompletableFuture<Map<String, PeerAnswer>> ask(
            List<String> urls, long timeoutMillis, Predicate<Map<String, PeerAnswer>> isEnough) {
        Inquiry inquiry = new Inquiry(timeoutMillis, isEnough);
        urls.forEach(url -> inquiry.repeat(url, 0));
        return inquiry.result;
    }

    /** Blocks until the results are enough. */
    Map<String, PeerAnswer> await(List<String> urls, long timeoutMillis, Predicate<Map<String, PeerAnswer>> isEnough) {
        return urls.isEmpty() ? Map.of() : network.await(ask(urls, timeoutMillis, isEnough));
    }

    /** Blocks until each URL has answered or failed. */
    Map<String, PeerAnswer> awaitAll(List<String> urls, long timeoutMillis) {
        return await(urls, timeoutMillis, answers -> answers.keySet().containsAll(urls));
    }

    /** Blocks for one call. Returns no bytes if it fails. */
    Bytes awaitCall(String url, String name, long timeoutMillis) {
        Inquiry inquiry = new Inquiry(timeoutMillis, _ -> true);
        try {
            return network.await(inquiry.call(url, name, timeoutMillis)
                    .thenApply(Answer::body)
                    .exceptionally(_ -> Bytes.EMPTY));
        } finally {
            inquiry.result.cancel(false);
        }
    }

    long millis() {
        return TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos());
    }

    @Override
    public void close() {
        closed.complete(null);
    }

    private final class Inquiry {
        private final long timeoutMillis;
        private final Predicate<Map<String, PeerAnswer>> isEnough;
        private final Map<String, PeerAnswer> answers = new ConcurrentHashMap<>();
        private final Map<String, CompletableFuture<Answer>> calls = new ConcurrentHashMap<>(); // the latest, by URL
        private final CompletableFuture<Map<String, PeerAnswer>> result = new CompletableFuture<>();

        Inquiry(long timeoutMillis, Predicate<Map<String, PeerAnswer>> isEnough) {
            this.timeoutMillis = timeoutMillis;
            this.isEnough = isEnough;
            var _ = closed.thenRun(() -> result.cancel(false));
            var _ = result.whenComplete((_, _) -> calls.values().forEach(call -> call.cancel(false)));
        }

        void repeat(String url, long pauseMillis) {
            var _ = delays.afterMillis(pauseMillis)
                    .thenCompose(_ -> probe(url))
                    .thenAcceptAsync(answer -> accept(url, answer, pauseMillis), timer)
                    .exceptionally(failure -> {
                        result.completeExceptionally(failure);
                        return null;
                    });
        }

        private synchronized void accept(String url, PeerAnswer answer, long pauseMillis) {
            if (result.isDone()) {
                return;
            }
            boolean silent = !answer.silence().isEmpty();
            if (answers.put(url, answer) == null && silent) {
                LOG.atInfo()
                        .addKeyValue("address", url)
                        .addKeyValue("error", answer.silence())
                        .log("failed to reach the peer URL");
            }
            if (isEnough.test(Map.copyOf(answers))) {
                result.complete(Map.copyOf(answers));
            } else {
                repeat(
                        url,
                        silent
                                ? Math.clamp(2 * pauseMillis, FIRST_PAUSE_MILLIS, SILENT_PAUSE_MILLIS)
                                : ANSWERED_PAUSE_MILLIS);
            }
        }

        /** Never fails. */
        private CompletableFuture<PeerAnswer> probe(String url) {
            return optional(url, PeerCallNames.MEMBERS)
                    .thenCompose(list -> optional(url, PeerAnswer.STANDING_CALL)
                            .thenCompose(standing -> optional(url, PeerCallNames.VERSION)
                                    .thenApply(versions -> decode(list, standing, versions))))
                    .exceptionally(failure -> PeerAnswer.silent(FailureText.of(EtcdException.causeOf(failure))));
        }

        /** Takes a rejection for an empty answer. */
        private CompletableFuture<Answer> optional(String url, String name) {
            return call(url, name, timeoutMillis).exceptionally(failure -> {
                if (EtcdException.causeOf(failure) instanceof PeerCallException known
                        && (known.reason() == Reason.NOT_HANDLED || known.reason() == Reason.REFUSED)) {
                    return new Answer(0, Bytes.EMPTY);
                }
                throw new CompletionException(EtcdException.causeOf(failure));
            });
        }

        /** A call must not begin on the thread of another one. A transport may grant its timeout to several steps. */
        private CompletableFuture<Answer> call(String url, String name, long leftMillis) {
            return CompletableFuture.completedFuture(null)
                    .thenComposeAsync(
                            _ -> {
                                if (result.isDone()) {
                                    return new CompletableFuture<>();
                                }
                                CompletableFuture<Answer> call =
                                        network.ask(url, name, Bytes.EMPTY, TimeUnit.MILLISECONDS.toNanos(leftMillis));
                                long began = millis();
                                calls.put(url, call);
                                if (result.isDone()) {
                                    call.cancel(false);
                                }
                                var _ = delays.afterMillis(leftMillis)
                                        .thenRun(() -> call.completeExceptionally(
                                                new PeerCallException(Reason.UNKNOWN_OUTCOME, "no answer in time")));
                                return call.exceptionallyCompose(failure -> {
                                    long took = millis() - began;
                                    return Math.min(took, leftMillis - took) >= SLOW_FAILURE_MILLIS
                                            ? call(url, name, leftMillis - took)
                                            : CompletableFuture.failedFuture(failure);
                                });
                            },
                            timer);
        }
    }

    private static PeerAnswer decode(Answer list, Answer standing, Answer versions) {
        String own = standing.body().toUtf8();
        if (list.body().isEmpty()) {
            String reason = "it is still starting, or waits with the autopilot";
            return new PeerAnswer(reason, standing.clusterId(), List.of(), Set.of(), versions.body(), own);
        }
        List<Member> members = MemberRecords.decodeList(list.body()).stream()
                .sorted(Comparator.comparing(Member::id, Long::compareUnsigned))
                .toList();
        return new PeerAnswer(
                "", list.clusterId(), members, MemberRecords.startedIds(list.body()), versions.body(), own);
    }
}
