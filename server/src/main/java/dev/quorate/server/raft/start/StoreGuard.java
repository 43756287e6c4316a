/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.Member;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.membership.MemberIds;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.raft.MemberAssembly;
import dev.quorate.server.raft.start.StoreClaim.Kind;
import dev.quorate.server.raft.start.StoreClaim.Reaction;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps a member from beginning to serve beside a plain store, and reports a listed peer that holds another store.
 * Every member answers. Only members without the autopilot ask, because the autopilot has its own calls.
 * {@link StoreCheck} decides. Thread-safe.
 *
 * <p>An embedded member asks for as long as it runs, and its startup waits for all peers. A server stays close to etcd:
 * it asks only if it is about to bootstrap or has a plain store, and only until it serves. It takes a peer that has not
 * answered within one timeout for absent.
 */
final class StoreGuard implements AutoCloseable, ProblemList.Journal {
    /** The request and the response are a {@link StoreClaim}. Every member of Quorate answers any request. */
    static final String CALL = "store";

    private static final Logger LOG = Logs.of(StoreGuard.class);
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long STARTING_MILLIS = 500;
    private static final long SERVING_MILLIS = 5_000;
    private static final long REPORT_NANOS = TimeUnit.MILLISECONDS.toNanos(3 * SERVING_MILLIS);
    private static final int REPORTS_MAX = 16;

    private final LaunchSettings settings;
    private final List<String> urls;
    private final RemoteMembers remote;
    private final Environment environment;
    private final Peers peers;
    private final Member member;
    private final CompletableFuture<Void> cleared = new CompletableFuture<>();
    private final Map<String, CompletableFuture<Answer>> calls = new ConcurrentHashMap<>(); // the latest, by URL
    private final StoreCheck check; // guarded by this, like the following fields
    private final Map<String, Long> otherStores = new HashMap<>(); // when each was last seen, by name
    private final Map<String, StoreClaim> answers = new HashMap<>(); // the latest, by URL
    private boolean admitted;
    private volatile boolean closed;

    /** @param founders the initial members if this member has not been in an election, and otherwise none */
    StoreGuard(
            StoredMember stored, Set<Long> founders, RemoteMembers remote, MemberAssembly.Ports ports, Member member) {
        this.remote = remote;
        this.member = member;
        settings = member.settings().launch();
        MemberConfig config = settings.config();
        peers = ports.peers();
        environment = ports.environment();
        List<String> listed = config.get(Flags.AUTOPILOT)
                ? List.of()
                : config.seeds().members().entrySet().stream()
                        .filter(seed -> !seed.getKey().equals(config.name()))
                        .flatMap(seed -> seed.getValue().stream())
                        .filter(url ->
                                !config.get(Flags.INITIAL_ADVERTISE_PEER_URLS).contains(url))
                        .distinct()
                        .toList();
        Kind kind = listed.isEmpty() || config.get(Flags.FORCE_NEW_CLUSTER)
                ? Kind.MEMBER
                : kindOf(stored, founders, settings.embedded());
        StoreClaim own = claim(config, kind, stored.identity());
        boolean listens = !config.get(Flags.LISTEN_PEER_URLS).isEmpty();
        if (settings.embedded() && !listens && kind == Kind.STARTING_PLAIN) { // the others could not find it
            throw new BootException("data dir " + config.get(Flags.DATA_DIR) + " holds a store that has run alone, and"
                    + " its name " + config.name() + " is not in initial-cluster. To grow this store into the cluster,"
                    + " set name to one of " + config.seeds().members().keySet() + ", and start all with"
                    + " autopilot=true. To keep it apart, remove initial-cluster");
        }
        urls = listens && (settings.embedded() || !own.serves()) ? listed : List.of();
        check = new StoreCheck(urls.isEmpty() ? own.serving() : own, urls, settings.embedded());
    }

    private static Kind kindOf(StoredMember stored, Set<Long> founders, boolean embedded) {
        WalContent log = stored.content();
        if (founders.size() > 1) {
            return Kind.EMPTY;
        }
        if (log == null) {
            return Kind.MEMBER;
        }
        boolean foundedAlone = log.clusterId() == MemberIds.ofCluster(List.of(log.memberId()));
        // Only a restore writes a snapshot before the first election. A torn first write can lack the other founders.
        boolean plain = embedded
                ? (foundedAlone || log.state().term() > 1)
                        && stored.survivorLog(log).knowsNoPeer()
                : foundedAlone
                        && log.snapshot().term() != 1
                        && stored.survivorLog(log).isPlain();
        return plain ? Kind.STARTING_PLAIN : Kind.MEMBER;
    }

    private static StoreClaim claim(MemberConfig config, Kind kind, ClusterBootstrap.Identity ids) {
        String name = config.name() + " at " + String.join(",", config.get(Flags.INITIAL_ADVERTISE_PEER_URLS));
        return new StoreClaim(kind, ids.clusterId(), ids.memberId(), new SecureRandom().nextLong(), name);
    }

