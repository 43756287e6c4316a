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
     * @param config the configuration
     * @param discardsV2Data whether the member may discard the data of etcd's v2 store
     * @param gates the feature gates that are set, by name
     */
    public record Result(MemberConfig config, boolean discardsV2Data, Map<String, Boolean> gates) {}

    private MemberFlags(Declarations in) {
        this.in = in;
        in.group("Member");
        gates = in.flag("feature-gates", "Features to switch on or off, such as `LeaseCheckpoint=true,AllBeta=true`.")
                .gates();
    }

    /**
     * Declares all settings of a member and applies those that have a value.
     *
     * @param now provides the defaults
     * @throws InvalidSettingException if a value is not allowed
     */
    public static Result read(Declarations in, MemberConfig now) {
        return new MemberFlags(in).read(now);
    }

    private Result read(MemberConfig now) {
        String name =
                in.flag("name", "Name of the member, unique in its cluster.").text(now.name());
        StorageConfig storage = storage(now.storage());
        boolean discardsV2Data = discardsV2Data();
        ClientConfig clients = NetworkFlags.clients(in, now.clients());
        PeerConfig peers = NetworkFlags.peers(in, now.peers(), gates);
        TlsFlags tls = new TlsFlags(in);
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
        return new Result(config, discardsV2Data, gates);
    }

    private StorageConfig storage(StorageConfig now) {
        in.group("Storage");
        Setting engine = in.flag(
                        "storage",
                        "Storage engine: `rocksdb`, `bbolt`, `h2` or `memory`. Without this setting, an existing data directory keeps its engine.")
                .own();
        Setting folder =
                in.flag("data-dir", "Data directory. The server's default is the member's name followed by `.etcd`.");
        Setting snapshots = in.flag("max-snapshots", "Snapshot files to retain; 0 for all. Deprecated.");
        if (snapshots.isGiven()) {
            in.warn("--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.");
        }
        return now.withEngine(engine.text(now.engine()))
                .withDataDir(folder.path(Optional.of(now.dataDir())).orElse(now.dataDir()))
                .withSnapshotsMax(snapshots.unsigned(now.snapshotsMax()))
                .withWalDir(in.flag("wal-dir", "Directory of the Raft log, if it is not in the data directory.")
                        .path(now.walDir()))
                .withWalsMax(in.flag("max-wals", "Files of the Raft log to retain; 0 for all.")
                        .unsigned(now.walsMax()))
                .withUnsafeNoSync(
                        in.flag("unsafe-no-fsync", "Write without fsync. A crash of the machine then loses data.")
                                .bool(now.unsafeNoSync()))
                .withCommits(commits(now.commits()));
    }

    private CommitSettings commits(CommitSettings now) {
        long millis = in.flag(
                        "backend-batch-interval", "Longest time between two commits of `bbolt`; 0 for the default.")
                .duration(Duration.ofMillis(now.intervalMillis()))
                .toMillis();
        int changes = in.flag("backend-batch-limit", "Changes after which `bbolt` commits; 0 for the default.")
                .number(now.changesMax());
        in.flag("backend-bbolt-freelist-type", "The engine `bbolt` has one kind of free list.")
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
                "`write-only-drop-data` or `write-only-skip-check` lets the member discard the keys and users of etcd's v2 store. With `write-only` or `gone`, it refuses them.");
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
                "Milliseconds without a heartbeat after which a follower starts an election: at least five heartbeats, at most 50000.");
        long election = timeout.unsigned(now.electionMillis());
        refuseIf(
                timeout.isGiven() && election > ELECTION_MILLIS_MAX,
                "--election-timeout[" + election + "ms] is too long, and should be set less than " + ELECTION_MILLIS_MAX
                        + "ms");
        return now.withHeartbeatMillis(heartbeat)
                .withElectionMillis(election)
                .withPreVote(in.flag(
                                "pre-vote",
                                "Ask for pre-votes before an election, so that a returning member does not depose the leader.")
                        .bool(now.preVote()))
                .withInitialElectionTickAdvance(
                        in.flag("initial-election-tick-advance", "Shorten the first election timeout after a start.")
                                .bool(now.initialElectionTickAdvance()))
                .withSnapshotCount(in.flag("snapshot-count", "Applied entries between two snapshots of the Raft log.")
                        .unsigned(now.snapshotCount()))
                .withSnapshotCatchUpEntries(
                        in.flag("snapshot-catchup-entries", "Entries to retain behind a snapshot for slow followers.")
                                .unsigned(now.snapshotCatchUpEntries()));
    }

    private ServiceConfig service(ServiceConfig now) {
        in.group("Requests and limits");
        return now.withQuotaBytes(in.flag(
                                "quota-backend-bytes",
                                "Size of the store at which writes are refused: 0 for 2 GiB, or less with the engine `memory`; negative for no limit.")
                        .number(now.quotaBytes()))
                .withMemoryBytes(in.flag(
                                "memory-budget-bytes",
                                "Part of the heap for requests, responses, caches and the key index, at least 32 MiB; 0 for all of it, or half of it if embedded.")
                        .own()
                        .number(now.memoryBytes()))
                .withRequestBytesMax(in.flag("max-request-bytes", "Maximum size of a request.")
                        .unsigned(now.requestBytesMax()))
                .withTxnOpsMax(in.flag("max-txn-ops", "Maximum number of operations in a transaction.")
                        .unsigned(now.txnOpsMax()))
                .withWatchProgressInterval(unlessZero(
                        in.flag(
                                "watch-progress-notify-interval",
                                "Interval between progress notifications of idle watches; 0 for the default."),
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
                        "Unit of the retention: `periodic` for a time, `revision` for a number of revisions.")
                .text(wasByRevision ? "revision" : "periodic");
        boolean byRevision = mode.equals("revision");
        refuseIf(mode.isEmpty(), "undefined auto-compaction-mode");
        refuseIf(!byRevision && !mode.equals("periodic"), "unknown auto-compaction-mode \"" + mode + "\"");
        Setting retention = in.flag(
                "auto-compaction-retention",
                "History to retain: a duration, a number of hours, or a number of revisions; 0 for no automatic compaction. Unless this is set, the autopilot limits the history.");
        String text = retention.text(String.valueOf(now.autoRetention()));
        refuseIf(
                byRevision != wasByRevision && now.autoRetention() != 0 && !retention.isGiven(),
                "--auto-compaction-mode changes the unit of the retention: set --auto-compaction-retention with it");
        int batch = in.flag("compaction-batch-limit", "Rows that a compaction deletes in one batch; 0 for the default.")
                .number(now.batchLimit());
        return (retention.isGiven() ? now.withAutoRetention(retention(text, byRevision)) : now)
                .withAutoMode(byRevision ? CompactionConfig.Mode.REVISION : CompactionConfig.Mode.PERIODIC)
                .withBatchLimit(batch == 0 ? now.batchLimit() : batch)
                .withBatchPause(unlessZero(
                        in.flag("compaction-sleep-interval", "Pause after each batch of deletions."),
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
        Setting ttl = in.flag("auth-token-ttl", "Seconds for which a simple token is valid after its last use.");
        long seconds =
                Math.min(Integer.MAX_VALUE, ttl.unsigned(now.simpleTokenTtl().toSeconds()));
        return now.withSimpleTokenTtl(ttl.isGiven() ? Duration.ofSeconds(seconds) : now.simpleTokenTtl())
                .withToken(in.flag(
                                "auth-token",
                                "Kind of tokens: `simple`, or `jwt` with options, such as `jwt,priv-key=FILE,sign-method=RS256,ttl=10m`.")
                        .text(now.token()))
                .withBcryptCost(in.flag(
                                "bcrypt-cost",
                                "Cost of password hashes, from 4 to 31. Each step doubles the time of a login.")
                        .unsigned(now.bcryptCost()))
                .withAuditLog(in.flag("audit-log", "File of the audit log, or `stdout`.")
                        .own()
                        .text(now.auditLog()));
    }

    private MaintenanceConfig maintenance(MaintenanceConfig now) {
        in.group("Maintenance");
        Duration downgrade = in.flag(
                        "downgrade-check-time",
                        "Interval at which the leader checks whether a downgrade is complete; 0 for never.")
                .duration(now.downgradeInterval());
        Setting threshold = in.flag(
                "bootstrap-defrag-threshold-megabytes",
                "Defragment at the start if that frees at least this many MiB; 0 for never.");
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
                        "Interval at which the leader compares the hashes of compactions, with the gate `CompactHashCheck`.")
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
                                "Interval at which the leader compares the keys of all members; 0 for never.")
                        .duration(now.interval()));
    }

    private BackupConfig backup(BackupConfig now) {
        BackupConfig backup = now.withFolder(
                        in.flag("backup-dir", "Directory in which the leader writes scheduled backups.")
                                .own()
                                .path(now.folder()))
                .withInterval(in.flag("backup-interval", "Time between two backups.")
                        .own()
                        .duration(now.interval()))
                .withRetention(
                        in.flag("backup-retention", "Backups to retain.").own().unsigned(now.retention()));
        if (in.get("backup-interval").isGiven() || in.get("backup-retention").isGiven()) {
            ConfigRules.checkBackups(backup);
        }
        return backup;
    }

    private MonitoringConfig monitoring(MonitoringConfig now) {
        in.group("Monitoring");
        return now.withCallHistograms(
                        in.flag("metrics", "`extensive` adds histograms of the duration of gRPC calls to the metrics.")
                                .text(now.callHistograms() ? "extensive" : "basic")
                                .equals("extensive"))
                .withSlowApply(in.flag("warning-apply-duration", "Log a command or a read that takes longer.")
                        .duration(now.slowApply()))
                .withSlowCall(in.flag("warning-unary-request-duration", "Log a unary gRPC call that takes longer.")
                        .duration(now.slowCall()));
    }
}
