/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

/** What the {@link BackupRetention} does with one backup, and why. */
enum RetentionVerdict {
    RECENT(Action.KEEP, "it is among the latest backups that --backup-retention counts"),
    NEEDED(Action.KEEP, "a restore to a recent point in time may need it"),
    LAST_GOOD(Action.KEEP, "it is the latest clean backup of a member that was not outvoted"),
    REPLACED(Action.DELETE, "enough later backups exist, and the latest has its writes"),
    NO_ROOM(Action.DELETE, "the backups exceed three times --backup-retention, or space is short"),
    OUTVOTED(Action.DELETE, "an outvoted member wrote it, and an earlier good backup stays in its place"),
    UNKNOWN(Action.LEAVE, "it cannot be read, or nothing shows that it belongs to this cluster"),
    FUTURE(Action.LEAVE, "it has no record, and the time in its name is in the future"),
    UNSCHEDULED(Action.LEAVE, "it is not a scheduled backup"),
    FOREIGN(Action.LEAVE, "it is of another cluster or timeline, and may have writes that this cluster lacks"),
    NOT_REPLACED(Action.LEAVE, "the latest backup may lack some of its writes");

    enum Action {
        /** The backup stays for now, and expires later. */
        KEEP,
        DELETE,
        /** The backup stays for as long as the reason holds, however many later backups exist. */
        LEAVE
    }

    final Action action;
    final String reason;

    RetentionVerdict(Action action, String reason) {
        this.action = action;
        this.reason = reason;
    }
}
