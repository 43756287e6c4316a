/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.AuthenticateResponse;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.problem.Blame;
import dev.quorate.api.security.PemFiles;
import dev.quorate.api.text.FailureText;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings.Credentials;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ClientSettings;
import dev.quorate.ctl.doctor.Source.Expiry;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.session.Session;
import dev.quorate.security.PemTls;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Queries the endpoints and all members in their member lists concurrently. The calls share one deadline, at which each
 * unanswered call counts as late. Apart from the login, no call goes through the Raft log, so alarms are read from the
 * status responses.
 */
final class Examination {
    private final ClientSettings settings;
    /** A read that had less time than this says nothing about a distant member. */
    private static final long READ_NANOS_MIN = 1_500_000_000;

    private final Console console;
    private final Deadline deadline;
    private final List<X509Certificate> authorities;
    private final CompletableFuture<String> login;
    private final Map<Long, Long> revisions = new ConcurrentHashMap<>(); // highest revision, by cluster id
    private final Map<Long, Long> committed = new ConcurrentHashMap<>(); // the leader's commit index, by cluster id
    // A copy of revisions, taken when the members have been discovered, or after half of the time.
    private final CompletableFuture<Map<Long, Long>> surveyed = new CompletableFuture<>();
    private final Map<List<Long>, CompletableFuture<Blame.Hash>> hashes = new ConcurrentHashMap<>();
    private final Map<String, Supplier<Source>> probes = new LinkedHashMap<>(); // guarded by this
    private final Queue<CompletableFuture<?>> discoveries = new ConcurrentLinkedQueue<>();
    private final Queue<CompletableFuture<?>> questions = new ConcurrentLinkedQueue<>();

    /**
     * Logs in once, and uses that token for all members, since learners accept no login. The login may take half of the
     * time until the deadline, which leaves the other half for the queries.
     */
    Examination(Session session, Console console) throws IOException {
        this.console = console;
        settings = session.settings();
        deadline = session.commandDeadline();
        Credentials user = settings.credentials();
        RemoteServices all = session.client(settings.withToken("")).services().failingWithoutLeader();
        Auth auth = all.withTimeLimit(Duration.ofNanos(deadline.remainingNanos() / 2))
                .auth();
        login = user.password().isEmpty()
                ? CompletableFuture.completedFuture(user.token())
                : auth.authenticate(user.user(), user.password()).thenApply(AuthenticateResponse::token);
        authorities = certificates(settings.channels().tls().authorities());
    }

    Findings run() throws IOException {
        List<Expiry> own = expiries(certificates(settings.channels().tls().cert()));
        ask(settings.endpoints(), true);
        // Wait only for half of the time, so that the other members can still be checked if one hangs.
        await(discoveries, deadline.remainingNanos() / 2);
        surveyed.complete(Map.copyOf(revisions));
        await(discoveries, 0);
        await(questions, 0);
        synchronized (this) {
            List<Source> sources = probes.values().stream().map(Supplier::get).toList();
            return Diagnosis.of(
                    sources,
                    surveyed.join(),
                    own,
                    Instant.ofEpochMilli(console.timer().wallMillis()));
        }
    }

    /** Waits until all pending calls have ended, or only {@code spareNanos} are left until the deadline. */
    private void await(Queue<CompletableFuture<?>> pending, long spareNanos) {
        for (var next = pending.peek(); next != null; next = pending.peek()) {
            CompletableFuture<Boolean> ended = next.handle((value, failure) -> true);
            if (!Client.await(
                    ended.completeOnTimeout(false, deadline.remainingNanos() - spareNanos, TimeUnit.NANOSECONDS))) {
                return;
            }
            pending.remove();
        }
    }

    private synchronized void ask(List<String> addresses, boolean given) {
        addresses.forEach(address -> probes.computeIfAbsent(Source.plain(address), plain -> ask(address, given)));
    }

