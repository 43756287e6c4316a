/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import static dev.quorate.server.config.ConfigRules.refuseIf;

import dev.quorate.api.platform.DurationText;
import dev.quorate.api.storage.CommitSettings;
import dev.quorate.server.config.AuthConfig;
import dev.quorate.server.config.BackupConfig;
import dev.quorate.server.config.ClientConfig;
import dev.quorate.server.config.CompactionConfig;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.ConsensusConfig;
import dev.quorate.server.config.CorruptionConfig;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.LeaseConfig;
import dev.quorate.server.config.MaintenanceConfig;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.MonitoringConfig;
import dev.quorate.server.config.PeerConfig;
import dev.quorate.server.config.ServiceConfig;
import dev.quorate.server.config.StorageConfig;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/**
 * Declares the settings of a member, with {@link NetworkFlags}, {@link TlsFlags} and {@link ClusterFlags}. Each method
 * takes a group of the configuration as it is now, and returns it with the given values.
 *
 * <p>Rules here concern the text of a setting. Those for every configuration are in {@link ConfigRules}.
 */
@API(status = API.Status.INTERNAL)
public final class MemberFlags {
    private static final long ELECTION_MILLIS_MAX = 50_000;
    private static final Duration HASH_CHECK_INTERVAL = Duration.ofMinutes(1);

    private final Declarations in;
    private final Map<String, Boolean> gates;

    /**
     * Settings of a member.
     *
     * @param gates the feature gates that are set, by name
     */
    public record Result(LaunchSettings settings, Map<String, Boolean> gates, DatabaseFlags database) {
        public MemberConfig config() {
            return settings.config();
        }
    }

    private MemberFlags(Declarations in) {
        this.in = in;
        in.group("Member");
        gates = in.flag(
                        "feature-gates",
                        "Feature gates to enable or disable, such as `LeaseCheckpoint=true,AllBeta=true`.")
                .gates();
    }

    /**
     * Declares all settings of a member and applies those that have a value.
     *
     * @param now provides the defaults
     * @throws InvalidSettingException if a value is not allowed
     */
    public static Result read(Declarations in, LaunchSettings now) {
        return new MemberFlags(in).read(now);
    }

    /**
     * Like {@link #read(Declarations, LaunchSettings)}, with the defaults of the settings outside the configuration.
     */
    public static Result read(Declarations in, MemberConfig now) {
        return read(in, LaunchSettings.of(now));
    }

    private Result read(LaunchSettings before) {
        MemberConfig now = before.config();
        String name = in.flag("name", "Member name. Must be unique in a Raft cluster.")
                .text(now.name());
        StorageConfig storage = storage(now.storage());
        boolean discardsV2Data = discardsV2Data();
        DatabaseFlags database = new DatabaseFlags(in);
        ClientConfig clients = NetworkFlags.clients(in, now.clients());
        PeerConfig peers = NetworkFlags.peers(in, now.peers(), gates);
        TlsFlags tls = new TlsFlags(in);
        boolean allowsOldEtcd = ClusterFlags.allowsOldEtcd(in, before.allowsOldEtcd());
        MemberConfig config = new MemberConfig(
                name,
                storage,
                ClusterFlags.read(in, now.cluster(), name, peers.advertiseUrls()),
                clients.withTls(tls.ofClients(clients.tls())),
                peers.withTls(tls.ofPeers(peers.tls())),
                consensus(now.consensus()),
                service(now.service()),
                maintenance(now.maintenance()));
        Boolean unserved = gates.get(FeatureGate.TXN_MODE_WRITE_WITH_SHARED_BUFFER.text());
        if (unserved != null) {
            in.warn("--feature-gates " + FeatureGate.TXN_MODE_WRITE_WITH_SHARED_BUFFER.text() + "=" + unserved
                    + " has no effect: transactions copy no write buffer");
        }
        LaunchSettings settings = before.withConfig(config)
                .withDiscardsV2Data(discardsV2Data || before.discardsV2Data())
                .withAllowsOldEtcd(allowsOldEtcd)
                .withNamedEngine(in.get("storage").isGiven() ? storage.engine() : before.namedEngine());
        return new Result(settings, gates, database);
    }

