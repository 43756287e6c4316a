/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.segment;

import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Command;
import dev.quorate.schema.Commands;
import java.util.Set;
import org.apiguardian.api.API;

/** What an entry means to a restore. */
@API(status = API.Status.INTERNAL)
public final class Writes {
    private static final Set<Class<?>> BOOKKEEPING = Set.of(
            Command.ClusterVersionSet.class,
            Command.ClusterMemberAttrSet.class,
            Command.DowngradeInfoSet.class,
            Command.Alarm.class,
            Command.Compaction.class,
            Command.LeaseCheckpoint.class,
            Command.Authenticate.class,
            AuthCommand.Query.class);

    private Writes() {}

    /** Returns whether a client has written. The other entries change nothing that a restore has to bring back. */
    public static boolean isWrite(Entry entry) {
        if (entry.type() != EntryType.NORMAL || entry.data().isEmpty()) {
            return false;
        }
        try {
            return !BOOKKEEPING.contains(Commands.decode(entry.data()).command().getClass());
        } catch (MalformedProtoException e) {
            return true;
        }
    }

    /** Returns when an entry was proposed; 0 if it has no time. */
    public static long proposedMillis(Entry entry) {
        return entry.type() == EntryType.NORMAL ? Commands.proposedMillis(entry.data()) : 0;
    }
}