    /** Starts all queries to one address. The returned supplier collects the answers that have arrived so far. */
    private Supplier<Source> ask(String address, boolean given) {
        var remote = login.exceptionally(failure -> "").thenCompose(token -> onThread(() -> connect(address, token)));
        var status = remote.thenCompose(services -> services.maintenance().status())
                .exceptionallyCompose(failure -> login.thenCompose(token -> CompletableFuture.failedFuture(failure)));
        var cluster =
                status.thenApply(answer -> admit(answer, given, remote.join()).cluster());
        var members = cluster.thenCompose(service -> service.memberList(false))
                .thenApplyAsync(this::follow, Examination::start);
        var readBegan = members.thenApply(_ -> console.timer().monotonicNanos());
        var read = members.thenCompose(_ -> read(cluster.join(), status.join()));
        // This linearizable read begins after the members have reported their revisions. Afterwards, the member must
        // have reached the highest of those revisions, unless its data differs.
        var current = read.thenCombine(surveyed, (list, all) -> cluster.join())
                .thenCompose(service -> read(service, status.join()))
                .thenCompose(list -> remote.join().maintenance().status());
        // A single member has no peer to compare with, so it is not asked for a hash.
        var hash = current.thenCompose(answer -> members.join().size() == 1
                ? CompletableFuture.completedFuture(null)
                : hash(answer.header(), remote.join()));
        var lag = cluster.thenCombine(
                        surveyed, (service, all) -> committedIn(status.join().header()))
                .thenCompose(index ->
                        remote.join().maintenance().status().thenApply(later -> index - later.raftAppliedIndex()));
        Map<String, List<Expiry>> chains = new ConcurrentHashMap<>();
        var stall = onThread(() -> get(address, "/livez", "", chains).strip().replaceFirst("^ok$", ""));
        // The status shows that the member has applied the login. Without it, the list only lacks its details.
        var list = status.handle((answer, failure) ->
                        failure == null ? login.exceptionally(none -> "").join() : "")
                .completeOnTimeout("", deadline.remainingNanos() / 2, TimeUnit.NANOSECONDS)
                .thenCompose(token -> onThread(() -> ProblemPage.parse(get(address, "/problems", token, chains))));
        var early = metrics(address, chains);
        // The member may install a snapshot before it gives its hash, which changes the origin in its metrics.
        var late = early.thenCompose(any -> hash).thenCompose(one -> one == null ? early : metrics(address, chains));
        discoveries.add(members);
        questions.addAll(List.of(hash, lag, early, late, stall, list));
        return () -> {
            Map<Check, String> gaps = new EnumMap<>(Check.class);
            StatusResponse known =
                    answer(status, gaps, Check.VERSIONS, Check.ALARMS).orElse(null);
            String silence = silence(failure(remote), gaps);
            answerRead(read, readBegan, known != null, gaps);
            var page = failure(late).isEmpty() ? late : early;
            var own = page.thenCompose(samples -> requireOwn(samples, known));
            boolean listed =
                    failure(list).isEmpty() && (page.isCompletedExceptionally() || !own.isCompletedExceptionally());
            if (Source.LATE.equals(failure(list))) {
                gaps.put(Check.TASKS, Source.LATE);
            }
            return new Source(
                    address,
                    given,
                    silence,
                    known,
                    answer(members, gaps, Check.MEMBERS).orElse(List.of()),
                    answer(hash, gaps, Check.HASHES).orElse(null),
                    answer(lag, gaps, Check.LAG).orElse(0L),
                    answer(own, gaps, Check.MEMORY, Check.HISTORY, Check.DISK, Check.BACKUP, Check.SETTINGS)
                            .orElse(Samples.parse("")),
                    answer(stall, gaps, Check.STALL).orElse(""),
                    chains.getOrDefault(address, List.of()),
                    gaps,
                    failure(current).isEmpty() && known != null && known.leader() != 0
                            ? current.join().header().revision()
                            : 0,
                    listed ? list.join() : null);
        };
    }

    /** The read is linearizable if the member knows a leader. */
    private static CompletableFuture<?> read(Cluster member, StatusResponse status) {
        return member.memberList(status.leader() != 0);
    }

    private void answerRead(
            CompletableFuture<?> read, CompletableFuture<Long> beganNanos, boolean hasStatus, Map<Check, String> gaps) {
        answer(read, gaps, Check.QUORUM);
        long now = console.timer().monotonicNanos();
        if (!read.isDone()
                && hasStatus
                && now - beganNanos.exceptionally(_ -> now).getNow(now) < READ_NANOS_MIN) {
            gaps.put(Check.QUORUM, Source.HURRIED);
        }
    }

    private CompletableFuture<Samples> metrics(String address, Map<String, List<Expiry>> chains) {
        return onThread(() -> Samples.parse(get(address, "/metrics", "", chains)));
    }

    private static CompletableFuture<Samples> requireOwn(Samples samples, @Nullable StatusResponse status) {
        return status == null || samples.memberId() == status.header().memberId()
                ? CompletableFuture.completedFuture(samples)
                : CompletableFuture.failedFuture(new IOException("/metrics is that of another server"));
    }