    private StorageConfig storage(StorageConfig now) {
        in.group("Storage");
        Setting engine = in.flag(
                        "storage",
                        "Storage engine: `rocksdb`, `bbolt`, `h2` or `memory`. The startup converts a store of another durable engine. If this is not set, an existing data directory keeps its current engine, and an instance on PostgreSQL uses `memory`.")
                .own();
        Setting folder =
                in.flag("data-dir", "Data directory. The server defaults to the member name followed by `.etcd`.");
        Setting snapshots = in.flag("max-snapshots", "Number of Raft snapshot files to keep; 0 keeps all. Deprecated.");
        if (snapshots.isGiven()) {
            in.warn("--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.");
        }
        return now.withEngine(engine.text(now.engine()))
                .withDataDir(folder.path(Optional.of(now.dataDir())).orElse(now.dataDir()))
                .withSnapshotsMax(snapshots.unsigned(now.snapshotsMax()))
                .withWalDir(in.flag(
                                "wal-dir",
                                "Separate directory for the write-ahead log (WAL). By default, the WAL is in the data directory.")
                        .path(now.walDir()))
                .withWalsMax(in.flag(
                                "max-wals",
                                "Number of WAL files to keep; 0 keeps all. The leader keeps more while a follower needs them.")
                        .unsigned(now.walsMax()))
                .withUnsafeNoSync(in.flag("unsafe-no-fsync", "Disable fsync. Unsafe: a machine crash then loses data.")
                        .bool(now.unsafeNoSync()))
                .withCommits(commits(now.commits()));
    }

    private CommitSettings commits(CommitSettings now) {
        long millis = in.flag(
                        "backend-batch-interval",
                        "Maximum time between two commits of the `bbolt` engine; 0 uses the default.")
                .duration(Duration.ofMillis(now.intervalMillis()))
                .toMillis();
        int changes = in.flag(
                        "backend-batch-limit",
                        "Number of pending changes that triggers a commit of the `bbolt` engine; 0 uses the default.")
                .number(now.changesMax());
        in.flag("backend-bbolt-freelist-type", "Quorate's `bbolt` engine has only one freelist type.")
                .without(Setting.Effect.BUILT_IN)
                .text("");
        return new CommitSettings(
                millis > 0 ? (int) Math.min(millis, Integer.MAX_VALUE) : now.intervalMillis(),
                changes > 0 ? changes : now.changesMax(),
                now.sync());
    }

    private boolean discardsV2Data() {
        Setting stage = in.flag(
                "v2-deprecation",
                "What to do if the data directory contains keys or users of etcd's v2 store. With `write-only` or `gone`, the member refuses to start. With `write-only-drop-data` or `write-only-skip-check`, it discards the v2 data.");
        String value =
                stage.choices("write-only", "write-only", "write-only-skip-check", "write-only-drop-data", "gone");
        boolean discards = value.equals("write-only-drop-data") || value.equals("write-only-skip-check");
        if (stage.isGiven() && !discards) {
            in.warn("--v2-deprecation is deprecated and scheduled for removal in v3.8."
                    + " The default value is enforced, ignoring user input.");
        }
        return discards;
    }

