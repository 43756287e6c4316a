/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.app;

import dev.quorate.api.storage.StorageEngine;
import dev.quorate.raft.spi.Entry;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.runtime.Environment;
import dev.quorate.server.runtime.MemberSettings;
import dev.quorate.server.transfer.ReceivedSnapshots;
import java.nio.file.Path;
import java.util.List;
import org.apiguardian.api.API;

/** Applies log entries to the store of a member that does not run, as its next startup would. */
@API(status = API.Status.INTERNAL)
public final class LogReplay {
    private static final int BATCH_ENTRIES = 100;

    private LogReplay() {}

    /** Applies the entries. The store then has the index of the last one as its mark, and is not flushed. */
    public static void apply(StorageEngine engine, List<Entry> entries, MemberConfig config, Environment environment) {
        try (ReceivedSnapshots none = ReceivedSnapshots.temporary(Path.of(""), null)) {
            Member member = Member.restore(engine, none, new MemberSettings(0, 0, config), environment);
            for (int from = 0; from < entries.size(); from += BATCH_ENTRIES) {
                member.stateMachine().apply(entries.subList(from, Math.min(entries.size(), from + BATCH_ENTRIES)));
                member.dispatchWatchEvents(); // releases the changes
            }
            member.stop();
        }
    }
}
