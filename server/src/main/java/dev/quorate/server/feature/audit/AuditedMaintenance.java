/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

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
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.problem.QuotaReport;
import dev.quorate.api.rpc.MaintenanceMethods;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Maintenance service that records calls. A snapshot is recorded too, since it contains all keys. */
record AuditedMaintenance(Maintenance maintenance, CallAudit audit) implements Maintenance {
    private static final ResponseHeader NO_HEADER = ResponseHeader.ofRevision(0);

    @Override
    public CompletableFuture<AlarmResponse> alarm(AlarmRequest request) {
        Subject subject = Subject.ofNames(
                MaintenanceMethods.ALARM,
                request.action().name(),
                request.alarm().name());
        return request.action() == AlarmAction.GET
                ? audit.read(subject, maintenance.alarm(request))
                : audit.change(subject, maintenance.alarm(request), AlarmResponse::header);
    }

    @Override
    public CompletableFuture<StatusResponse> status() {
        return audit.read(Subject.ofNames(MaintenanceMethods.STATUS), maintenance.status());
    }

    @Override
    public CompletableFuture<HashResponse> hash() {
        return audit.read(Subject.ofNames(MaintenanceMethods.HASH), maintenance.hash());
    }

    @Override
    public CompletableFuture<HashKvResponse> hashKv(long revision) {
        return audit.read(Subject.ofNames(MaintenanceMethods.HASH_KV), maintenance.hashKv(revision));
    }

    @Override
    public CompletableFuture<Void> defragment() {
        return audit.change(
                Subject.ofNames(MaintenanceMethods.DEFRAGMENT), maintenance.defragment(), done -> NO_HEADER);
    }

    @Override
    public CompletableFuture<SnapshotStream> snapshot() {
        return audit.change(Subject.ofNames(MaintenanceMethods.SNAPSHOT), maintenance.snapshot(), stream -> NO_HEADER);
    }

    @Override
    public CompletableFuture<Void> moveLeader(long targetId) {
        return audit.change(
                Subject.ofId(MaintenanceMethods.MOVE_LEADER, targetId),
                maintenance.moveLeader(targetId),
                done -> NO_HEADER);
    }

    @Override
    public CompletableFuture<DowngradeResponse> downgrade(DowngradeAction action, String version) {
        return audit.change(
                Subject.ofNames(MaintenanceMethods.DOWNGRADE, action.name(), version),
                maintenance.downgrade(action, version),
                DowngradeResponse::header);
    }

    @Override
    public CompletableFuture<QuotaReport> prefixQuotas(List<Bytes> keys) {
        return maintenance.prefixQuotas(keys);
    }

    @Override
    public CompletableFuture<CompactionResponse> discardHistory() {
        return audit.change(
                Subject.ofNames(MaintenanceMethods.DISCARD_HISTORY),
                maintenance.discardHistory(),
                CompactionResponse::header);
    }
}
