/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.problem.Blame;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.doctor.ProblemPage;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.session.Session;
import dev.quorate.server.offline.StoredKeys;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Compares a restored file with the running cluster. */
final class LiveHash {
    private final Session session;
    private final Console console;
    private Blame.@Nullable Hash hash;
    private long clusterRevision;
    private String failure = "";

    LiveHash(Arguments arguments, Console console) {
        session = Session.of(arguments, console);
        this.console = console;
    }

    /** Returns the peer URLs of the cluster; none if it does not answer, which the comparison then reports. */
    List<String> peerUrls() {
        try (Client client = session.client()) {
            return client
                    .within(session.commandDeadline())
                    .cluster(cluster -> cluster.memberList(false))
                    .members()
                    .stream()
                    .flatMap(member -> member.peerUrls().stream())
                    .toList();
        } catch (EtcdException e) {
            return List.of();
        }
    }

    /**
     * Returns why the leader distrusts the latest backup of a timeline, or why that is unknown; empty if it trusts it.
     */
    Optional<String> distrust(TimelineId timeline) {
        CompletableFuture<Optional<String>> answer = CompletableFuture.supplyAsync(
                () -> ProblemPage.ofLeader(session, console).stream()
                        .filter(one -> one.isCurrent()
                                && ProblemCode.BACKUP_UNTRUSTED.is(one)
                                && one.subject().equals(timeline.toString()))
                        .map(one -> one.cause() + "; " + one.remedy())
                        .findFirst(),
                BackupRestore::download);
        String unknown = "cannot ask the leader whether it trusts the latest backup: ";
        return Client.await(answer.exceptionally(e -> Optional.of(unknown + FailureText.of(e)))
                .completeOnTimeout(
                        Optional.of(unknown + "no response within --command-timeout"),
                        session.commandDeadline().remainingNanos(),
                        TimeUnit.NANOSECONDS));
    }

    /** Returns the revision of the cluster when the hash was asked for. */
    long revision() {
        return clusterRevision;
    }

    /** Asks for the hash. Called before a long download too, since the cluster may compact meanwhile. */
    void prefetch(long revision) {
        hash = null;
        try (Client client = session.client()) {
            clusterRevision = client.within(session.commandDeadline())
                    .range(RangeRequest.of(Bytes.utf8("health")))
                    .header()
                    .revision();
            Client limited = session.hasCommandTimeout() ? client.within(session.commandDeadline()) : client;
            hash = limited.hashKeys(revision, revision == clusterRevision);
        } catch (EtcdException e) {
            failure = ErrorText.of(e);
        }
    }

    /** Returns the result if the hashes are equal. Throws {@link ExitException} if they differ or were not compared. */
    String compare(Path file, long revision, long archivedRevision) throws IOException {
        if (hash == null || hash.revision() != revision) {
            prefetch(revision);
        }
        Blame.Hash live = hash;
        String lag = clusterRevision < archivedRevision
                ? "the cluster is at revision " + clusterRevision + ", before the archive"
                : "the archive is " + (clusterRevision - archivedRevision) + " revisions behind the cluster";
        if (live == null) {
            throw failed("not compared with the cluster: " + failure + (clusterRevision == 0 ? "" : "; " + lag));
        }
        HashKvResponse stored = StoredKeys.hash(file, 0);
        Blame.Hash own = new Blame.Hash(revision, stored.compactRevision(), stored.hash(), false);
        if (own.compactRevision() != live.compactRevision()) {
            throw failed("not compared with the cluster: it is compacted at revision "
                    + Math.max(0, live.compactRevision()) + ", and the restored state at "
                    + Math.max(0, own.compactRevision()) + ". Verify the latest state once the compaction is archived; "
                    + lag);
        } else if (!own.isComparable(live)) {
            throw failed("not compared with the cluster: it is not known to have a key at revision " + revision
                    + ", so the hash is ambiguous. Verify a revision that has keys; " + lag);
        } else if (own.contradicts(live)) {
            throw failed("the hash at revision " + revision + " differs from the cluster's: check that the location"
                    + " and --timeline are those of this cluster, and run \"quoratectl doctor\"; " + lag);
        }
        return "the hash at revision " + revision + " equals the cluster's; " + lag;
    }

    private static ExitException failed(String problem) {
        return new ExitException(ExitException.FAILED, problem);
    }
}
