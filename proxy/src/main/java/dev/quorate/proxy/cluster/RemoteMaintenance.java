/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.message.MaintenanceMessages;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmResponse;
import dev.quorate.api.model.DowngradeAction;
import dev.quorate.api.model.DowngradeRequest;
import dev.quorate.api.model.DowngradeResponse;
import dev.quorate.api.model.HashKvRequest;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.HashResponse;
import dev.quorate.api.model.MoveLeaderRequest;
import dev.quorate.api.model.StatusResponse;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Maintenance service of the members. */
record RemoteMaintenance(Calls calls, MemoryShare responses) implements Maintenance {
    private static final String SERVICE = "etcdserverpb.Maintenance/";

    @Override
    public CompletableFuture<AlarmResponse> alarm(AlarmRequest request) {
        return calls.unary(
                SERVICE + "Alarm",
                writer -> MaintenanceMessages.write(writer, request),
                MaintenanceMessages::alarmResponse);
    }

    @Override
    public CompletableFuture<StatusResponse> status() {
        return calls.unary(SERVICE + "Status", writer -> {}, MaintenanceMessages::statusResponse);
    }

    @Override
    public CompletableFuture<HashResponse> hash() {
        return calls.unary(SERVICE + "Hash", writer -> {}, MaintenanceMessages::hashResponse);
    }

    @Override
    public CompletableFuture<HashKvResponse> hashKv(long revision) {
        return calls.unary(
                SERVICE + "HashKV",
                writer -> MaintenanceMessages.write(writer, new HashKvRequest(revision)),
                MaintenanceMessages::hashKvResponse);
    }

    @Override
    public CompletableFuture<Void> defragment() {
        return calls.unary(SERVICE + "Defragment", writer -> {}, RemoteMaintenance::empty);
    }

    @Override
    public CompletableFuture<SnapshotStream> snapshot() {
        return RemoteSnapshot.open(calls, new ResponseMemory(responses));
    }

    @Override
    public CompletableFuture<Void> moveLeader(long targetId) {
        return calls.unary(
                SERVICE + "MoveLeader",
                writer -> MaintenanceMessages.write(writer, new MoveLeaderRequest(targetId)),
                RemoteMaintenance::empty);
    }

    @Override
    public CompletableFuture<DowngradeResponse> downgrade(DowngradeAction action, String version) {
        return calls.unary(
                SERVICE + "Downgrade",
                writer -> MaintenanceMessages.write(writer, new DowngradeRequest(action, version)),
                MaintenanceMessages::downgradeResponse);
    }

    private static @Nullable Void empty(ProtoReader reader) {
        return null;
    }
}
