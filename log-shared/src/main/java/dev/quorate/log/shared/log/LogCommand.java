/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The commands that only a shared log has. Each takes a field of {@code InternalRaftRequest} that etcd leaves free. */
@API(status = API.Status.INTERNAL)
public enum LogCommand {
    /** Adds an instance to the member list. It has the member's record. */
    JOIN(9001),
    /** Removes an instance. It has the ID. */
    LEAVE(9002),
    /**
     * Raises and compacts in format 1. It has the target, the revision to exceed, and 1 if the database has a new
     * identity.
     */
    RAISE(9003),
    /** Renews a lease. It has the ID. */
    RENEW(9004),
    /** Revokes a lease, unless it was granted or renewed after an entry. It has the ID and that index. */
    EXPIRE(9005),
    /** States that time has passed since an entry was applied. It has that index and the milliseconds. */
    ELAPSE(9006),
    /** States that an outage has ended in format 1, during which leases could not be renewed. */
    OUTAGE(9007),
    /**
     * Skips revisions in format 2. It has the target, the revision to exceed, and three flags: whether to compact past
     * that revision, whether the database has a new identity, and whether this is a cold start.
     */
    JUMP(9008),
    /** Replaces {@link #OUTAGE} in format 2. It has the milliseconds of the outage. */
    STALL(9009);

    private static final List<LogCommand> ALL = List.of(values());

    private final int field;

    LogCommand(int field) {
        this.field = field;
    }

    /** Returns null for a field of another command. */
    public static @Nullable LogCommand ofField(int field) {
        for (LogCommand kind : ALL) {
            if (kind.field == field) {
                return kind;
            }
        }
        return null;
    }

    public Command.Unknown of(long... numbers) {
        return new Command.Unknown(field, Fields.of(numbers).toBytes());
    }

    /** Returns the data of an entry for which no request waits. */
    public Bytes entry(long... numbers) {
        return entry(Fields.of(numbers).toBytes());
    }

    Bytes entry(Bytes message) {
        return Commands.encode(new CommandHeader(0, "root", 0), new Command.Unknown(field, message));
    }
}
