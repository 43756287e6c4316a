/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.log.Logs;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.server.autopilot.Instance.Stage;
import dev.quorate.server.node.Position;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Both sides of the call between instances, and the log of what this one waits for. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class SeedCalls {
    private static final Logger LOG = Logs.of(SeedCalls.class);
    private static final long LOG_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final int PROBLEM_ELECTIONS = 15;
    private static final int REPORT_ELECTIONS = 5;
    private static final int CALLERS_MAX = 256;
    private static final String RECOVER =
            "run \"quoratectl recover\" on an instance that has data, see docs/operators/disaster-recovery.md";

    /** Calls whatever instance is at a URL. */
    @FunctionalInterface
    public interface Network {
        /** Returns the response; fails with a {@link PeerCallException}, at the latest after the timeout. */
        CompletionStage<Bytes> ask(String url, Bytes request, long timeoutNanos);
    }

    final LocalInstance self;
    final Clock clock;
    final ScheduledExecutorService timer;
    final Actions actions;
    final Problems problems;
    private final Network network;
    private final Consumer<String> waitListener;
    private volatile Supplier<Report> state;
    private @Nullable Long logNanos; // of the next line; confined to the timer
    private String logged = "";
    private volatile List<Problem> waiting = List.of();
    private final Map<Long, Call> calls = new LinkedHashMap<>(); // by member id, the oldest first; guarded by this

    private record Call(Report report, long millis) {}

    /** @param waitListener receives what the instance waits for, after each round */
    public SeedCalls(
            LocalInstance self,
            Network network,
            Actions actions,
            Clock clock,
            ScheduledExecutorService timer,
            Consumer<String> waitListener) {
        this.self = self;
        this.network = network;
        this.clock = clock;
        this.timer = timer;
        this.waitListener = waitListener;
        this.actions = actions;
        problems = new Problems(
                actions.metrics(), clock, TimeUnit.MILLISECONDS.toNanos(PROBLEM_ELECTIONS * self.electionMillis()));
        state = () -> new Report(self.now(), new Report.Status(false, true, false));
    }

    /** Sets the source of what this instance tells the other ones about itself. */
    void reportWith(Supplier<Report> source) {
        state = source;
    }

    public LocalInstance self() {
        return self;
    }

    /** Asks all other seeds at once, and passes the result to a task on the timer. This is also the request to join. */
    void survey(Consumer<SeedResponses> then) {
        survey(List.of(), then);
    }

    /** Also asks further URLs. An answer from there counts like a call, and a refusal like that of a seed. */
    void survey(List<String> further, Consumer<SeedResponses> then) {
        Bytes request = state.get()
                .asRequest(self.seeds().toString(), self.config().cluster().token())
                .encode();
        SeedResponses survey = new SeedResponses(new TreeMap<>(), new TreeMap<>(), new TreeMap<>());
        List<CompletableFuture<?>> calls = new ArrayList<>();
        self.seeds().members().forEach((name, urls) -> {
            if (!name.equals(self.config().name())) {
                calls.add(ask(urls, request)
                        .thenApply(Report::decode)
                        .whenComplete((answer, failure) -> add(survey, name, answer, failure))
                        .toCompletableFuture());
            }
        });
        for (String url : further) {
            calls.add(ask(List.of(url), request)
                    .thenAccept(answer -> remember(Report.decode(answer)))
                    .whenComplete((none, failure) -> add(survey, url, null, failure))
                    .toCompletableFuture());
        }
        CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .whenComplete((all, failure) -> timer.execute(() -> {
                    List<Report> reports = Stream.concat(survey.answers().values().stream(), Stream.of(state.get()))
                            .toList();
                    survey.answers().replaceAll((name, answer) -> answer.checkedAgainst(reports));
                    survey.answers().values().forEach(this::checkSplit);
                    then.accept(survey);
                }));
    }

    private void checkSplit(Report other) {
        Report own = state.get();
        if (own.isSplitFrom(other)) {
            problems.report(ProblemCode.AUTOPILOT_SPLIT_BRAIN.of(
                    other.instance().self().name(),
                    "there is a split brain: a forced recovery or a restore separates the history of this instance (cluster id "
                            + Long.toHexString(own.instance().clusterId()) + ") from that of "
                            + other.instance().self().name() + " ("
                            + Long.toHexString(other.instance().clusterId())
                            + "), and each may have writes that the other lacks"));
        }
    }

    private CompletionStage<Bytes> ask(List<String> urls, Bytes request) {
        CompletionStage<Bytes> first =
                network.ask(urls.get(0), request, TimeUnit.MILLISECONDS.toNanos(2 * self.electionMillis()));
        return urls.size() == 1 ? first : first.exceptionallyCompose(e -> ask(urls.subList(1, urls.size()), request));
    }

    private synchronized void add(
            SeedResponses survey, String name, @Nullable Report answer, @Nullable Throwable failure) {
        if (answer != null && answer.instance().self().name().equals(name)) {
            survey.answers().put(name, answer);
        } else if (answer != null) {
            survey.silences()
                    .put(name, "its URL leads to " + answer.instance().self().name());
        } else if (failure != null) {
            Throwable cause = EtcdException.causeOf(failure);
            switch (cause instanceof PeerCallException known ? known.reason() : Reason.UNREACHABLE) {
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
        if (!report.token().equals(self.config().cluster().token())) {
            return refuse("it has another initial-cluster-token");
        }
        remember(report); // also during a change of the seeds, a caller may have data
        if (!report.seeds().equals(self.seeds().toString())) {
            return refuse(
                    "it has another initial-cluster, " + self.seeds() + ". To change the seeds, first restart the"
                            + " running instances with the new list, one at a time; in a StatefulSet, change the list before the replicas");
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

    /**
     * Returns the latest report of each other instance, by name. A seed that is about to recover may only have called.
     */
    SortedMap<String, Report> reports(SeedResponses survey) {
        SortedMap<String, Report> all = new TreeMap<>();
        callers(REPORT_ELECTIONS)
                .forEach(caller -> all.put(caller.instance().self().name(), caller));
        all.putAll(survey.answers());
        all.remove(self.config().name());
        return all;
    }

    private static CompletionStage<Bytes> refuse(String reason) {
        return CompletableFuture.failedFuture(new PeerCallException(Reason.REFUSED, reason));
    }

    /** Reports a wait for the seeds of a survey. */
    void waitFor(String goal, SeedResponses survey) {
        String remedy = "";
        if (survey.answers().values().stream().anyMatch(state.get()::isSplitFrom)) {
            remedy = "This is a split brain: " + ProblemCode.AUTOPILOT_SPLIT_BRAIN.remedy();
        } else if (!survey.silences().isEmpty()) {
            remedy = "Start the seeds that do not answer; a StatefulSet needs podManagementPolicy: Parallel, and its"
                    + " Service publishNotReadyAddresses: true"
                    + (self.now().hasData() ? ". If a majority is lost for good, " + RECOVER : "");
        } else if (survey.isComplete() && hasOnlyRemovedSeeds(survey)) {
            remedy = "No seed is a member any more, but a removed one has data. Give a seed its directory back, or "
                    + RECOVER;
        } else if (survey.isComplete() && lacksMajority(survey) && haveEmptyLogs(survey)) {
            remedy =
                    "No seed has received any data, and a majority of the seeds has no data. Give a seed its directory back,"
                            + " or stop all seeds, move their data dirs away, and start them again";
        } else if (survey.isComplete() && lacksMajority(survey)) {
            remedy = "A majority of the seeds has no data. Give them their directories back, or " + RECOVER;
        } else if (survey.isComplete()
                && survey.answers().isEmpty()
                && self.now().hasData()) {
            remedy = "This is the only seed. Start the other voters; if they are lost for good, " + RECOVER;
        }
        waitFor(goal + ": " + survey.describe(), remedy);
    }

    private boolean hasOnlyRemovedSeeds(SeedResponses survey) {
        Stream<Instance> own = self.isSeed() ? Stream.of(self.now()) : Stream.of();
        List<Stage> stages =
                Stream.concat(own, survey.instances()).map(Instance::stage).toList();
        return stages.contains(Stage.REJOINING) && !stages.contains(Stage.MEMBER);
    }

    private boolean haveEmptyLogs(SeedResponses survey) {
        return Stream.concat(survey.instances(), Stream.of(state.get().instance()))
                .allMatch(one ->
                        !one.hasData() || Position.START.equals(one.history().end()));
    }

    private boolean lacksMajority(SeedResponses survey) {
        List<Instance> members = Stream.concat(
                        survey.instances(), Stream.of(state.get().instance()))
                .filter(seed -> seed.stage() == Stage.MEMBER
                        && self.seeds().members().containsKey(seed.self().name()))
                .toList();
        return survey.withLeader().findAny().isEmpty()
                && !members.isEmpty()
                && members.stream()
                        .allMatch(one -> members.stream()
                                        .filter(seed -> seed.votes() && seed.clusterId() == one.clusterId())
                                        .count()
                                <= self.seeds().members().size() / 2);
    }

    void waitFor(String goal) {
        waitFor(goal, "");
    }

    /** Reports a wait. It counts after three election timeouts, and is logged again only if its text changes. */
    void waitFor(String goal, String remedy) {
        String text = goal + (remedy.isEmpty() || goal.endsWith(": ") ? "" : ". ") + remedy;
        waitListener.accept(text);
        long now = clock.monotonicNanos();
        if (logNanos == null) {
            logNanos = now + Math.min(LOG_NANOS, TimeUnit.MILLISECONDS.toNanos(3 * self.electionMillis()));
        } else if (now - logNanos >= 0 && !text.equals(logged)) {
            logNanos = now + LOG_NANOS;
            logged = text;
            LOG.atWarn()
                    .addKeyValue("name", self.config().name())
                    .addKeyValue("for", text)
                    .log("autopilot waits");
        }
        if (!logged.isEmpty()) {
            Problem wait = ProblemCode.AUTOPILOT_WAITS.of("the autopilot waits for " + goal);
            waiting = List.of(remedy.isEmpty() ? wait : wait.withRemedy(remedy));
        }
    }

    /** Returns the wait, and the states that only an operator can end. */
    public List<Problem> currentProblems() {
        return Stream.concat(waiting.stream(), problems.current().stream()).toList();
    }

    long millis() {
        return TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos());
    }

    void endWait() {
        if (!logged.isEmpty()) {
            LOG.atInfo().addKeyValue("name", self.config().name()).log("autopilot waits no longer");
        }
        logNanos = null;
        logged = "";
        waiting = List.of();
    }
}
