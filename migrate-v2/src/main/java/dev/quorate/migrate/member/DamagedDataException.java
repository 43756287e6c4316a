/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.member;

import org.apiguardian.api.API;

/** Thrown when the data of an etcd member cannot be read completely. Nothing was modified. */
@API(status = API.Status.INTERNAL)
public final class DamagedDataException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. The message names the damaged file. */
    @API(status = API.Status.INTERNAL)
    public DamagedDataException(String message, Throwable cause) {
        super(message, cause);
    }

    /**
     * Creates the exception for a damaged file.
     *
     * @param offset offset of the damage, or of the smallest part that has a checksum
     * @param problem description of the damage
     */
    DamagedDataException(Object file, long offset, String problem) {
        super("file " + file + ", offset " + offset + ": " + problem);
    }
}
