/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.rpc;

import static dev.quorate.api.rpc.Method.IDEMPOTENT;
import static dev.quorate.api.rpc.Method.NOT_IDEMPOTENT;

import dev.quorate.api.message.MaintenanceMessages;
import dev.quorate.api.message.ResponseMessages;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmResponse;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.DowngradeRequest;
import dev.quorate.api.model.DowngradeResponse;
import dev.quorate.api.model.EmptyRequest;
import dev.quorate.api.model.HashKvRequest;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.HashResponse;
import dev.quorate.api.model.MoveLeaderRequest;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.rpc.Method.Codec;
import org.apiguardian.api.API;

/** The RPCs of {@code etcdserverpb.Maintenance} and {@code quoratepb.Database}. */
@API(status = API.Status.INTERNAL)
public final class MaintenanceMethods {

    public static final Method<AlarmRequest, AlarmResponse> ALARM = Method.unary(
            "etcdserverpb.Maintenance/Alarm",
            "/v3/maintenance/alarm",
            NOT_IDEMPOTENT,
            new Codec<>(MaintenanceMessages::alarmRequest, MaintenanceMessages::write),
            new Codec<>(MaintenanceMessages::alarmResponse, MaintenanceMessages::write));

    /** {@link #ALARM} for a request that only lists the alarms, and so may be repeated. */
    public static final Method<AlarmRequest, AlarmResponse> ALARM_LIST =
            Method.unary(ALARM.name(), ALARM.path(), IDEMPOTENT, ALARM.request(), ALARM.response());

    public static final Method<EmptyRequest, StatusResponse> STATUS = Method.unary(
            "etcdserverpb.Maintenance/Status",
            "/v3/maintenance/status",
            IDEMPOTENT,
            Codec.EMPTY,
            new Codec<>(MaintenanceMessages::statusResponse, MaintenanceMessages::write));

    public static final Method<EmptyRequest, Void> DEFRAGMENT = Method.unary(
            "etcdserverpb.Maintenance/Defragment",
            "/v3/maintenance/defragment",
            NOT_IDEMPOTENT,
            Codec.EMPTY,
            Codec.NOTHING);

    public static final Method<EmptyRequest, HashResponse> HASH = Method.unary(
            "etcdserverpb.Maintenance/Hash",
            "/v3/maintenance/hash",
            IDEMPOTENT,
            Codec.EMPTY,
            new Codec<>(MaintenanceMessages::hashResponse, MaintenanceMessages::write));

    public static final Method<HashKvRequest, HashKvResponse> HASH_KV = Method.unary(
            "etcdserverpb.Maintenance/HashKV",
            "/v3/maintenance/hashkv",
            IDEMPOTENT,
            new Codec<>(MaintenanceMessages::hashKvRequest, MaintenanceMessages::write),
            new Codec<>(MaintenanceMessages::hashKvResponse, MaintenanceMessages::write));

    public static final Method<EmptyRequest, SnapshotResponse> SNAPSHOT = Method.serverStream(
            "etcdserverpb.Maintenance/Snapshot",
            "/v3/maintenance/snapshot",
            IDEMPOTENT,
            Codec.EMPTY,
            new Codec<>(MaintenanceMessages::snapshotResponse, MaintenanceMessages::write));

    public static final Method<MoveLeaderRequest, Void> MOVE_LEADER = Method.unary(
            "etcdserverpb.Maintenance/MoveLeader",
            "/v3/maintenance/transfer-leadership",
            NOT_IDEMPOTENT,
            new Codec<>(MaintenanceMessages::moveLeaderRequest, MaintenanceMessages::write),
            Codec.NOTHING);

    public static final Method<DowngradeRequest, DowngradeResponse> DOWNGRADE = Method.unary(
            "etcdserverpb.Maintenance/Downgrade",
            "/v3/maintenance/downgrade",
            NOT_IDEMPOTENT,
            new Codec<>(MaintenanceMessages::downgradeRequest, MaintenanceMessages::write),
            new Codec<>(MaintenanceMessages::downgradeResponse, MaintenanceMessages::write));

    public static final Method<EmptyRequest, CompactionResponse> DISCARD_HISTORY = Method.unary(
            "quoratepb.Database/DiscardHistory",
            "/v3/database/discard-history",
            NOT_IDEMPOTENT,
            Codec.EMPTY,
            new Codec<>(ResponseMessages::compaction, ResponseMessages::write));

    private MaintenanceMethods() {}
}
