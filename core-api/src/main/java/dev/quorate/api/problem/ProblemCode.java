/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.problem;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.apiguardian.api.API;

/** The kinds of problems, each with its usual remedy. One member cannot tell that a destructive step is safe. */
@API(status = API.Status.INTERNAL)
public enum ProblemCode {
    QUORUM_NO_LEADER("start the other voters, and check the network between them"),
    QUORUM_ELECTIONS("check the disks, the CPU and the network of the voters, or raise --election-timeout"),
    MEMBERS_UNREACHABLE("check that the member runs and listens on its peer URL, and that no firewall is in between"),
    MEMBERS_TLS("check the peer certificates and --peer-trusted-ca-file on both sides; their logs have the details"),
    MEMBERS_MISMATCH("the two do not belong to one cluster. Compare their data directories, --initial-cluster and"
            + " versions, and delete no data before you know which side has the writes"),
    MEMBERS_OTHER_STORE(
            "both can grant the same lock, and they cannot be merged. Choose one store, stop the instances of"
                    + " the other, and move their data dirs to a safe place. If they are meant to be apart, correct initial-cluster"),
    MEMBERS_PEER_URL("correct --initial-advertise-peer-urls, or the member list with \"quoratectl member update\""),
    MEMBERS_FORCED(
            "remove the flag, and restart the member. Keep the data directories of its former peers, which may have later writes: they exit when they reach this member"),
    MEMBERS_SLOW(
            "check the bandwidth of that link and the CPU. If the members are far apart, raise --election-timeout on all of them"),
    MEMBERS_UNSTABLE(
            "unless a member keeps restarting or pausing, check the network between them: packet loss, a"
                    + " proxy or firewall that cuts connections, or an MTU that drops large packets (test it with ping -M do -s SIZE)"),
    MEMBERS_CLOCK("synchronize the clocks, for example with NTP"),
    LAG_FOLLOWER("unless it catches up, check its disk, CPU and network"),
    LAG_SNAPSHOT("wait, and restart neither member; if it is too slow, check their disks and the network"),
    STALL_WORKERS("check its disk, its CPU and its log"),
    STALL_PAUSES("give the member more CPU, and check for swapping and long garbage collections"),
    HASHES_MINORITY("delete nothing. Save that member's keys with \"quoratectl export\", and compare them with another"
            + " member's. \"quoratectl doctor\" checks whether it can then be replaced"),
    HASHES_DIFFER("delete nothing; \"quoratectl doctor\" compares all members"),
    HASHES_NO_SOURCE("delete nothing, start the members that are down, and follow \"quoratectl doctor\". If the quorum"
            + " needs the waiting member, save both sides: stop all members, and copy their data directories. Compare"
            + " the copies, and then recover from the side that you keep, or restore a backup"
            + " (docs/operators/troubleshooting.md#a-follower-waits-for-a-snapshot)"),
    ALARMS_NOSPACE("\"quoratectl doctor\" names the step that is missing"),
    ALARMS_CORRUPT("delete nothing, since the alarm may name a healthy member; \"quoratectl doctor\" compares them"),
    QUOTA_KEYS("`quoratectl du` shows what takes the space. Raise --quota-backend-bytes on all members, or save a"
            + " snapshot, delete keys, compact and defragment"),
    QUOTA_FRAGMENTED("run `" + StoreSpace.DEFRAG + "`"),
    QUOTA_PREFIX("`quoratectl du` shows what fills the prefix. Stop the client that writes too much, or raise the limit"
            + " in --prefix-quota-file on all members"),
    QUOTA_RULES("correct the file before the member restarts, because it does not start with this file"),
    HISTORY_LARGE("set or shorten --auto-compaction-retention, unless the autopilot or kube-apiserver compacts"
            + " (docs/operators/maintenance.md#choose-a-compaction-setting)"),
    MEMORY_KEYS("raise the heap size on all members, or save a snapshot, delete keys and compact"),
    MEMORY_REFUSALS("raise the heap size, or slow down the clients"),
    CLIENTS_LISTS("make that client read in pages (a limit), read a narrower range, or list once and then watch"),
    CLIENTS_LEASES("make the client that grants them reuse or revoke its leases, or give them a shorter TTL."
            + " `quoratectl lease prune` shows the leaked ones, and revokes them with --yes"),
    CLIENTS_WATCHERS("make that client cancel the watches that it no longer needs; restarting it frees them. If it"
            + " needs them all, watch a prefix instead of single keys, or raise the heap size"),
    CLIENTS_SLOW_WATCHERS("repair or restart that client, or make it watch fewer keys. It gets the events later, unless"
            + " a compaction discards them first"),
    CLIENTS_LOGINS("make that client keep its connection and its token, instead of logging in for each request"),
    CLIENTS_REJECTED("correct that client"),
    CONNECTIONS_DESCRIPTORS("look for a client that leaks connections, or raise the limit (ulimit -n, LimitNOFILE)"),
    CONNECTIONS_MEMORY("look for a client that leaks connections, or raise the heap size"),
    DATABASE_UNAVAILABLE(
            "check the database, its synchronous standby and the network; the instance reconnects by itself"),
    DATABASE_UNUSABLE(
            "wait if a restore is running. Otherwise keep the instances running, save their data with \"quoratectl snapshot save\" (in an application, with Snapshots.save), and restore the tables from a backup"),
    DATABASE_CORRUPT(
            "keep this instance running until the problem has ended, because it writes new snapshots from its own copy. Check the database's disk, and who else writes to these tables"),
    DATABASE_LOSS(
            "check what the applications wrote last, and restart those that held a lock. Synchronous replication prevents such a loss in a failover"),
    DATABASE_CLOCK(
            "correct the clock of the database server. The problem ends when that clock has passed the revision"),
    DATABASE_DIFFERS(
            "save a snapshot of each instance (in an application, with Snapshots.save), compare them, and stop the instances with the wrong data. Start new ones after the others have logged two snapshots"),
    DATABASE_LAG("unless it catches up, give the instance more CPU, and check its network to the database"),
    DATABASE_SIZE(
            "end long transactions and unused replication slots, which hold back vacuum, and check that autovacuum runs. VACUUM FULL then frees the space, but blocks the instances meanwhile"),
    DATABASE_UNSAFE("set fsync=on, unless the database's provider makes commits durable by other means"),
    DATABASE_WRAPAROUND(
            "end long and prepared transactions and unused replication slots, and run VACUUM in the database that the warning names"),
    DISK_SLOW("give the member a faster disk, or one of its own"),
    DISK_FULL("enlarge the volume, or free space on it, but delete none of the member's files"),
    DISK_MISSING(
            "do not stop the member: its writes are no longer durable. Save a snapshot at once, with \"quoratectl snapshot save FILE\" and this member as the endpoint (in an application, with Snapshots.save). If the directory was moved, move it back. Otherwise see docs/operators/disaster-recovery.md"),
    DISK_REPLACEMENT("enlarge the volume, move other files off it, or save a snapshot elsewhere and delete keys"),
    BACKUP_DIRECTORY("give the member write access, or correct --backup-dir, --backup-url or --backup-key-file"),
    BACKUP_OVERDUE("give all members a writable --backup-dir with free space, or a --backup-url"),
    BACKUP_CONFLICT("give that cluster a backup location of its own, and move its backups away"),
    BACKUP_LOG("make the backup location reachable and writable; the leader then catches up by itself"),
    BACKUP_OUTVOTED("keep the backup location reachable and writable; the members then continue by themselves"),
    BACKUP_UNTRUSTED(
            "keep the backup location writable, and end any alarm CORRUPT; the leader then writes a full backup"),
    CERTIFICATES_EXPIRY("renew it; if it is a CA that is no longer needed, remove it from its file"),
    CERTIFICATES_INVALID("replace the certificate and its key"),
    AUTOPILOT_WAITS("the autopilot continues by itself once the cause is gone"),
    AUTOPILOT_SPLIT_BRAIN("choose one timeline. Stop the instances with the other one, move their data dirs to a safe"
            + " place, and start them empty"),
    AUTOPILOT_RETAINED_DATA("move that directory to a safe place"),
    AUTOPILOT_NO_REPLACEMENT("use mTLS on the peer ports"),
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

    /**
     * Returns the notice for a store of format 1 in a database. It is informational, and fails no check.
     *
     * @param outdated whether an instance is present that cannot read format 2
     */
    public static String databaseFormatNotice(boolean outdated) {
        return "The store has format 1, in which each restart of the database ends all watches, and some restores repeat fencing tokens. "
                + (outdated
                        ? "It must keep that format while an instance of release 0.0.8 is present."
                        : "If no instance of release 0.0.8 will start again, upgrade it with sql/postgresql-upgrade-2.sql. The jar quorate-log-postgres has that file as dev/quorate/log/postgres/upgrade-2.sql.");
    }

    /** Returns a problem without times, which the list of a member adds. */
    public Problem of(String subject, String cause) {
        return new Problem(text(), subject, cause, remedy, Instant.EPOCH, null);
    }

    public Problem of(String cause) {
        return of("", cause);
    }
}
