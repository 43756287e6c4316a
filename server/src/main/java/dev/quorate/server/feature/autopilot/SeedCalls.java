/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.server.config.Flags;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.autopilot.state.Survey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes and serves the call by which instances exchange their {@link Report}, and remembers the callers. Thread-safe.
 */
final class SeedCalls {
    private static final int REPORT_ELECTIONS = 5; // how long a caller's report is taken as current
    private static final int CALLERS_MAX = 256;

    private final LocalInstance self;
    private final Autopilot.Ports ports;
    private final Notices notices;
    private final Map<Long, Call> calls = new LinkedHashMap<>(); // by member id, the oldest first; guarded by this
    private volatile Supplier<Report> state;

    private record Call(Report report, long millis) {}

    SeedCalls(LocalInstance self, Autopilot.Ports ports, Notices notices) {
        this.self = self;
        this.ports = ports;
        this.notices = notices;
        state = () -> new Report(self.now(), new Report.Status(false, true, false));
    }

    /** Sets the source of what this instance tells the other ones about itself. */
    void reportWith(Supplier<Report> source) {
        state = source;
    }

    /** Asks all other seeds at once, and passes the result to a task on the timer. This is also the request to join. */
    void survey(Consumer<Survey> then) {
        survey(List.of(), then);
    }

    /**
     * Asks the other seeds, and also further URLs. An answer from such a URL is remembered as if that instance had
     * called.
     */
    void survey(List<String> further, Consumer<Survey> then) {
        Bytes request = state.get()
                .asRequest(self.seeds().toString(), self.config().get(Flags.INITIAL_CLUSTER_TOKEN))
                .encode();
        Survey survey = new Survey(new TreeMap<>(), new TreeMap<>(), new TreeMap<>());
        long beganMillis = millis();
        List<CompletableFuture<?>> calls = new ArrayList<>();
        self.seeds().members().forEach((name, urls) -> {
            if (!name.equals(self.config().name())) {
                calls.add(ask(urls, request)
                        .thenApply(Report::decode)
                        .whenComplete((answer, failure) -> add(survey, name, beganMillis, answer, failure))
                        .toCompletableFuture());
            }
        });
        for (String url : further) {
            calls.add(ask(List.of(url), request)
                    .thenAccept(answer -> remember(Report.decode(answer)))
                    .whenComplete((none, failure) -> add(survey, url, beganMillis, null, failure))
                    .toCompletableFuture());
        }
        CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .whenComplete((all, failure) -> ports.timer().execute(() -> {
                    List<Report> reports = survey.answersAnd(state.get());
                    survey.answers().replaceAll((name, answer) -> answer.checkedAgainst(reports));
                    survey.answers().values().forEach(this::checkSplit);
                    then.accept(survey);
                }));
    }

    private void checkSplit(Report other) {
        Report own = state.get();
        if (own.isSplitFrom(other)) {
            notices.report(Sentences.splitBrain(own.instance(), other.instance()));
        }
    }

    private CompletionStage<Bytes> ask(List<String> urls, Bytes request) {
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis());
        return firstAnswer(urls, url -> ports.network().ask(url, request, timeoutNanos));
    }

    private long timeoutMillis() {
        return 2 * self.electionMillis();
    }

    /** Returns the answer of the first URL that has one. All are called at once, so that a round takes one timeout. */
    static CompletionStage<Bytes> firstAnswer(List<String> urls, Function<String, CompletionStage<Bytes>> call) {
        return urls.stream()
                .map(call)
                .reduce((first, next) -> first.exceptionallyCompose(failure -> next))
                .orElseThrow();
    }

    private synchronized void add(
            Survey survey, String name, long beganMillis, @Nullable Report answer, @Nullable Throwable failure) {
        if (answer != null && answer.instance().name().equals(name)) {
            survey.answers().put(name, answer);
        } else if (answer != null) {
            survey.silences().put(name, "its URL leads to " + answer.instance().name());
        } else if (failure != null) {
            Throwable cause = EtcdException.causeOf(failure);
            Reason reason = cause instanceof PeerCallException known ? known.reason() : Reason.UNREACHABLE;
            // A proxy in front of an absent seed accepts the call too, but ends it early.
            if (reason == Reason.UNKNOWN_OUTCOME && millis() - beganMillis > timeoutMillis() * 9 / 10) {
                survey.stalled().add(name);
            }
            switch (reason) {
                case NOT_HANDLED -> survey.refusals().put(name, "runs without the autopilot");
                case REFUSED ->
                    survey.refusals()
                            .put(name, "refuses: " + FailureText.of(cause).strip());
                default -> survey.silences().put(name, FailureText.of(cause));
            }
        }
    }

    /** Serves a request from an instance with the same settings, and refuses all others. */
    CompletionStage<Bytes> serve(Bytes request, Function<Report, Report> answer) {
        Report report;
        try {
            report = Report.decode(request);
            MemberUrl.list(report.instance().self().peerUrls());
        } catch (RuntimeException e) {
            return refuse("the request is malformed");
        }
        if (!report.token().equals(self.config().get(Flags.INITIAL_CLUSTER_TOKEN))) {
            return refuse("it has another initial-cluster-token");
        }
        remember(report); // a caller with another list of seeds may have data too, so it must prevent a bootstrap
        if (!report.seeds().equals(self.seeds().toString())) {
            return refuse(
                    "it has another initial-cluster, " + self.seeds() + ". To change the seeds, first restart the"
                            + " running instances with the new list, one at a time; in a StatefulSet, change the list before the replicas");
        }
        if (self.isGrowing() && !report.instance().members().isEmpty()) {
            // A member without a leader would exit if it got the record of an unrelated cluster.
            return refuse("it holds another store, which has run alone");
        }
        checkSplit(report);
        return CompletableFuture.completedFuture(answer.apply(report).encode());
    }

    private synchronized void remember(Report report) {
        calls.remove(report.instance().id());
        calls.put(report.instance().id(), new Call(report, millis()));
        if (calls.size() > CALLERS_MAX) {
            calls.remove(calls.keySet().iterator().next());
        }
    }

    /** Returns the last request of each instance that has called within some election timeouts, the oldest first. */
    synchronized List<Report> callers(int elections) {
        return calls.values().stream()
                .filter(call -> millis() - call.millis <= elections * self.electionMillis())
                .map(Call::report)
                .toList();
    }

    /** Returns the latest report of each other instance that has answered or called, by name. */
    SortedMap<String, Report> reports(Survey survey) {
        return survey.withCallers(callers(REPORT_ELECTIONS), state.get());
    }

    private static CompletionStage<Bytes> refuse(String reason) {
        return CompletableFuture.failedFuture(new PeerCallException(Reason.REFUSED, reason));
    }

    long millis() {
        return TimeUnit.NANOSECONDS.toMillis(ports.clock().monotonicNanos());
    }
}
