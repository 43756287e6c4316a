/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import org.apiguardian.api.API;

/** Thrown when a log is corrupt. The log was not modified. */
@API(status = API.Status.INTERNAL)
public final class WalDamagedException extends RuntimeException {
    /** Advice for the operator of a member whose log is damaged. */
    public static final String REMEDY = "Replace this member, or if it is the only one, see \"Recover a single member"
            + " with a damaged log\" in docs/operators/operations.md";

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param file name of the file
     * @param offset offset of the damage
     * @param what description of the damage
     */
    public WalDamagedException(String file, long offset, String what) {
        super("the log is corrupt: file " + file + ", offset " + offset + ": " + what + ". " + REMEDY);
    }
}