    private ConsensusConfig consensus(ConsensusConfig now) {
        in.group("Raft");
        long heartbeat = in.flag("heartbeat-interval", "Milliseconds between two heartbeats of the leader.")
                .unsigned(now.heartbeatMillis());
        Setting timeout = in.flag(
                "election-timeout",
                "Milliseconds that a follower waits for a heartbeat before it starts an election. Must be at least five heartbeat intervals, and at most 50000.");
        long election = timeout.unsigned(now.electionMillis());
        refuseIf(
                timeout.isGiven() && election > ELECTION_MILLIS_MAX,
                "--election-timeout[" + election + "ms] is too long, and should be set less than " + ELECTION_MILLIS_MAX
                        + "ms");
        return now.withHeartbeatMillis(heartbeat)
                .withElectionMillis(election)
                .withPreVote(in.flag(
                                "pre-vote",
                                "Run Raft's pre-vote phase before an election, so that a rejoining member does not disrupt the leader.")
                        .bool(now.preVote()))
                .withInitialElectionTickAdvance(
                        in.flag("initial-election-tick-advance", "Shorten the first election timeout after startup.")
                                .bool(now.initialElectionTickAdvance()))
                .withSnapshotCount(
                        in.flag("snapshot-count", "Number of applied Raft entries between two Raft snapshots.")
                                .unsigned(now.snapshotCount()))
                .withSnapshotCatchUpEntries(in.flag(
                                "snapshot-catchup-entries",
                                "Number of Raft entries to keep after taking a snapshot, so that slow followers can catch up from the Raft log.")
                        .unsigned(now.snapshotCatchUpEntries()));
    }

    private ServiceConfig service(ServiceConfig now) {
        in.group("Requests and limits");
        return now.withQuotaBytes(in.flag(
                                "quota-backend-bytes",
                                "Storage quota: the database size in bytes at which writes are rejected. 0 means 2 GiB, or less with the `memory` engine. A negative value disables the quota. With `--database-url`, all instances share one quota, and 0 keeps its current value.")
                        .number(now.quotaBytes()))
                .withPrefixQuotaFile(in.flag(
                                "prefix-quota-file",
                                "File with rules that limit the keys and bytes under prefixes. It is reloaded when it changes.")
                        .own()
                        .path(now.prefixQuotaFile()))
                .withMemoryBytes(in.flag(
                                "memory-budget-bytes",
                                "Heap memory in bytes for requests, responses, caches and the key index; at least 32 MiB. 0 means the whole heap, or half of the heap in an embedded member.")
                        .own()
                        .number(now.memoryBytes()))
                .withRequestBytesMax(in.flag("max-request-bytes", "Maximum request size in bytes.")
                        .unsigned(now.requestBytesMax()))
                .withTxnOpsMax(in.flag("max-txn-ops", "Maximum number of operations in a transaction.")
                        .unsigned(now.txnOpsMax()))
                .withWatchProgressInterval(unlessZero(
                        in.flag(
                                "watch-progress-notify-interval",
                                "Interval between progress notifications on idle watches; 0 uses the default."),
                        now.watchProgressInterval()))
                .withLeases(this::leases)
                .withCompaction(compaction(now.compaction()))
                .withAuth(this::auth);
    }

    private LeaseConfig leases(LeaseConfig now) {
        boolean checkpoint = FeatureGate.LEASE_CHECKPOINT.isEnabled(gates, now.checkpoint());
        refuseIf(
                FeatureGate.LEASE_CHECKPOINT_PERSIST.isEnabled(gates) && !checkpoint,
                "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint");
        return now.withCheckpoint(checkpoint)
                .withFastKeepAlive(FeatureGate.FAST_LEASE_KEEP_ALIVE.isEnabled(gates, now.fastKeepAlive()))
                .withPriorityRevoke(FeatureGate.PRIORITY_REQUEST.isEnabled(gates, now.priorityRevoke()));
    }

