/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmResponse;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.DowngradeAction;
import dev.quorate.api.model.DowngradeRequest;
import dev.quorate.api.model.DowngradeResponse;
import dev.quorate.api.model.EmptyRequest;
import dev.quorate.api.model.HashKvRequest;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.HashResponse;
import dev.quorate.api.model.MoveLeaderRequest;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.rpc.MaintenanceMethods;
import java.util.concurrent.CompletableFuture;

/** Maintenance service of a remote cluster. */
record RemoteMaintenance(Calls calls) implements Maintenance {
    @Override
    public CompletableFuture<AlarmResponse> alarm(AlarmRequest request) {
        return calls.call(
                request.action() == AlarmAction.GET ? MaintenanceMethods.ALARM_LIST : MaintenanceMethods.ALARM,
                request);
    }

    @Override
    public CompletableFuture<StatusResponse> status() {
        return calls.local(MaintenanceMethods.STATUS, new EmptyRequest());
    }

    @Override
    public CompletableFuture<HashResponse> hash() {
        return calls.local(MaintenanceMethods.HASH, new EmptyRequest());
    }

    @Override
    public CompletableFuture<HashKvResponse> hashKv(long revision) {
        return calls.local(MaintenanceMethods.HASH_KV, new HashKvRequest(revision));
    }

    @Override
    public CompletableFuture<Void> defragment() {
        return calls.patient().local(MaintenanceMethods.DEFRAGMENT, new EmptyRequest());
    }

    @Override
    public CompletableFuture<SnapshotStream> snapshot() {
        return Download.snapshot(calls.patient());
    }

    @Override
    public CompletableFuture<Void> moveLeader(long targetId) {
        return calls.local(MaintenanceMethods.MOVE_LEADER, new MoveLeaderRequest(targetId));
    }

    @Override
    public CompletableFuture<DowngradeResponse> downgrade(DowngradeAction action, String version) {
        return calls.call(MaintenanceMethods.DOWNGRADE, new DowngradeRequest(action, version));
    }

    @Override
    public CompletableFuture<CompactionResponse> discardHistory() {
        return calls.call(MaintenanceMethods.DISCARD_HISTORY, new EmptyRequest());
    }
}
