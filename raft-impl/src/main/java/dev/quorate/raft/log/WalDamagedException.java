/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.api.storage.ChecksumException;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a log is corrupt. The log was not modified. The cause is a {@link ChecksumException} if a record is
 * garbled, but not if a file is missing, cut short, foreign or of an unknown format.
 */
@API(status = API.Status.INTERNAL)
public final class WalDamagedException extends RuntimeException {
    /** Advice for the operator of a member whose log is damaged. */
    public static final String REMEDY = "Replace this member, or if it is the only one, restore its data: see"
            + " \"Corrupt member\" in docs/operators/disaster-recovery.md";

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param file name of the file
     * @param offset offset of the damage
     * @param what description of the damage
     */
    public WalDamagedException(String file, long offset, String what) {
        this(file, offset, what, null);
    }

    WalDamagedException(String file, long offset, String what, @Nullable ChecksumException cause) {
        super("the log is corrupt: file " + file + ", offset " + offset + ": " + what + ". " + REMEDY, cause);
    }
}
