/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import java.util.Set;
import org.apiguardian.api.API;

/** A kind of log. Code that runs on both kinds asks for a {@link Trait}, and never names a kind. */
@API(status = API.Status.INTERNAL)
public enum LogKind {
    RAFT,
    DATABASE(
            Trait.EXPIRES_LEASES,
            Trait.READABLE_BY_OTHERS,
            Trait.HOLDS_STORE,
            Trait.DELAYS_COPIES,
            Trait.REPORTS_OUTAGES);

    /** A capability or property of a log to which a member adapts. */
    public enum Trait {
        /** The log decides when leases expire, so the leader does not time them. */
        EXPIRES_LEASES,
        /** Other programs can read the log, so it must not contain login tokens. */
        READABLE_BY_OTHERS,
        /** Each member loads a disposable copy of the store from the log, and members come and go at any time. */
        HOLDS_STORE,
        /** A member learns of the writes of others late, unless it asks the log. */
        DELAYS_COPIES,
        /** The log reports the cause of an outage, which health checks show in place of "no leader". */
        REPORTS_OUTAGES
    }

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
    private final Set<Trait> traits;

    LogKind(Trait... traits) {
        this.traits = Set.of(traits);
    }

    public boolean has(Trait trait) {
        return traits.contains(trait);
    }
}
