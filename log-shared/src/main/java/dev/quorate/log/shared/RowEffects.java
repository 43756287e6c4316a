/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.lease.Lessor;
import dev.quorate.log.shared.log.LogCommand;
import dev.quorate.log.shared.log.Replica;
import dev.quorate.log.shared.log.Replica.Urgency;
import dev.quorate.mvcc.Change;
import dev.quorate.mvcc.RevisionChanges;
import dev.quorate.schema.Command;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds out how soon other instances need a row of this one, while it is applied. Confined to the log's steps. */
final class RowEffects {
    private static final int KEY_BYTES_MAX = 256 << 10;
    private static final int ENTRY_BYTES = 96;

    /** Null while the rows of others are applied. */
    Replica.@Nullable Observer observer;

    private final Lessor lessor;
    private final Set<Bytes> created = new HashSet<>(); // leased keys of recent own rows
    private long createdBytes;
    private boolean revokes; // the command that is being applied

    RowEffects(Lessor lessor) {
        this.lessor = lessor;
    }

    void applying(Command<?> command) {
        revokes = command instanceof Command.LeaseRevoke;
        if (observer != null) {
            observer.needs(urgencyOf(command));
        }
    }

    private static Urgency urgencyOf(Command<?> command) {
        if (command instanceof Command.Unknown unknown) {
            LogCommand kind = LogCommand.ofField(unknown.field());
            return kind == LogCommand.RENEW || kind == LogCommand.ELAPSE ? Urgency.TIMERS : Urgency.IMMEDIATE;
        }
        return command instanceof Command.OnKeys
                        || command instanceof Command.LeaseGrant
                        || command instanceof Command.LeaseRevoke
                ? Urgency.KEYS
                : Urgency.IMMEDIATE;
    }

    /**
     * Called when a key leaves its lease. Other instances must learn of that at once: a new lock holder has no watch
     * yet, and checks its key on release with a serializable read, possibly on any instance. Only the revocation of a
     * key that this instance has recently created can wait, since that looks like a normal release.
     */
    void detached(Bytes key) {
        if (!(created.remove(key) && revokes) && observer != null) {
            observer.needs(Urgency.IMMEDIATE);
        }
    }

    void changed(List<RevisionChanges> revisions) {
        Replica.Observer own = observer;
        if (own == null) {
            return;
        }
        for (RevisionChanges revision : revisions) {
            for (Change change : revision.changes()) {
                own.changed(change.key());
                if (change.created() && lessor.leaseOf(change.key()) != 0) {
                    created.add(change.key().compact());
                    createdBytes += ENTRY_BYTES + change.key().length();
                }
            }
        }
        if (createdBytes > KEY_BYTES_MAX) {
            forgetKeys();
        }
    }

    /** The removal of a forgotten key is hinted at once, which is always safe. */
    void forgetKeys() {
        created.clear();
        createdBytes = 0;
    }
}
