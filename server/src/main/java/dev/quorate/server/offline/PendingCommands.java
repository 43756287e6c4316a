/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.member.app.LogReplay;
import dev.quorate.member.runtime.Threads;
import dev.quorate.raft.spi.Entry;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Command;
import dev.quorate.schema.Commands;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.util.List;

/** Applies the commands that a stopped member has in its log but not in its store, as its next start would. */
final class PendingCommands {
    /** The member's own quota is not known. */
    static final MemberConfig UNLIMITED = MemberConfig.DEFAULTS.with(Flags.QUOTA_BACKEND_BYTES, -1);

    private PendingCommands() {}

    /**
     * Applies commands of the v3 API. The store then has the index of the last one as its mark.
     *
     * @throws IllegalArgumentException if a command cannot be applied with the result that it has in etcd
     */
    static void apply(StorageEngine engine, List<Entry> entries, Clock clock) {
        entries.forEach(PendingCommands::requireApplicable);
        try (Threads threads = new Threads(LogReplay.FAULTS)) {
            LogReplay.apply(engine, entries, UNLIMITED, LogReplay.environment(clock, threads.timer()));
        }
    }

    private static void requireApplicable(Entry entry) {
        Command<?> command = Commands.decode(entry.data()).command();
        boolean plainPassword =
                (command instanceof AuthCommand.UserAdd add && !add.password().isEmpty())
                        || (command instanceof AuthCommand.UserChangePassword change
                                && !change.password().isEmpty());
        boolean lineBreak = command instanceof AuthCommand.UserChangePassword change && change.hasLineBreak();
        if (plainPassword || lineBreak || command instanceof Command.Unknown) {
            String other = lineBreak ? "a password hash with a line break" : "an unknown command";
            throw new IllegalArgumentException("entry " + entry.index() + " of the log ("
                    + (plainPassword ? "a password without a hash" : other)
                    + ") is not in the v3 store yet, and only etcd can apply it: start etcd, write any key with"
                    + " \"etcdctl put\", and stop etcd");
        }
    }
}