    private CompactionConfig compaction(CompactionConfig now) {
        in.group("Compaction");
        boolean wasByRevision = now.autoMode() == CompactionConfig.Mode.REVISION;
        String mode = in.flag(
                        "auto-compaction-mode",
                        "How to interpret `--auto-compaction-retention`: `periodic` for a time span, `revision` for a number of revisions.")
                .text(wasByRevision ? "revision" : "periodic");
        boolean byRevision = mode.equals("revision");
        refuseIf(mode.isEmpty(), "undefined auto-compaction-mode");
        refuseIf(!byRevision && !mode.equals("periodic"), "unknown auto-compaction-mode \"" + mode + "\"");
        Setting retention = in.flag(
                "auto-compaction-retention",
                "How much history automatic compaction keeps: a duration or a number of hours in `periodic` mode, a number of revisions in `revision` mode. 0 disables automatic compaction. If this is not set, a member with the autopilot or with `--database-url` limits the history by itself.");
        String text = retention.text(String.valueOf(now.autoRetention()));
        refuseIf(
                byRevision != wasByRevision && now.autoRetention() != 0 && !retention.isGiven(),
                "--auto-compaction-mode changes the unit of the retention: set --auto-compaction-retention with it");
        int batch = in.flag(
                        "compaction-batch-limit",
                        "Number of rows that a compaction deletes per batch; 0 uses the default.")
                .number(now.batchLimit());
        return (retention.isGiven() ? now.withAutoRetention(retention(text, byRevision)) : now)
                .withAutoMode(byRevision ? CompactionConfig.Mode.REVISION : CompactionConfig.Mode.PERIODIC)
                .withBatchLimit(batch == 0 ? now.batchLimit() : batch)
                .withBatchPause(unlessZero(
                        in.flag("compaction-sleep-interval", "Pause between two compaction batches."),
                        now.batchPause()));
    }

    /** For periodic compaction, a plain number is in hours. For revisions, a duration counts in nanoseconds. */
    private static long retention(String text, boolean byRevision) {
        if (text.isEmpty()) {
            return 0;
        } else if (text.matches("[+]?[0-9]+")) {
            long number =
                    new BigInteger(text).min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
            return byRevision ? number : TimeUnit.HOURS.toNanos(number);
        }
        try {
            return Values.duration(text).toNanos();
        } catch (IllegalArgumentException e) {
            String problem = text.matches("[-+]?[0-9.]+") ? "missing unit in" : "invalid";
            throw new InvalidSettingException(
                    "error parsing CompactionRetention: time: " + problem + " duration \"" + text + "\"");
        }
    }

    private static Duration unlessZero(Setting setting, Duration now) {
        Duration value = setting.duration(now);
        return value.isZero() ? now : value;
    }

    private AuthConfig auth(AuthConfig now) {
        in.group("Authentication");
        Setting ttl = in.flag("auth-token-ttl", "Seconds after its last use at which a simple auth token expires.");
        long seconds =
                Math.min(Integer.MAX_VALUE, ttl.unsigned(now.simpleTokenTtl().toSeconds()));
        return now.withSimpleTokenTtl(ttl.isGiven() ? Duration.ofSeconds(seconds) : now.simpleTokenTtl())
                .withToken(in.flag(
                                "auth-token",
                                "Auth token type: `simple`, or `jwt` followed by JWT options, such as `jwt,priv-key=FILE,sign-method=RS256,ttl=10m`.")
                        .text(now.token()))
                .withBcryptCost(in.flag(
                                "bcrypt-cost",
                                "Cost factor of bcrypt password hashes, from 4 to 31. Each increment doubles the time that a login takes.")
                        .unsigned(now.bcryptCost()))
                .withAuditLog(in.flag("audit-log", "Write an audit log to this file, or to `stdout`.")
                        .own()
                        .text(now.auditLog()));
    }