    /** Returns why an address has not answered; empty if it has. */
    private static String silence(String connectionFailure, Map<Check, String> gaps) {
        return connectionFailure.isEmpty() && Source.LATE.equals(gaps.get(Check.VERSIONS))
                ? Source.LATE
                : connectionFailure;
    }

    private RemoteServices connect(String address, String token) throws IOException {
        Client client = Client.create(settings.withEndpoint(address).withToken(token), warning -> {});
        console.resources().add(client::close);
        // Connect first: a failed connection is reported at once, whereas a call would be retried.
        Client.await(client.services().channel());
        return client.services();
    }

    /**
     * Records the revision of a member, and the commit index of a leader. Throws if an address from a member list leads
     * to a cluster to which none of the user's endpoints belongs.
     */
    private RemoteServices admit(StatusResponse status, boolean given, RemoteServices services) {
        ResponseHeader header = status.header();
        if (!given && !revisions.containsKey(header.clusterId())) {
            throw new IllegalStateException(Source.FOREIGN);
        } else if (status.leader() == header.memberId()) {
            committed.merge(header.clusterId(), status.raftIndex(), Math::min);
        }
        revisions.merge(header.clusterId(), header.revision(), Math::max);
        return services;
    }

    private long committedIn(ResponseHeader header) {
        return Optional.ofNullable(committed.get(header.clusterId()))
                .orElseThrow(() -> new IllegalStateException("no leader has answered"));
    }

    private List<Member> follow(MemberListResponse list) {
        list.members().forEach(member -> ask(member.clientUrls(), false));
        return list.members();
    }

    private CompletableFuture<Blame.Hash> hash(ResponseHeader member, RemoteServices services) {
        Long revision = surveyed.join().get(member.clusterId());
        return revision == null
                ? CompletableFuture.failedFuture(new IOException(Source.LATE))
                : hashes.computeIfAbsent(
                        List.of(member.clusterId(), member.memberId()),
                        once -> Client.hashKeys(
                                services.kv(), services.maintenance(), revision, member.revision() == revision));
    }

    private String get(String address, String path, String token, Map<String, List<Expiry>> chains) throws IOException {
        var page = settings.channels()
                .get(address, path, token, console.resources()::add, chain -> chains.put(address, expiries(chain)));
        if (page.status() != 200 && !page.body().contains("[-]")) { // "[-]" marks a failed health check
            throw new IOException(path + " has the status " + page.status());
        }
        return page.body();
    }

    /**
     * Returns the expiry of each certificate in a chain, and of the CA that has issued it. The CA bundle may also hold
     * unrelated CAs and older certificates of that CA, which are ignored.
     */
    private List<Expiry> expiries(List<X509Certificate> chain) {
        var issuers =
                chain.stream().map(X509Certificate::getIssuerX500Principal).toList();
        Optional<Expiry> authority = authorities.stream()
                .filter(one -> issuers.contains(one.getSubjectX500Principal()))
                .map(Expiry::of)
                .max(Comparator.comparing(Expiry::notAfter));
        return Stream.concat(chain.stream().map(Expiry::of), authority.stream()).toList();
    }

    private static List<X509Certificate> certificates(String file) throws IOException {
        return file.isEmpty() ? List.of() : PemFiles.certificates(file, PemTls.readForCommand(file));
    }

    private static void start(Runnable work) {
        Thread thread = new Thread(work, "doctor");
        thread.setDaemon(true);
        thread.start();
    }

    private static <T> CompletableFuture<T> onThread(Callable<T> work) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return work.call();
                    } catch (Exception e) {
                        throw new CompletionException(e);
                    }
                },
                Examination::start);
    }

    /** Returns the answer to a query. If there is none, records the reason in {@code gaps} for each given check. */
    private static <T> Optional<T> answer(CompletableFuture<T> question, Map<Check, String> gaps, Check... checks) {
        String failure = failure(question);
        Stream.of(checks).filter(check -> !failure.isEmpty()).forEach(check -> gaps.put(check, failure));
        return failure.isEmpty() ? Optional.ofNullable(question.join()) : Optional.empty();
    }

    private static String failure(CompletableFuture<?> question) {
        return question.handle((value, e) -> e == null ? "" : FailureText.of(EtcdException.causeOf(e)))
                .getNow(Source.LATE);
    }
}
