/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.problem;

import java.time.Instant;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A current or recent problem of a member. It holds no values, and only its details hold prefixes or user names.
 *
 * @param code stable name of the form {@code CHECK.KIND}, such as {@code disk.slow}
 * @param subject tells problems with the same code apart, such as a peer's hexadecimal id or a file; may be empty
 * @param cause what is wrong, for people; the wording may change
 * @param remedy what to do, for people; commands are in backticks
 * @param since when the member has first noticed it
 * @param ended when it has ended; null while it lasts
 * @param details the prefixes, users and client addresses behind the cause, which only root may see; may be empty
 */
@API(status = API.Status.STABLE)
public record Problem(
        String code,
        String subject,
        String cause,
        String remedy,
        Instant since,
        @Nullable Instant ended,
        String details) {
    /** Creates a problem without details. */
    public Problem(String code, String subject, String cause, String remedy, Instant since, @Nullable Instant ended) {
        this(code, subject, cause, remedy, since, ended, "");
    }

    /** Returns whether the problem still lasts. */
    public boolean isCurrent() {
        return ended == null;
    }

    /** Returns a copy with a more specific remedy. */
    @API(status = API.Status.INTERNAL)
    public Problem withRemedy(String other) {
        return new Problem(code, subject, cause, other, since, ended, details);
    }

    /** Returns a copy with other details. */
    @API(status = API.Status.INTERNAL)
    public Problem withDetails(String other) {
        return new Problem(code, subject, cause, remedy, since, ended, other);
    }
}