    private MaintenanceConfig maintenance(MaintenanceConfig now) {
        in.group("Maintenance");
        Duration downgrade = in.flag(
                        "downgrade-check-time",
                        "Interval at which the leader checks whether a downgrade is complete; 0 disables the check.")
                .duration(now.downgradeInterval());
        Setting threshold = in.flag(
                "bootstrap-defrag-threshold-megabytes",
                "Defragment at startup if that would free at least this many MiB; 0 disables it.");
        long mebibytes = Math.min(Long.MAX_VALUE >> 20, threshold.unsigned(now.defragmentationBytes() >> 20));
        CorruptionConfig corruption = corruption(now.corruption());
        BackupConfig backup = backup(now.backup());
        return new MaintenanceConfig(
                monitoring(now.monitoring()),
                corruption,
                backup,
                downgrade,
                threshold.isGiven() ? mebibytes << 20 : now.defragmentationBytes(),
                FeatureGate.STOP_GRPC_SERVICE_ON_DEFRAG.isEnabled(gates, now.stopServingOnDefragmentation()));
    }

    private CorruptionConfig corruption(CorruptionConfig now) {
        boolean enabled = !now.compactionInterval().isZero();
        Duration interval = in.flag(
                        "compact-hash-check-time",
                        "Interval at which the leader compares the members' compaction hashes to detect corruption. Requires the `CompactHashCheck` feature gate.")
                .duration(enabled ? now.compactionInterval() : HASH_CHECK_INTERVAL);
        if (interval.isZero() || interval.isNegative()) {
            throw new InvalidSettingException(
                    "--compact-hash-check-time must be >0 (set to " + DurationText.format(interval) + ")");
        }
        return now.withCompactionInterval(
                        FeatureGate.COMPACT_HASH_CHECK.isEnabled(gates, enabled) ? interval : Duration.ZERO)
                .withAtStart(FeatureGate.INITIAL_CORRUPT_CHECK.isEnabled(gates, now.atStart()))
                .withInterval(in.flag(
                                "corrupt-check-time",
                                "Interval at which the leader compares the keys of all members to detect corruption; 0 disables the check.")
                        .duration(now.interval()));
    }

    private BackupConfig backup(BackupConfig now) {
        BackupConfig backup = now.withFolder(
                        in.flag("backup-dir", "Enable scheduled backups, which the leader writes to this directory.")
                                .own()
                                .path(now.folder()))
                .withInterval(in.flag("backup-interval", "Interval between scheduled backups.")
                        .own()
                        .duration(now.interval()))
                .withRetention(in.flag("backup-retention", "Number of scheduled backups to keep.")
                        .own()
                        .unsigned(now.retention()))
                .withUrl(Optional.of(in.flag(
                                        "backup-url",
                                        "Enable scheduled backups, which the leader writes to this bucket, as `s3://BUCKET/PREFIX`.")
                                .own()
                                .text(now.url().orElse("")))
                        .filter(url -> !url.isEmpty()))
                .withKeyFile(in.flag(
                                "backup-key-file",
                                "File with the age keys for the backups in a bucket. The first key encrypts, and all keys decrypt.")
                        .own()
                        .path(now.keyFile()))
                .withLogInterval(in.flag(
                                "backup-log-interval",
                                "Interval at which the leader archives its log beside the backups. 0 disables the archive.")
                        .own()
                        .duration(now.logInterval()));
        if (in.get("backup-interval").isGiven() || in.get("backup-retention").isGiven()) {
            ConfigRules.checkBackups(backup);
        }
        return backup;
    }

    private MonitoringConfig monitoring(MonitoringConfig now) {
        in.group("Monitoring");
        return now.withCallHistograms(in.flag(
                                "metrics",
                                "Level of detail of the metrics: `basic`, or `extensive` to add gRPC latency histograms.")
                        .text(now.callHistograms() ? "extensive" : "basic")
                        .equals("extensive"))
                .withSlowApply(in.flag(
                                "warning-apply-duration",
                                "Log a warning if applying a request or serving a read takes longer than this.")
                        .duration(now.slowApply()))
                .withSlowCall(in.flag(
                                "warning-unary-request-duration",
                                "Log a warning if a unary gRPC call takes longer than this.")
                        .duration(now.slowCall()));
    }
}
