/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.access.Access;
import dev.quorate.member.access.AccessControl;
import dev.quorate.member.replication.LeaderCalls;
import dev.quorate.member.replication.PeerErrorMessages;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.schema.MemberRecords;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Promotes learners. Only the leader tracks their progress, so other members have to call it.
 *
 * <p>While authentication is enabled, a member forwards the token of its client, and the leader checks it again. For a
 * caller without a token (a certificate, or the program that embeds the member), the leader only checks the learner,
 * and the member of the caller proposes the change, like any other change of the membership.
 *
 * <p>Thread-safe. Source: etcd v3.7.1, {@code PromoteMember} in {@code server/etcdserver/server.go}.
 */
final class Promotions {

    private final MembershipChanges changes;
    private final LeaderCalls leader;
    private final AccessControl control;
    private final Metrics metrics;
    private final Metrics.Counter successes;

    Promotions(MembershipChanges changes, LeaderCalls leader, AccessControl control, Metrics metrics) {
        this.changes = changes;
        this.leader = leader;
        this.control = control;
        this.metrics = metrics;
        this.successes = metrics.counter(
                "etcd_server_learner_promote_successes",
                "The total number of successful learner promotions while this member is leader.");
    }

    /**
     * Promotes a learner for a caller whose permission was checked.
     *
     * @param token valid token of the caller; empty if it has none
     */
    CompletableFuture<List<Member>> promote(long id, String token) {
        String number = Long.toUnsignedString(id);
        var plain = forwarded(id, PeerCallNames.PROMOTE, number, PeerErrorMessages::finalPromotionError);
        if (!control.authenticator().state().enabled()) {
            return leader.run(plain).thenCompose(members -> members);
        }
        if (!token.isEmpty()) {
            var withToken = forwarded(
                    id, PeerCallNames.PROMOTE_AS, number + " " + token, PeerErrorMessages::finalPromotionError);
            return leader.run(withToken).thenCompose(members -> members);
        }
        var checked = new LeaderCalls.Task<>(
                plain.local(),
                PeerCallNames.CHECK_PROMOTION,
                plain.request(),
                permitted -> changes.promote(id),
                plain.finalResult(),
                true);
        return leader.run(checked, forwarded(id, PeerCallNames.PROMOTE, number, Promotions::errorWithoutToken))
                .thenCompose(members -> members);
    }

    /** Returns a promotion by the leader. Its result is a future, so that a failed proposal is not retried. */
    private LeaderCalls.Task<CompletableFuture<List<Member>>> forwarded(
            long id, String name, String request, Function<String, Optional<EtcdException>> finalError) {
        return new LeaderCalls.Task<>(
                () -> promoteLocally(id).thenApply(CompletableFuture::completedFuture),
                name,
                Bytes.utf8(request),
                response -> CompletableFuture.completedFuture(MemberRecords.decodeList(response)),
                text -> finalError.apply(text).map(CompletableFuture::failedFuture),
                false);
    }

    /** etcd requires a token, and its response does not contain the reason. */
    private static Optional<EtcdException> errorWithoutToken(String text) {
        return text.contains("Internal Server Error")
                ? Optional.of(new EtcdException(
                        StatusCode.FAILED_PRECONDITION,
                        "etcdserver: the leader refused a promotion without a token;"
                                + " log in with a password, or send the request to the leader"))
                : PeerErrorMessages.finalPromotionError(text);
    }

    private CompletableFuture<List<Member>> promoteLocally(long id) {
        return check(id)
                .thenCompose(permitted -> countFailure(changes.promote(id)))
                .thenApply(members -> {
                    successes.add(1);
                    return members;
                });
    }

    /** Checks whether a learner may be promoted. Fails with {@code NOT_LEADER} unless this member is the leader. */
    CompletableFuture<Void> check(long id) {
        return countFailure(changes.checkPromotion(id));
    }

    private <T> CompletableFuture<T> countFailure(CompletableFuture<T> step) {
        return step.whenComplete((result, failure) -> {
            if (failure != null && !LeaderCalls.isNotLeader(failure)) {
                metrics.counter(
                                "etcd_server_learner_promote_failures",
                                "The total number of failed learner promotions (likely learner not ready) while this"
                                        + " member is leader.",
                                "Reason",
                                FailureText.of(EtcdException.causeOf(failure)))
                        .add(1);
            }
        });
    }

    /** Serves a promotion that another member has forwarded with the token of its client, which may be empty. */
    CompletableFuture<List<Member>> serve(long id, String token) {
        Access access = control.of(Caller.client(token, "", ""));
        return access.asAdmin(() -> promote(id, access.token()));
    }
}
