/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.problem.MemberReport;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCalls;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;

/**
 * Collects the problems, version and size of all members, by calls between peers. Needs no quorum. Thread-safe.
 *
 * <p>A peer port may be open to any client, so the details of problems never leave their member. The request names the
 * cluster and the member, since another process may listen at a member's URL. The response is a protobuf message with
 * the version (1), the size (2) and the problems (3). A problem is a list of strings; later releases may append more.
 */
@API(status = API.Status.INTERNAL)
public final class PeerReports {
    /** Name of the call between peers. */
    public static final String CALL = "report";

    private static final long TIMEOUT_MILLIS = 2000;
    private static final int RESPONSE_BYTES_MAX = 1 << 20;
    private static final int FAILURE_LENGTH_MAX = 300;
    private static final String VERSION = // the launchers set it, an embedding program does not
            System.getProperty("quorate.version", "etcd API " + EtcdVersion.SERVER);

    private final Roster roster;
    private final PeerCalls calls;
    private final MemberSettings settings;
    private final Environment environment;
    private final LongSupplier sizeBytes;
    private final Map<Long, CompletableFuture<MemberReport>> latest = new HashMap<>(); // guarded by this

    public PeerReports(
            Roster roster, PeerCalls calls, MemberSettings settings, Environment environment, LongSupplier sizeBytes) {
        this.roster = roster;
        this.calls = calls;
        this.settings = settings;
        this.environment = environment;
        this.sizeBytes = sizeBytes;
    }

    /** Returns one report per member, with this member's first. Only that one can have details. Never fails. */
    public synchronized CompletableFuture<List<MemberReport>> collect(boolean details) {
        long ownId = settings.memberId();
        List<Long> others = roster.callable().stream()
                .map(member -> member.id())
                .filter(id -> id != ownId)
                .toList();
        latest.keySet().retainAll(others);
        CompletableFuture<MemberReport> late = new AsyncDelays(environment.timer())
                .afterMillis(TIMEOUT_MILLIS)
                .thenCompose(elapsed ->
                        CompletableFuture.failedFuture(new IllegalStateException("its checks have timed out")));
        List<CompletableFuture<MemberReport>> all = new ArrayList<>();
        all.add(own(details).applyToEither(late, first -> first).exceptionally(failure -> notChecked(ownId, failure)));
        // Callers share a pending call. Otherwise they could use up the connections to a peer, which also renew leases.
        others.forEach(id ->
                all.add(latest.compute(id, (same, call) -> call == null || call.isDone() ? ask(id) : call)));
        return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> all.stream().map(CompletableFuture::join).toList());
    }

    /** Serves the call of a peer. */
    public CompletableFuture<Bytes> answer(Bytes request) {
        return request.equals(request(settings.memberId()))
                ? own(false).thenApply(PeerReports::encode)
                : CompletableFuture.failedFuture(
                        new PeerCallException(Reason.REFUSED, "another member answers at its peer URL"));
    }

    private Bytes request(long id) {
        return Bytes.utf8(Long.toHexString(settings.clusterId()) + " " + Long.toHexString(id));
    }

    private CompletableFuture<MemberReport> own(boolean details) {
        return CompletableFuture.completedFuture(environment.problems())
                .thenApplyAsync(
                        list -> new MemberReport(
                                settings.memberId(),
                                VERSION,
                                sizeBytes.getAsLong(),
                                details ? list.pollWithDetails() : list.poll(),
                                ""),
                        environment.pools().diskReads());
    }

    private CompletableFuture<MemberReport> ask(long id) {
        return calls.call(id, CALL, request(id), TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS))
                .thenApply(response -> decode(id, response))
                .exceptionally(failure -> notChecked(id, failure))
                .toCompletableFuture();
    }

    private static MemberReport notChecked(long id, Throwable failure) {
        String why = EtcdException.causeOf(failure) instanceof PeerCallException known
                        && known.reason() == Reason.NOT_HANDLED
                ? "it runs etcd"
                : FailureText.of(failure);
        return new MemberReport(id, "", 0, List.of(), why.substring(0, Math.min(why.length(), FAILURE_LENGTH_MAX)));
    }

    private static Bytes encode(MemberReport report) {
        ProtoWriter out = new ProtoWriter().string(1, report.version()).varint(2, report.sizeBytes());
        for (Problem one : report.problems()) {
            int mark = out.begin(3);
            List.of(
                            one.code(),
                            one.subject(),
                            one.cause(),
                            one.remedy(),
                            one.since().toString(),
                            Objects.toString(one.ended(), ""))
                    .forEach(text -> out.stringAlways(1, text));
            out.end(mark);
        }
        return out.toBytes();
    }

    private static MemberReport decode(long id, Bytes response) {
        String version = "";
        long size = 0;
        List<Problem> problems = new ArrayList<>();
        for (ProtoReader in = new ProtoReader(response); response.length() <= RESPONSE_BYTES_MAX && in.next(); ) {
            switch (in.field()) {
                case 1 -> version = in.string();
                case 2 -> size = in.varint();
                case 3 -> problems.add(problem(in.message()));
                default -> in.skip();
            }
        }
        return new MemberReport(
                id, version, size, problems, version.isEmpty() ? "its report is invalid or too large" : "");
    }

    private static Problem problem(ProtoReader in) {
        String[] texts = new String[6];
        Arrays.setAll(texts, i -> in.next() ? in.string() : "");
        Instant ended = texts[5].isEmpty() ? null : Instant.parse(texts[5]);
        return new Problem(texts[0], texts[1], texts[2], texts[3], Instant.parse(texts[4]), ended);
    }
}
