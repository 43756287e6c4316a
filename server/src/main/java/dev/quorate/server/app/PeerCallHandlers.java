/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.app;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.text.FailureText;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.schema.HashRecord;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.VersionsRecord;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles calls from other members. The handlers are registered before the transport starts to listen. Calls that need
 * the services are rejected until {@link #start}. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/etcdhttp/peer.go}, {@code server/lease/leasehttp/http.go}.
 */
final class PeerCallHandlers {
    private final Membership membership;
    private volatile @Nullable HandlerServices handlerServices;

    /**
     * Services that the handlers use.
     *
     * @param cluster promotes learners
     * @param leases renews leases and returns their remaining TTL
     * @param catchUp waits until committed entries are applied
     * @param maintenance hashes the store
     * @param reads executes linearizable reads
     */
    record HandlerServices(
            ClusterService cluster,
            LeaseService leases,
            ApplyCatchUp catchUp,
            MaintenanceService maintenance,
            LinearizableReads reads) {}

    PeerCallHandlers(Membership membership, PeerCalls calls) {
        this.membership = membership;
        calls.handle(PeerCallNames.MEMBERS, request -> completed(MemberRecords.encodeAll(membership.members())));
        calls.handle(PeerCallNames.VERSION, request -> completed(versions().encode()));
        calls.handle(PeerCallNames.PROMOTE, request -> serve(services -> promote(services, request)));
        calls.handle(PeerCallNames.KEEP_ALIVE, request -> serve(services -> keepAlive(services, request)));
        calls.handle(PeerCallNames.TIME_TO_LIVE, request -> serve(services -> timeToLive(services, request)));
        calls.handle(PeerCallNames.HASH_KV, request -> serve(services -> hash(services, request)));
        calls.handle(PeerCallNames.DOWNGRADE_ENABLED, request -> serve(this::downgradeEnabled));
    }

    /** Starts to handle calls that need the services. */
    void start(HandlerServices available) {
        handlerServices = available;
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
        long id;
        try {
            id = Long.parseUnsignedLong(request.toUtf8());
        } catch (NumberFormatException e) {
            return rejected(PeerErrorMessages.ID_NOT_FOUND);
        }
        return services.cluster().promote(id).thenApply(MemberRecords::encodeAll);
    }

    private static CompletableFuture<Bytes> keepAlive(HandlerServices services, Bytes request) {
        long id = PeerMessages.decodeKeepAliveRequest(request);
        return afterCatchUp(services, () -> services.leases().renewLocally(id))
                .thenCompose(ttl -> ttl > 0
                        ? completed(PeerMessages.encodeKeepAliveResponse(id, ttl))
                        : rejected(LeaseService.NOT_FOUND));
    }

    private static CompletableFuture<Bytes> timeToLive(HandlerServices services, Bytes request) {
        PeerMessages.TimeToLiveRequest decoded = PeerMessages.decodeTimeToLiveRequest(request);
        return afterCatchUp(services, () -> services.leases().timeToLiveLocally(decoded.id(), decoded.keys()))
                .thenCompose(time -> time.map(
                                known -> completed(PeerMessages.encodeTimeToLiveResponse(decoded.id(), known)))
                        .orElseGet(() -> rejected(LeaseService.NOT_FOUND)));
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
