/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.problem;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * The kinds of problems, each with its usual remedy. One member cannot tell that a destructive step is safe.
 *
 * <p>The table in {@code docs/operators/troubleshooting.md} is generated from this file. The first paragraph of a
 * constant's comment says when the problem is reported, and a second paragraph has advice that the remedy lacks.
 */
@API(status = API.Status.INTERNAL)
public enum ProblemCode {
    /**
     * The member has known no leader for four election timeouts.
     *
     * <p>Only if a majority has lost its data, see docs/operators/disaster-recovery.md.
     */
    QUORUM_NO_LEADER("start the other voters, and check the network between them"),
    /** The leader was lost more than three times in 15 minutes, not counting leadership transfers. */
    QUORUM_ELECTIONS("check the disks, the CPU and the network of the voters, or raise --election-timeout"),
    /**
     * The member has been unable to connect to a peer for three seconds.
     *
     * <p>After {@code Connection refused}, check the peer's --listen-peer-urls. A timeout suggests a firewall.
     */
    MEMBERS_UNREACHABLE("check that the member runs and listens on its peer URL, and that no firewall is in between"),
    /** The TLS handshake with a peer fails. */
    MEMBERS_TLS("check the peer certificates and --peer-trusted-ca-file on both sides; their logs have the details"),
    /**
     * The process at a peer's URL belongs to another cluster, is another member, or has an incompatible version.
     *
     * <p>See docs/operators/disaster-recovery.md#members-disagree.
     */
    MEMBERS_MISMATCH("the two do not belong to one cluster. Compare their data directories, --initial-cluster and"
            + " versions, and delete no data before you know which side has the writes. If they were restored from"
            + " different files or with different restore IDs, and the others already serve, restore nothing, and"
            + " replace the rejected member. If none serves, restore all from one file with one new ID"),
    /**
     * A new member has waited three seconds for the answers of the other initial members. It has no client port yet, so
     * only its log and its metrics port show this.
     */
    MEMBERS_BOOTSTRAP_WAITS("start all members of --initial-cluster, with the same list and token. A corrected list or"
            + " token acts only on an empty data directory"),
    /**
     * The member's peer URL in the member list differs from the URL in its settings.
     *
     * <p>If the member unexpectedly runs as a cluster of one, see docs/operators/disaster-recovery.md#members-disagree.
     */
    MEMBERS_PEER_URL("correct --initial-advertise-peer-urls, or the member list with \"quoratectl member update\""),
    /**
     * The member runs with --force-new-cluster, and without the autopilot. It skips the flag if its last startup had it
     * too, or if it comes from a restore of several members.
     *
     * <p>If it has skipped the flag and has no quorum, start the other members. If the flag was a mistake, see
     * docs/operators/disaster-recovery.md#members-disagree.
     */
    MEMBERS_FORCED(
            "remove the flag, and restart the member. Keep the data directories of its former peers, which may have later writes: they exit when they reach this member"),
    /**
     * A peer runs an etcd before 3.5.33, 3.6.14 or 3.7.1.
     *
     * <p>See docs/operators/coming-from-etcd.md#switching.
     */
    MEMBERS_OLD_ETCD("update etcd on that member, or switch it to Quorate. There is no risk without authentication and"
            + " nested transactions, as under Kubernetes"),
    /**
     * Round trips to a peer keep taking longer than both 250 ms and a quarter of the election timeout.
     *
     * <p>The election timeout should be ten times the round-trip time.
     */
    MEMBERS_SLOW(
            "check the bandwidth of that link and the CPU. If the members are far apart, raise --election-timeout on all of them"),
    /**
     * The connection to a peer broke three times in a minute, and the peer did not restart.
     *
     * <p>If heartbeats arrive but entries do not, the MTU is too large.
     */
    MEMBERS_UNSTABLE(
            "unless a member keeps restarting or pausing, check the network between them: packet loss, a"
                    + " proxy or firewall that cuts connections, or an MTU that drops large packets (test it with ping -M do -s SIZE)"),
    /** A peer's clock differs by more than a second. */
    MEMBERS_CLOCK("synchronize the clocks, for example with NTP"),
    /**
     * A follower is more than 5,000 entries behind, or a connected voter lacks entries that were committed 10 seconds
     * ago.
     */
    LAG_FOLLOWER("unless it catches up, check its disk, CPU and network"),
    /** The member has been sending, receiving or installing a snapshot for more than five seconds. */
    LAG_SNAPSHOT("wait, and restart neither member; if it is too slow, check their disks and the network"),
    /** A thread of the member makes no progress, and {@code /livez} fails. */
    STALL_WORKERS("check its disk, its CPU and its log"),
    /** The process was repeatedly paused for longer than both a second and the election timeout. */
    STALL_PAUSES("give the member more CPU, and check for swapping and long garbage collections"),
    /**
     * The data of the member in {@code subject} has diverged: it has other keys, or has written other data for the same
     * log entries, than a majority of the members.
     *
     * <p>See docs/operators/disaster-recovery.md#an-outvoted-member.
     */
    HASHES_MINORITY(
            "delete nothing. Export that member's keys (docs/operators/disaster-recovery.md#save-and-compare-keys), and compare them with another"
                    + " member's. \"quoratectl doctor\" checks whether it can then be replaced"),
    /**
     * This member and the peer in {@code subject} have different data, and it knows of no majority, or the verdict was
     * lifted.
     *
     * <p>See docs/operators/disaster-recovery.md#members-disagree.
     */
    HASHES_DIFFER("delete nothing; \"quoratectl doctor\" compares all members"),
    /**
     * The member in {@code subject} needs a snapshot, but the leader is outvoted, or the members disagree.
     *
     * <p>See docs/operators/disaster-recovery.md#a-follower-waits-for-a-snapshot.
     */
    HASHES_NO_SOURCE("delete nothing, start the members that are down, and follow \"quoratectl doctor\". If the quorum"
            + " needs the waiting member, save both sides: stop all members, and copy their data directories. Compare"
            + " the copies, and then recover from the side that you keep, or restore a backup"
            + " (docs/operators/disaster-recovery.md#a-follower-waits-for-a-snapshot)"),
    /**
     * The {@code NOSPACE} alarm is active.
     *
     * <p>See docs/operators/maintenance.md#database-space-exceeded.
     */
    ALARMS_NOSPACE("\"quoratectl doctor\" names the step that is missing"),
    /**
     * The {@code CORRUPT} alarm is active.
     *
     * <p>See docs/operators/disaster-recovery.md#members-disagree.
     */
    ALARMS_CORRUPT("delete nothing, since the alarm may name a healthy member; \"quoratectl doctor\" compares them"),
    /** The data in use exceeds 80% of the quota, and is mostly current keys. */
    QUOTA_KEYS("`quoratectl du` shows what takes the space. Raise --quota-backend-bytes on all members, or save a"
            + " snapshot, delete keys, compact and defragment"),
    /** The store exceeds 80% of its quota, but the data in use does not. */
    QUOTA_FRAGMENTED("run `" + StoreSpace.DEFRAG + "`"),
    /**
     * A prefix has nearly reached its prefix quota, has exceeded a warning limit, or has had writes rejected in the
     * last minute.
     *
     * <p>See docs/operators/quotas.md.
     */
    QUOTA_PREFIX("`quoratectl du` shows what fills the prefix. Stop the client that writes too much, or raise the limit"
            + " in --prefix-quota-file on all members"),
    /**
     * The file of --prefix-quota-file is wrong or missing.
     *
     * <p>See docs/operators/quotas.md#write-the-rules.
     */
    QUOTA_RULES("correct the file before the member restarts, because it does not start with this file"),
    /**
     * The data in use exceeds half of the quota or of the key index memory, and is mostly history.
     *
     * <p>Before any compaction, undo accidental writes (docs/operators/undo.md). Then free space
     * (docs/operators/maintenance.md#database-space-exceeded).
     */
    HISTORY_LARGE("set or shorten --auto-compaction-retention, unless the autopilot or kube-apiserver compacts"
            + " (docs/operators/maintenance.md#choose-a-compaction-setting)"),
    /**
     * Keys and leases take over 70% of the key index memory, or new keys are rejected.
     *
     * <p>If the message says {@code clients hold N leases}, proceed as for {@code clients.leases}. Let receipts
     * (idempotency keys) expire instead of deleting them. See docs/limits.md#key-index-memory.
     */
    MEMORY_KEYS("raise the heap size on all members, or save a snapshot, delete keys and compact"),
    /**
     * A memory pool other than the key index was full within the last five minutes, and no {@code clients.*} problem
     * explains it.
     *
     * <p>See docs/limits.md#memory.
     */
    MEMORY_REFUSALS("raise the heap size, or slow down the clients"),
    /** Clients keep making large reads, or slow reads without paging. */
    CLIENTS_LISTS("make that client read in pages (a limit), read a narrower range, or list once and then watch"),
    /**
     * About 5,000 long-lived leases have no key, or prefix quotas have begun to limit grants.
     *
     * <p>See docs/operators/quotas.md#what-tenants-share.
     */
    CLIENTS_LEASES("make the client that grants them reuse or revoke its leases, or give them a shorter TTL."
            + " `quoratectl lease prune` shows the leaked ones, and revokes them with --yes"),
    /** One connection has 10,000 watchers, or watchers have nearly used up their memory. */
    CLIENTS_WATCHERS("make that client cancel the watches that it no longer needs; restarting it frees them. If it"
            + " needs them all, watch a prefix instead of single keys, or raise the heap size"),
    /** The queue of a watch stream has been full for ten seconds, and the stream is not catching up. */
    CLIENTS_SLOW_WATCHERS("repair or restart that client, or make it watch fewer keys. It gets the events later, unless"
            + " a compaction discards them first"),
    /** Within two minutes, clients logged in 3,000 times. */
    CLIENTS_LOGINS("make that client keep its connection and its token, instead of logging in for each request"),
    /**
     * The member keeps rejecting requests, logins or TLS handshakes, or closing connections for too many pings.
     *
     * <p>The problem ends within two minutes of the last rejection.
     */
    CLIENTS_REJECTED("correct that client"),
    /**
     * Clients use all the file descriptors that they may have.
     *
     * <p>See docs/limits.md#connections.
     */
    CONNECTIONS_DESCRIPTORS("look for a client that leaks connections, or raise the limit (ulimit -n, LimitNOFILE)"),
    /** Client connections use all their memory. */
    CONNECTIONS_MEMORY("look for a client that leaks connections, or raise the heap size"),
    /** The database has not accepted this instance's calls for three seconds, or row-level security hides its rows. */
    DATABASE_UNAVAILABLE(
            "check the database, its synchronous standby and the network; the instance reconnects by itself"),
    /**
     * The tables are incomplete, corrupt, renamed, of another store or of a newer format, or a former primary answers.
     * The instance writes nothing.
     *
     * <p>The instance continues when the cause is gone.
     */
    DATABASE_UNUSABLE(
            "wait if a restore is running. Otherwise keep the instances running, save their data with \"quoratectl snapshot save FILE --latest=false\" (in an application, with Snapshots.save), and restore the tables from a backup"),
    /**
     * The leader has found a corrupt snapshot or log row, and writes new snapshots. With the subject {@code obsolete},
     * it cannot delete old data.
     *
     * <p>See docs/operators/postgresql.md#corrupt-tables.
     */
    DATABASE_CORRUPT(
            "keep this instance running until the problem has ended, because it writes new snapshots from its own copy. Check the database's disk, and who else writes to these tables"),
    /**
     * In the last 15 minutes, the database has lost writes that this instance had applied. If the instance was away for
     * too long to check that, it reports a possible loss.
     *
     * <p>If a possible loss was real, run {@code quoratectl discard-history} (docs/operators/postgresql.md#restore).
     */
    DATABASE_LOSS(
            "check what the applications wrote last, and restart those that held a lock. Synchronous replication prevents such a loss in a failover"),
    /** The revision is ahead of the database's clock, so a restore could repeat revisions. */
    DATABASE_CLOCK(
            "correct the clock of the database server. The problem ends when that clock has passed the revision. If it was far ahead, use `snapshot save`, and `snapshot restore` into a new schema"),
    /**
     * This instance and the one in {@code subject} have written different data for the same log entries. The log in the
     * database is not truncated meanwhile.
     *
     * <p>To compare their snapshots, see docs/operators/disaster-recovery.md#save-and-compare-keys. The log message
     * that the remedy waits for is {@code saved a snapshot in the database}.
     */
    DATABASE_DIFFERS(
            "save a snapshot of each instance (in an application, with Snapshots.save), compare them, and stop the instances with the wrong data. Start new ones after the others have logged two snapshots"),
    /** The database answers, but the instance has not reached the end of the log for ten seconds. */
    DATABASE_LAG("unless it catches up, give the instance more CPU, and check its network to the database"),
    /**
     * The tables exceed ten times the store's size by 1 GiB.
     *
     * <p>The problem ends up to a minute after its cause.
     */
    DATABASE_SIZE(
            "end long transactions and unused replication slots, which hold back vacuum, and check that autovacuum runs. VACUUM FULL then frees the space, but blocks the instances meanwhile"),
    /**
     * The database runs with {@code fsync=off}, and is not Neon.
     *
     * <p>The problem ends up to a minute after its cause.
     */
    DATABASE_UNSAFE("set fsync=on, unless the database's provider makes commits durable by other means"),
    /** PostgreSQL warns that it is running out of transaction IDs. Writes still work. */
    DATABASE_WRAPAROUND(
            "end long and prepared transactions and unused replication slots, and run VACUUM in the database that the warning names"),
    /** In the last five minutes, five WAL syncs took over 0.512 s, or most took over 0.128 s. */
    DISK_SLOW("give the member a faster disk, or one of its own"),
    /**
     * Free space is below 192 MiB, or below the autopilot's disk reserve, or too small for the leader's snapshot.
     *
     * <p>See docs/operators/space.md#the-disk-reserve.
     */
    DISK_FULL("enlarge the volume, or free space on it, but delete none of the member's files"),
    /**
     * The data directory or the WAL directory of the running member was deleted or moved, so its writes are no longer
     * durable.
     *
     * <p>Do not stop the member before you have saved a snapshot of it.
     */
    DISK_MISSING(
            "do not stop the member: its writes are no longer durable. Save a snapshot at once, with \"quoratectl snapshot save FILE --latest=false\" and this member as the endpoint (in an application, with Snapshots.save). If the directory was moved, move it back. Otherwise see docs/operators/disaster-recovery.md"),
    /**
     * With the autopilot, the volume is too small to replace the member.
     *
     * <p>See docs/operators/space.md#space-for-a-replacement.
     */
    DISK_REPLACEMENT("enlarge the volume, move other files off it, or save a snapshot elsewhere and delete keys"),
    /** The member cannot write to its backup directory, cannot use its bucket, or has no key for the latest backup. */
    BACKUP_DIRECTORY("give the member write access, or correct --backup-dir, --backup-url or --backup-key-file"),
    /**
     * The leader's last backup has failed, or is older than twice --backup-interval plus a minute. Without a log
     * archive, also: a write has been in no backup for 90 s longer than the interval, or the latest backup was deleted.
     */
    BACKUP_OVERDUE("give all members a writable --backup-dir with free space, or a --backup-url"),
    /**
     * Another running cluster with the same token and peer addresses writes to the backup location.
     *
     * <p>See docs/operators/backups.md#set-up.
     */
    BACKUP_CONFLICT("give that cluster a backup location of its own, and move its backups away"),
    /**
     * A write has been missing from the log archive for too long, the leader cannot read the archive, or an object of
     * the latest state was deleted.
     *
     * <p>If objects are missing, find out what deletes them. See docs/operators/backups.md#monitor.
     */
    BACKUP_LOG("make the backup location reachable and writable; the leader then catches up by itself"),
    /**
     * A restore may give the data of an outvoted member.
     *
     * <p>Let another member lead, which then writes a full backup. See
     * docs/operators/backups.md#backups-after-a-repair.
     */
    BACKUP_OUTVOTED("keep the backup location reachable and writable; the members then continue by themselves"),
    /**
     * The latest full backup is from before a repair.
     *
     * <p>See docs/operators/backups.md#backups-after-a-repair.
     */
    BACKUP_UNTRUSTED(
            "keep the backup location writable, and end any alarm CORRUPT; the leader then writes a full backup"),
    /**
     * A certificate or a CA has expired or expires soon.
     *
     * <p>See docs/operators/tls.md#renewing-certificates.
     */
    CERTIFICATES_EXPIRY("renew it; if it is a CA that is no longer needed, remove it from its file"),
    /**
     * A TLS file has a problem that makes new connections fail.
     *
     * <p>See docs/operators/tls.md#certificate-file-problems.
     */
    CERTIFICATES_INVALID("replace the certificate and its key"),
    /**
     * The autopilot has waited for three election timeouts.
     *
     * <p>If data is lost, see docs/operators/disaster-recovery.md.
     */
    AUTOPILOT_WAITS("the autopilot continues by itself once the cause is gone"),
    /**
     * After a recovery or a restore, the old and the new cluster exist side by side.
     *
     * <p>See docs/operators/disaster-recovery.md#split-brain.
     */
    AUTOPILOT_SPLIT_BRAIN("choose one timeline. Stop the instances with the other one, move their data dirs to a safe"
            + " place, and start them empty"),
    /**
     * The member has set aside old or corrupt data.
     *
     * <p>See docs/operators/disaster-recovery.md#retained-data.
     */
    AUTOPILOT_RETAINED_DATA("move that directory to a safe place"),
    /**
     * Authentication is enabled, but the peer ports do not use mTLS.
     *
     * <p>See docs/operators/autopilot.md#change-the-peer-urls.
     */
    AUTOPILOT_NO_REPLACEMENT("use mTLS on the peer ports"),
    /**
     * Background work keeps failing: automatic compaction, defragmentation, lease expiry, saving the key index, the
     * audit log or tracing.
     */
    TASKS_FAILING("the member keeps retrying; remove the cause");

    private final String remedy;

    ProblemCode(String remedy) {
        this.remedy = remedy;
    }

    /** Returns the stable name, such as {@code quorum.no_leader}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replaceFirst("_", ".");
    }

    public String remedy() {
        return remedy;
    }

    public boolean is(Problem problem) {
        return problem.code().equals(text());
    }

    /** Returns why an instance cannot use its database, if one of its current problems tells. */
    public static Optional<String> databaseFault(List<Problem> problems) {
        return problems.stream()
                .filter(one -> one.isCurrent() && (DATABASE_UNAVAILABLE.is(one) || DATABASE_UNUSABLE.is(one)))
                .map(one -> "the instance cannot use its database: " + one.cause())
                .findFirst();
    }

    /** Returns a problem without times, which the list of a member adds. */
    public Problem of(String subject, String cause) {
        return new Problem(text(), subject, cause, remedy, Instant.EPOCH, null);
    }

    public Problem of(String cause) {
        return of("", cause);
    }
}
