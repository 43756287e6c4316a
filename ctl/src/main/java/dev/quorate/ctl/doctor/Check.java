/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

/** The checks, each with its usual remedy. Scripts rely on the names. */
enum Check {
    ENDPOINTS("correct --endpoints, or replace the member"),
    ACCESS("check --user; without a majority, only --cert and --auth-jwt-token give access"),
    MEMBERS("check its address and its log, then start or replace it"),
    QUORUM(
            "start the missing members and check their network; if their data is lost, see docs/operators/disaster-recovery.md (with the autopilot: \"quoratectl recover\" on a survivor)"),
    LAG("unless it catches up, check its disk, processor and network"),
    STALL("check its disk and its log, and restart it"),
    VERSIONS("finish the upgrade, one member at a time"),
    HASHES("if a second run agrees, replace the member that differs from the majority"),
    ALARMS("delete keys, compact and defragment, then disarm the alarm"),
    QUOTA("delete keys, compact and defragment, or raise --quota-backend-bytes"),
    MEMORY("delete and compact keys, or raise the heap size"),
    HISTORY("compact, and set or shorten --auto-compaction-retention"),
    DISK("give the member a faster disk, or one of its own"),
    BACKUP("give all members a writable --backup-dir with free space; the log names the cause"),
    CERTIFICATES("renew it; if it is an authority that is no longer needed, remove it from its file"),
    AUTOPILOT("see the log of the member");

    final String remedy;

    Check(String remedy) {
        this.remedy = remedy;
    }
}
