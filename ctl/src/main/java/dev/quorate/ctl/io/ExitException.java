/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.io;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.text.FailureText;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Ends a command with an exit code and a message.
 *
 * <p>The codes are those of etcdctl. Source: etcd v3.7.1, {@code pkg/cobrautl/error.go}.
 */
@API(status = API.Status.INTERNAL)
public final class ExitException extends RuntimeException {
    /** The command has failed. */
    public static final int FAILED = 1;
    /** The client cannot be created, or a lease command other than grant and revoke has failed. */
    public static final int BAD_CONNECTION = 2;
    /** The input of a transaction or of an interactive watch is malformed. */
    public static final int INVALID_INPUT = 3;
    /** A flag has a value that is not supported. */
    public static final int BAD_FEATURE = 4;
    /** The server has ended a watch, or a snapshot was not saved. */
    public static final int INTERRUPTED = 5;
    /** The number or the form of the arguments is wrong. */
    public static final int BAD_ARGUMENTS = 128;

    private static final long serialVersionUID = 1L;

    private final int code;

    /**
     * Creates the exception.
     *
     * @param code exit code of the process
     * @param message message for the user; if empty, none is printed
     */
    public ExitException(int code, String message) {
        this(code, message, null);
    }

    /** Creates the exception for a failed call, which the message already describes. */
    public ExitException(int code, String message, @Nullable EtcdException call) {
        super(message, call, false, false);
        this.code = code;
    }

    /** Returns the exit code. */
    public int code() {
        return code;
    }

    /**
     * Returns the message.
     *
     * @return the message; may be empty
     */
    public String text() {
        return FailureText.of(this);
    }

    /**
     * Returns the exception for wrong arguments.
     *
     * @param message the problem
     */
    public static ExitException badArguments(String message) {
        return new ExitException(BAD_ARGUMENTS, message);
    }
}
