/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.model.Member;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.replication.ApplyCatchUp;
import dev.quorate.member.replication.LinearizableReads;
import dev.quorate.member.replication.PeerErrorMessages;
import dev.quorate.member.replication.PeerReports;
import dev.quorate.member.service.lease.LeaderLeases;
import dev.quorate.member.service.lease.LeaseKeeping;
import dev.quorate.member.service.lease.PeerMessages;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.schema.HashRecord;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.VersionsRecord;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Handles calls from other members. The handlers are registered before the transport starts to listen. Calls that need
 * the services are rejected until {@link #start}. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/etcdhttp/peer.go}, {@code server/lease/leasehttp/http.go}.
 */
@API(status = API.Status.INTERNAL)
public final class PeerCallHandlers {
    private static final Logger LOG = Logs.of(PeerCallHandlers.class);

    private final Membership membership;
    private volatile @Nullable HandlerServices handlerServices;
    private volatile Set<Long> alsoStarted = Set.of();

    /**
     * Services that the handlers use.
     *
     * @param promotions promotes learners
     * @param leases renews leases and returns their remaining TTL
     * @param catchUp waits until committed entries are applied
     * @param maintenance hashes the store
     * @param reads executes linearizable reads
     * @param reports reports the state of this member
     */
    public record HandlerServices(
            Promotions promotions,
            LeaseKeeping leases,
            ApplyCatchUp catchUp,
            MaintenanceService maintenance,
            LinearizableReads reads,
            PeerReports reports) {}

    public PeerCallHandlers(Membership membership, PeerCalls calls) {
        this.membership = membership;
        calls.handle(PeerCallNames.MEMBERS, request -> members());
        calls.handle(PeerCallNames.VERSION, request -> completed(versions().encode()));
        calls.handle(PeerCallNames.PROMOTE, request -> serve(services -> promote(services, request)));
        calls.handle(PeerCallNames.PROMOTE_AS, request -> serve(services -> promoteAs(services, request)));
        calls.handle(PeerCallNames.CHECK_PROMOTION, request -> serve(services -> checkPromotion(services, request)));
        calls.handle(PeerCallNames.KEEP_ALIVE, request -> serve(services -> keepAlive(services, request)));
        calls.handle(PeerCallNames.TIME_TO_LIVE, request -> serve(services -> timeToLive(services, request)));
        calls.handle(LeaderLeases.CHECKPOINTS_CALL, request -> completed(Bytes.EMPTY));
        calls.handle(PeerCallNames.HASH_KV, request -> serve(services -> hash(services, request)));
        calls.handle(PeerCallNames.DOWNGRADE_ENABLED, request -> serve(this::downgradeEnabled));
        calls.handle(
                PeerReports.CALL,
                request -> serve(services -> services.reports().answer(request)));
    }

    /** Starts to handle calls that need the services. */
    public void start(HandlerServices available) {
        handlerServices = available;
    }

    /** Reports these members as started, beside those that the store marks so. */
    public void reportAsStarted(Set<Long> ids) {
        alsoStarted = ids;
    }

    /** Waits for the replay of the log, since a member with an empty directory trusts the answer. */
    public CompletionStage<Bytes> members() {
        return serve(services -> afterCatchUp(
                services,
                () -> completed(MemberRecords.encodeAll(
                        membership.members(), id -> membership.hasStarted(id) || alsoStarted.contains(id)))));
    }

    private VersionsRecord versions() {
        String cluster = membership.clusterVersion();
        String storage = membership.storageVersion();
        return new VersionsRecord(
                EtcdVersion.SERVER,
                cluster.isEmpty() ? "not_decided" : cluster,
                storage.isEmpty() ? "unknown" : storage);
    }

    private CompletionStage<Bytes> serve(Function<HandlerServices, CompletableFuture<Bytes>> answer) {
        HandlerServices services = handlerServices;
        if (services == null) {
            return rejected("etcdserver: server is not ready");
        }
        try {
            return answer.apply(services).exceptionallyCompose(failure -> {
                Throwable cause = EtcdException.causeOf(failure);
                return cause instanceof PeerCallException
                        ? CompletableFuture.failedFuture(cause)
                        : rejected(textOf(cause));
            });
        } catch (MalformedProtoException e) {
            return rejected("error unmarshalling request");
        } catch (IllegalArgumentException e) {
            return rejected("error unmarshalling request");
        }
    }

    /** Returns the error text for another member. It differs from the one for clients. */
    private static String textOf(Throwable failure) {
        if (failure instanceof EtcdException known) {
            return PeerErrorMessages.messageOf(known);
        }
        return FailureText.of(failure);
    }

    private static CompletableFuture<Bytes> promote(HandlerServices services, Bytes request) {
        return withId(request.toUtf8(), id -> promoted(id, services.promotions().serve(id, "")));
    }

    private static CompletableFuture<Bytes> promoteAs(HandlerServices services, Bytes request) {
        String[] parts = request.toUtf8().split(" ", 2);
        String token = parts.length > 1 ? parts[1] : "";
        return withId(parts[0], id -> promoted(id, services.promotions().serve(id, token)));
    }

    private static CompletableFuture<Bytes> checkPromotion(HandlerServices services, Bytes request) {
        return withId(request.toUtf8(), id -> services.promotions().check(id).thenApply(permitted -> Bytes.EMPTY));
    }

    private static CompletableFuture<Bytes> withId(String number, LongFunction<CompletableFuture<Bytes>> answer) {
        long id;
        try {
            id = Long.parseUnsignedLong(number);
        } catch (NumberFormatException e) {
            return rejected(PeerErrorMessages.ID_NOT_FOUND);
        }
        return answer.apply(id);
    }

    private static CompletableFuture<Bytes> promoted(long id, CompletableFuture<List<Member>> promotion) {
        return promotion.thenApply(MemberRecords::encodeAll).exceptionallyCompose(failure -> {
            if (!(EtcdException.causeOf(failure) instanceof EtcdException known)) {
                return CompletableFuture.failedFuture(failure);
            }
            String text = PeerErrorMessages.promotionMessageOf(known);
            LOG.atWarn()
                    .addKeyValue("member-id", Long.toHexString(id))
                    .addKeyValue("error", text)
                    .log("failed to promote a member");
            return rejected(text);
        });
    }

    private static CompletableFuture<Bytes> keepAlive(HandlerServices services, Bytes request) {
        long id = PeerMessages.decodeKeepAliveRequest(request);
        return afterCatchUp(services, () -> services.leases().renewLocally(id))
                .thenCompose(ttl -> ttl > 0
                        ? completed(PeerMessages.encodeKeepAliveResponse(id, ttl))
                        : rejected(PeerErrorMessages.LEASE_NOT_FOUND));
    }

    private static CompletableFuture<Bytes> timeToLive(HandlerServices services, Bytes request) {
        PeerMessages.TimeToLiveRequest decoded = PeerMessages.decodeTimeToLiveRequest(request);
        return afterCatchUp(services, () -> services.leases().timeToLiveLocally(decoded.id(), decoded.keys()))
                .thenCompose(time -> time.map(
                                known -> completed(PeerMessages.encodeTimeToLiveResponse(decoded.id(), known)))
                        .orElseGet(() -> rejected(PeerErrorMessages.LEASE_NOT_FOUND)));
    }

    private static <T> CompletableFuture<T> afterCatchUp(
            HandlerServices services, Supplier<CompletableFuture<T>> then) {
        return services.catchUp().await().thenCompose(reached -> then.get());
    }

    private static CompletableFuture<Bytes> hash(HandlerServices services, Bytes request) {
        return services.maintenance()
                .hashKv(HashRecord.decodeRequest(request))
                .thenApply(answer -> HashRecord.of(answer).encode());
    }

    private CompletableFuture<Bytes> downgradeEnabled(HandlerServices services) {
        return services.reads()
                .confirm()
                .thenApply(
                        done -> Bytes.utf8(String.valueOf(membership.downgrade().enabled())));
    }

    private static CompletableFuture<Bytes> completed(Bytes answer) {
        return CompletableFuture.completedFuture(answer);
    }

    private static <T> CompletableFuture<T> rejected(String why) {
        return CompletableFuture.failedFuture(new PeerCallException(Reason.REFUSED, why));
    }
}
