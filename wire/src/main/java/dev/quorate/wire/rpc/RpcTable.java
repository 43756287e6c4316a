/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.message.AuthMessages;
import dev.quorate.api.message.ClusterMessages;
import dev.quorate.api.message.ElectionMessages;
import dev.quorate.api.message.EncodedResponse;
import dev.quorate.api.message.KvMessages;
import dev.quorate.api.message.KvResponseParts;
import dev.quorate.api.message.LeaseMessages;
import dev.quorate.api.message.LockMessages;
import dev.quorate.api.message.MaintenanceMessages;
import dev.quorate.api.message.ResponseMessages;
import dev.quorate.api.model.EmptyRequest;
import dev.quorate.api.model.Leader;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.model.StatusResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The RPCs of the v3 API that this server implements. Constants; thread-safe. */
@API(status = API.Status.INTERNAL)
public final class RpcTable {
    /** Stream of watch requests and events. */
    public static final StreamRpc WATCH = new StreamRpc("etcdserverpb.Watch/Watch", Rpc.Kind.BIDI_STREAMING);

    /** Stream of lease renewals, each with one response. */
    public static final StreamRpc LEASE_KEEP_ALIVE =
            new StreamRpc("etcdserverpb.Lease/LeaseKeepAlive", Rpc.Kind.BIDI_STREAMING);

    /** Stream of the leaders of an election. */
    public static final StreamRpc OBSERVE = new StreamRpc("v3electionpb.Election/Observe", Rpc.Kind.SERVER_STREAMING);

    private static final int RESPONSE_BYTES = 128;

    /** All RPCs. */
    public static final List<Rpc> ALL = Stream.<List<Rpc>>of(
                    kv(),
                    List.of(WATCH),
                    lease(),
                    cluster(),
                    maintenance(),
                    auth(),
                    users(),
                    roles(),
                    lock(),
                    election())
            .flatMap(List::stream)
            .toList();

    private RpcTable() {}

    private static List<Rpc> kv() {
        return List.of(
                new UnaryRpc<>(
                        "etcdserverpb.KV/Range", true, KvMessages::range, RpcTable::range, KvResponseParts::encode),
                new ServerStreamRpc(
                        "etcdserverpb.KV/RangeStream",
                        false,
                        (services, request, memory) -> services.kv()
                                .within(memory)
                                .rangeStream(KvMessages.range(request))
                                .thenApply(Chunks::new)),
                new UnaryRpc<>(
                        "etcdserverpb.KV/Put",
                        false,
                        KvMessages::put,
                        (services, request, memory) ->
                                services.kv().within(memory).put(request),
                        KvResponseParts::encode),
                new UnaryRpc<>(
                        "etcdserverpb.KV/DeleteRange",
                        false,
                        KvMessages::deleteRange,
                        (services, request, memory) ->
                                services.kv().within(memory).deleteRange(request),
                        KvResponseParts::encode),
                new UnaryRpc<>(
                        "etcdserverpb.KV/Txn",
                        false,
                        KvMessages::txn,
                        (services, request, memory) ->
                                services.kv().within(memory).txn(request),
                        KvResponseParts::encode),
                unary(
                        "etcdserverpb.KV/Compact",
                        KvMessages::compaction,
                        (services, request) -> services.kv().compact(request),
                        ResponseMessages::write));
    }

    private static List<Rpc> lease() {
        return List.of(
                unary(
                        "etcdserverpb.Lease/LeaseGrant",
                        LeaseMessages::grantRequest,
                        (services, request) -> services.leases().grant(request),
                        LeaseMessages::write),
                unary(
                        "etcdserverpb.Lease/LeaseRevoke",
                        LeaseMessages::revokeRequest,
                        (services, request) -> services.leases().revoke(request.id()),
                        LeaseMessages::write),
                LEASE_KEEP_ALIVE,
                unary(
                        "etcdserverpb.Lease/LeaseTimeToLive",
                        LeaseMessages::timeToLiveRequest,
                        (services, request) -> services.leases().timeToLive(request.id(), request.keys()),
                        LeaseMessages::write),
                unary(
                        "etcdserverpb.Lease/LeaseLeases",
                        RpcTable::emptyRequest,
                        (services, request) -> services.leases().leases(),
                        LeaseMessages::write));
    }