    /**
     * Answers on the port at which the autopilot waits, if that is for a plain store to grow: only it has no record.
     */
    static void answerWhileGrowing(MemberConfig config, PeerCalls calls) {
        if (DataDir.holdsLog(config) && !DataDir.hasAutopilotRecord(config.get(Flags.DATA_DIR))) {
            Bytes own = claim(config, Kind.PLAIN, new ClusterBootstrap.Identity(0, 0))
                    .encode();
            calls.handle(CALL, request -> CompletableFuture.completedFuture(own));
        }
    }

    /** Refuses a new member before it has written anything, if the member list of a peer is that of a plain store. */
    static void refuseIfPlain(LaunchSettings settings, dev.quorate.api.model.Member peer, RemoteMembers.Found found) {
        String name = peer.name() + " at " + String.join(",", peer.peerUrls());
        if (StoreClaim.of(name, found.clusterId(), found.members()).kind() == Kind.PLAIN) {
            throw refusal(settings, Kind.EMPTY, name);
        }
    }

    /**
     * Refuses the data of one listed member under the settings of another one. It would vote with the id of the first,
     * but without its later votes and writes. The autopilot has its own check.
     */
    static void refuseIfMisplaced(StoredMember stored) {
        MemberConfig config = stored.config();
        WalContent log = stored.content();
        if (log == null
                || config.get(Flags.AUTOPILOT)
                || config.get(Flags.FORCE_NEW_CLUSTER)
                || config.seeds().members().size() < 2) {
            return;
        }
        Map<Long, List<String>> members = stored.survivorLog(log).peerUrls();
        List<String> owner = members.getOrDefault(log.memberId(), List.of());
        List<String> own = config.get(Flags.INITIAL_ADVERTISE_PEER_URLS);
        if (!Collections.disjoint(owner, own)
                || members.values().stream().allMatch(other -> Collections.disjoint(other, own))) {
            return;
        }
        config.seeds().members().forEach((name, listed) -> {
            if (!name.equals(config.name()) && !Collections.disjoint(listed, owner)) {
                throw new BootException("data dir " + config.get(Flags.DATA_DIR) + " belongs to member " + name + " at "
                        + String.join(",", owner) + ", but this instance has the settings of member " + config.name()
                        + ". Start " + config.name() + " on its own data dir. If that is lost, replace the member with"
                        + " \"member remove\" and \"member add\", and start it on an empty data dir with"
                        + " initial-cluster-state=existing");
            }
        });
    }

    /**
     * Called before the peer transport starts.
     *
     * @return completes when the member may take part in Raft, which is not before {@code admission}
     */
    CompletableFuture<Void> install(CompletableFuture<Void> admission, StartWaits waits) {
        peers.calls().handle(CALL, request -> CompletableFuture.completedFuture(answer(request)));
        environment.problems().watch(this::problems, this);
        if (own().serves()) {
            return admission;
        }
        waits.describeBy(this::awaited);
        var _ = admission.thenRun(this::admit);
        return cleared;
    }

    /** Called when the peer transport listens. */
    void start() {
        urls.forEach(url -> askAfter(own().serves() ? STARTING_MILLIS : 0, url));
    }

    private synchronized String awaited() {
        List<String> pending = admitted || settings.embedded() ? check.pending() : List.of();
        List<String> named = pending.stream()
                .map(url -> answers.containsKey(url) && check.own().isBeside(answers.get(url))
                        ? url + " (it belongs to another cluster)"
                        : url)
                .toList();
        String remedy = check.own().kind() == Kind.STARTING_PLAIN
                ? "To grow this store into a cluster, start all instances with autopilot=true; otherwise remove initial-cluster"
                : "Start all instances of initial-cluster, with the same list and token";
        return pending.isEmpty()
                ? ""
                : "an answer from " + String.join(" and ", named) + " on which store is there"
                        + (settings.embedded() ? ". " + remedy : "");
    }

    private synchronized StoreClaim own() {
        return check.own();
    }

    private synchronized void admit() {
        admitted = true;
        maybeServe();
    }

    private void maybeServe() {
        if (admitted && check.tryServe()) {
            cleared.complete(null);
        }
    }

    private synchronized Bytes answer(Bytes request) {
        try {
            StoreClaim caller = StoreClaim.decode(request);
            act(check.called(caller), caller);
        } catch (IllegalArgumentException malformed) {
            LOG.debug("ignoring a malformed description of a peer's store");
        }
        return check.own().encode();
    }

