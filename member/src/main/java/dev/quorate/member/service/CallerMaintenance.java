/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmResponse;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.DowngradeAction;
import dev.quorate.api.model.DowngradeResponse;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.HashResponse;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.problem.QuotaReport;
import dev.quorate.member.access.Access;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Maintenance service with the permissions of a caller. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/v3rpc/maintenance.go}.
 */
record CallerMaintenance(MaintenanceService maintenance, LocalCopy copy, Access access) implements Maintenance {
    @Override
    public CompletableFuture<AlarmResponse> alarm(AlarmRequest request) {
        return request.action() == AlarmAction.GET
                ? access.asUser(() -> maintenance.alarm(request))
                : access.asAdmin(() -> maintenance.alarm(request));
    }

    @Override
    public CompletableFuture<StatusResponse> status() {
        return access.asUser(maintenance::status);
    }

    @Override
    public CompletableFuture<HashResponse> hash() {
        return access.asAdmin(maintenance::hash);
    }

    @Override
    public CompletableFuture<HashKvResponse> hashKv(long revision) {
        return access.asAdmin(() -> maintenance.hashKv(revision));
    }

    @Override
    public CompletableFuture<Void> defragment() {
        return access.asAdmin(maintenance::defragment);
    }

    @Override
    public CompletableFuture<SnapshotStream> snapshot() {
        // The check must see the users that the snapshot contains.
        return copy.whenCurrent(() -> access.forSnapshot(maintenance::localSnapshot));
    }

    @Override
    public CompletableFuture<Void> moveLeader(long targetId) {
        return access.asAdmin(() -> maintenance.moveLeader(targetId));
    }

    @Override
    public CompletableFuture<DowngradeResponse> downgrade(DowngradeAction action, String version) {
        return access.asAdmin(() -> maintenance.downgrade(action, version));
    }

    @Override
    public CompletableFuture<QuotaReport> prefixQuotas(List<Bytes> keys) {
        return access.asAdmin(() -> maintenance.prefixQuotas(keys));
    }

    @Override
    public CompletableFuture<CompactionResponse> discardHistory() {
        return access.asAdmin(maintenance::discardHistory);
    }
}