    private static List<Rpc> cluster() {
        return List.of(
                unary(
                        "etcdserverpb.Cluster/MemberAdd",
                        ClusterMessages::addRequest,
                        (services, request) -> services.cluster().memberAdd(request.peerUrls(), request.learner()),
                        ClusterMessages::write),
                unary(
                        "etcdserverpb.Cluster/MemberRemove",
                        ClusterMessages::removeRequest,
                        (services, request) -> services.cluster().memberRemove(request.id()),
                        ClusterMessages::write),
                unary(
                        "etcdserverpb.Cluster/MemberUpdate",
                        ClusterMessages::updateRequest,
                        (services, request) -> services.cluster().memberUpdate(request.id(), request.peerUrls()),
                        ClusterMessages::write),
                unary(
                        "etcdserverpb.Cluster/MemberList",
                        ClusterMessages::listRequest,
                        (services, request) -> services.cluster().memberList(request.linearizable()),
                        ClusterMessages::write),
                unary(
                        "etcdserverpb.Cluster/MemberPromote",
                        ClusterMessages::promoteRequest,
                        (services, request) -> services.cluster().memberPromote(request.id()),
                        ClusterMessages::write));
    }

    private static List<Rpc> maintenance() {
        return List.of(
                unary(
                        "etcdserverpb.Maintenance/Alarm",
                        MaintenanceMessages::alarmRequest,
                        (services, request) -> services.maintenance().alarm(request),
                        MaintenanceMessages::write),
                new UnaryRpc<>(
                        "etcdserverpb.Maintenance/Status",
                        true,
                        RpcTable::emptyRequest,
                        (services, request, memory) -> services.maintenance().status(),
                        RpcTable.<StatusResponse>inOnePart(MaintenanceMessages::write)),
                unary(
                        "etcdserverpb.Maintenance/Defragment",
                        RpcTable::emptyRequest,
                        (services, request) -> services.maintenance().defragment(),
                        RpcTable::emptyResponse),
                unary(
                        "etcdserverpb.Maintenance/Hash",
                        RpcTable::emptyRequest,
                        (services, request) -> services.maintenance().hash(),
                        MaintenanceMessages::write),
                unary(
                        "etcdserverpb.Maintenance/HashKV",
                        MaintenanceMessages::hashKvRequest,
                        (services, request) -> services.maintenance().hashKv(request.revision()),
                        MaintenanceMessages::write),
                new ServerStreamRpc("etcdserverpb.Maintenance/Snapshot", true, (services, request, memory) -> {
                    request.skipAll();
                    return services.maintenance().snapshot().thenApply(SnapshotChunks::new);
                }),
                unary(
                        "etcdserverpb.Maintenance/MoveLeader",
                        MaintenanceMessages::moveLeaderRequest,
                        (services, request) -> services.maintenance().moveLeader(request.targetId()),
                        RpcTable::emptyResponse),
                unary(
                        "etcdserverpb.Maintenance/Downgrade",
                        MaintenanceMessages::downgradeRequest,
                        (services, request) -> services.maintenance().downgrade(request.action(), request.version()),
                        MaintenanceMessages::write));
    }

    private static List<Rpc> auth() {
        return List.of(
                unary(
                        "etcdserverpb.Auth/AuthEnable",
                        RpcTable::emptyRequest,
                        (services, request) -> services.auth().enable(),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/AuthDisable",
                        RpcTable::emptyRequest,
                        (services, request) -> services.auth().disable(),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/AuthStatus",
                        RpcTable::emptyRequest,
                        (services, request) -> services.auth().status(),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/Authenticate",
                        AuthMessages::authenticateRequest,
                        (services, request) -> services.auth().authenticate(request.name(), request.password()),
                        AuthMessages::write));
    }

    private static List<Rpc> users() {
        return List.of(
                unary(
                        "etcdserverpb.Auth/UserAdd",
                        AuthMessages::userAddRequest,
                        (services, request) -> services.auth().userAdd(request),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/UserGet",
                        AuthMessages::nameRequest,
                        (services, request) -> services.auth().userGet(request.name()),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/UserList",
                        RpcTable::emptyRequest,
                        (services, request) -> services.auth().userList(),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/UserDelete",
                        AuthMessages::nameRequest,
                        (services, request) -> services.auth().userDelete(request.name()),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/UserChangePassword",
                        AuthMessages::userChangePasswordRequest,
                        (services, request) -> services.auth().userChangePassword(request),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/UserGrantRole",
                        AuthMessages::userRoleRequest,
                        (services, request) -> services.auth().userGrantRole(request.user(), request.role()),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/UserRevokeRole",
                        AuthMessages::userRoleRequest,
                        (services, request) -> services.auth().userRevokeRole(request.user(), request.role()),
                        AuthMessages::write));
    }

