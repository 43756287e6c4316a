/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import java.io.Serial;
import java.util.Objects;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Failure of a member whose autopilot goes on at the next startup. Its owner closes it, and starts it again. */
@API(status = API.Status.INTERNAL)
public final class RestartException extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1;

    /** Creates the exception. The message says what the next startup does. */
    public RestartException(String message) {
        super(message);
    }

    /** Returns whether a failure, or one of its first causes, asks for a restart. */
    public static boolean isIn(@Nullable Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(4)
                .anyMatch(RestartException.class::isInstance);
    }
}