    private void ask(String url) {
        StoreClaim own;
        int round;
        boolean waits;
        synchronized (this) {
            own = check.own();
            round = check.round();
            waits = !answers.containsKey(url) || !answers.get(url).serves(); // it may be unable to call this member
        }
        if (own.serves() && !settings.embedded()) {
            return;
        } else if (own.serves() && !waits && isConnected(url)) {
            askAfter(SERVING_MILLIS, url);
            return;
        }
        CompletableFuture<StoreClaim> claim = CompletableFuture.completedFuture(own.encode())
                .thenCompose(request -> call(url, CALL, request))
                .thenApply(answer -> StoreClaim.decode(answer.body()))
                .exceptionallyComposeAsync(
                        failure -> isRejection(failure) ? askForMembers(url) : CompletableFuture.failedFuture(failure),
                        task -> later(0, task)); // a call must not begin on the thread of another one
        // A transport may grant the timeout to the connection and to each call.
        var _ = (settings.embedded() ? claim : claim.orTimeout(TIMEOUT_NANOS, TimeUnit.NANOSECONDS))
                .whenComplete((answer, failure) -> later(0, () -> finish(url, round, answer)));
    }

    private CompletableFuture<StoreClaim> askForMembers(String url) {
        return call(url, PeerCallNames.MEMBERS, Bytes.EMPTY)
                .thenApply(list -> StoreClaim.of(url, list.clusterId(), MemberRecords.decodeList(list.body())));
    }

    private boolean isConnected(String url) {
        return member.membership().members().stream()
                .anyMatch(peer ->
                        peer.peerUrls().contains(url) && peers.transport().connectedNanos(peer.id()) >= 0);
    }

    private CompletableFuture<Answer> call(String url, String name, Bytes request) {
        CompletableFuture<Answer> call = remote.send(url, name, request, TIMEOUT_NANOS);
        calls.put(url, call);
        if (closed) {
            call.cancel(false);
        }
        return call;
    }

    private synchronized void finish(String url, int round, @Nullable StoreClaim answer) {
        if (answer != null) {
            answers.put(url, answer);
            act(check.answered(url, round, answer), answer);
        } else {
            answers.remove(url);
            boolean hasOtherUrl = settings.config().seeds().members().values().stream()
                    .anyMatch(same -> same.contains(url) && same.stream().anyMatch(answers::containsKey));
            check.unanswered(url, round, hasOtherUrl);
        }
        boolean starting = !check.own().serves();
        maybeServe();
        askAfter(starting ? STARTING_MILLIS : SERVING_MILLIS, url);
    }

    private static boolean isRejection(Throwable failure) {
        return reasonOf(failure) == Reason.NOT_HANDLED || reasonOf(failure) == Reason.REFUSED;
    }

    private static @Nullable Reason reasonOf(@Nullable Throwable failure) {
        return failure != null && EtcdException.causeOf(failure) instanceof PeerCallException known
                ? known.reason()
                : null;
    }

    private void act(Reaction reaction, StoreClaim other) {
        if (reaction == Reaction.YIELD) {
            BootException refusal = refusal(settings, check.own().kind(), other.name());
            if (cleared.completeExceptionally(refusal)) {
                later(0, () -> environment.faults().fail(refusal));
            }
        } else if (reaction == Reaction.REPORT
                && (otherStores.size() < REPORTS_MAX || otherStores.containsKey(other.name()))) {
            otherStores.put(other.name(), environment.clock().monotonicNanos());
        }
    }

    private static BootException refusal(LaunchSettings settings, Kind own, String other) {
        MemberConfig config = settings.config();
        String autopilot = settings.embedded() ? "autopilot=true" : "--autopilot";
        String self = config.name() + " in data dir " + config.get(Flags.DATA_DIR);
        if (own == Kind.EMPTY) {
            return new BootException(self + " would bootstrap a second store beside " + other + ", which holds a store"
                    + " that has run alone. To grow that store into the cluster, stop all instances, and start all with "
                    + autopilot);
        }
        return new BootException(self + " holds a store that has run alone, but " + other + " holds another store, and"
                + " stores cannot be merged. To grow this store into the cluster, stop all instances, move the data"
                + " dirs of the others to a safe place, and start all with " + autopilot + ". To keep the other store,"
                + " move this data dir away. To keep both apart, remove initial-cluster");
    }

    private synchronized List<Problem> problems() {
        long now = environment.clock().monotonicNanos();
        otherStores.values().removeIf(seen -> now - seen > REPORT_NANOS);
        return otherStores.keySet().stream()
                .map(other -> ProblemCode.MEMBERS_OTHER_STORE.of(
                        other, "shares an initial cluster with " + other + ", which holds another store"))
                .toList();
    }

    @Override
    public void begun(Problem problem) {
        LOG.atError()
                .addKeyValue("code", problem.code())
                .addKeyValue("error", problem.cause())
                .addKeyValue("remedy", problem.remedy())
                .log("split brain: two stores can grant the same lock");
    }

    private void askAfter(long millis, String url) {
        later(millis, () -> ask(url));
    }

    private void later(long millis, Runnable task) {
        try {
            if (!closed) {
                environment.timer().schedule(task, millis, TimeUnit.MILLISECONDS);
            }
        } catch (RejectedExecutionException stopped) {
            closed = true;
        }
    }

    @Override
    public void close() {
        closed = true;
        calls.values().forEach(call -> call.cancel(false));
    }
}