    private static List<Rpc> roles() {
        return List.of(
                unary(
                        "etcdserverpb.Auth/RoleAdd",
                        AuthMessages::nameRequest,
                        (services, request) -> services.auth().roleAdd(request.name()),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/RoleGet",
                        AuthMessages::nameRequest,
                        (services, request) -> services.auth().roleGet(request.name()),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/RoleList",
                        RpcTable::emptyRequest,
                        (services, request) -> services.auth().roleList(),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/RoleDelete",
                        AuthMessages::nameRequest,
                        (services, request) -> services.auth().roleDelete(request.name()),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/RoleGrantPermission",
                        AuthMessages::roleGrantPermissionRequest,
                        (services, request) ->
                                services.auth().roleGrantPermission(request.role(), request.permission()),
                        AuthMessages::write),
                unary(
                        "etcdserverpb.Auth/RoleRevokePermission",
                        AuthMessages::roleRevokePermissionRequest,
                        (services, request) -> services.auth().roleRevokePermission(request.role(), request.range()),
                        AuthMessages::write));
    }

    private static List<Rpc> lock() {
        return List.of(
                unary(
                        "v3lockpb.Lock/Lock",
                        LockMessages::lockRequest,
                        (services, request) -> services.locks().lock(request.name(), request.lease()),
                        LockMessages::write),
                unary(
                        "v3lockpb.Lock/Unlock",
                        LockMessages::unlockRequest,
                        (services, request) -> services.locks().unlock(request.key()),
                        LockMessages::write));
    }

    private static List<Rpc> election() {
        return List.of(
                unary(
                        "v3electionpb.Election/Campaign",
                        ElectionMessages::campaignRequest,
                        (services, request) ->
                                services.elections().campaign(request.name(), request.lease(), request.value()),
                        ElectionMessages::write),
                unary(
                        "v3electionpb.Election/Proclaim",
                        ElectionMessages::proclaimRequest,
                        (services, request) -> withLeader(
                                request.leader(), leader -> services.elections().proclaim(leader, request.value())),
                        ElectionMessages::write),
                unary(
                        "v3electionpb.Election/Leader",
                        ElectionMessages::leaderRequest,
                        (services, request) -> services.elections().leader(request.name()),
                        ElectionMessages::write),
                OBSERVE,
                unary(
                        "v3electionpb.Election/Resign",
                        ElectionMessages::resignRequest,
                        (services, request) -> withLeader(request.leader(), services.elections()::resign),
                        ElectionMessages::write));
    }

    private static <Q, A> Rpc unary(
            String name,
            Function<ProtoReader, Q> decoder,
            BiFunction<Services, Q, CompletableFuture<A>> method,
            BiConsumer<ProtoWriter, A> encoder) {
        return new UnaryRpc<>(
                name,
                false,
                decoder,
                (services, request, memory) -> method.apply(services, request),
                inOnePart(encoder));
    }

    private static <A> Function<A, EncodedResponse> inOnePart(BiConsumer<ProtoWriter, A> encoder) {
        return response -> {
            ProtoWriter writer = new ProtoWriter(RESPONSE_BYTES);
            encoder.accept(writer, response);
            return EncodedResponse.of(writer.toBytes());
        };
    }

    /** A learner serves only serializable reads. */
    private static CompletableFuture<RangeResponse> range(
            Services services, RangeRequest request, ResponseMemory memory) {
        return !request.serializable() && services.health().isLearner()
                ? CompletableFuture.failedFuture(EtcdError.NOT_SUPPORTED_FOR_LEARNER.exception())
                : services.kv().within(memory).range(request);
    }

    private static <A> CompletableFuture<A> withLeader(
            @Nullable Leader leader, Function<Leader, CompletableFuture<A>> method) {
        return leader == null
                ? CompletableFuture.failedFuture(EtcdError.ELECTION_LEADER_MISSING.exception())
                : method.apply(leader);
    }

    private static EmptyRequest emptyRequest(ProtoReader reader) {
        reader.skipAll();
        return new EmptyRequest();
    }

    /** As in etcd, the responses to Defragment and MoveLeader have no header. */
    private static void emptyResponse(ProtoWriter writer, Void response) {}

    private record Chunks(RangeStream stream) implements ResponseStream {
        @Override
        public @Nullable Bytes next() {
            RangeResponse chunk = stream.next();
            if (chunk == null) {
                return null;
            }
            ProtoWriter writer = new ProtoWriter(ResponseMessages.sizeMax(chunk));
            ResponseMessages.writeChunk(writer, chunk);
            return writer.toBytes();
        }

        @Override
        public void close() {}
    }

    private record SnapshotChunks(SnapshotStream stream) implements ResponseStream {
        @Override
        public @Nullable Bytes next() {
            SnapshotResponse chunk = stream.next();
            if (chunk == null) {
                return null;
            }
            ProtoWriter writer = new ProtoWriter(MaintenanceMessages.sizeMax(chunk));
            MaintenanceMessages.write(writer, chunk);
            return writer.toBytes();
        }

        @Override
        public void close() {
            stream.close();
        }
    }
}
