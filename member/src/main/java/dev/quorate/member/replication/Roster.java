/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.Member;
import dev.quorate.membership.Membership;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/** The source of the member list: the stored members of a Raft cluster, or the present instances of a shared log. */
@API(status = API.Status.INTERNAL)
public interface Roster {
    /** Returns the members that can be asked for their versions and reports, including this one. */
    List<Member> callable();

    /** Returns whether clients get a member in the member list. */
    default boolean isListed(long id) {
        return true;
    }

    /** Runs a change of the members, the leader or the cluster version, or fails if operators cannot change those. */
    <T> CompletableFuture<T> administer(Supplier<CompletableFuture<T>> change);

    /** Ends the watches of all members as compacted, and returns the new revision, or fails if the log cannot. */
    CompletableFuture<Long> discardHistory();

    /** Returns whether this instance cannot use its database, and still has the store from which it last served. */
    default boolean holdsLastCopy() {
        return false;
    }

    /** Returns whether the store has not caught up since its load, so that it may have former users and roles. */
    default boolean isSetBack() {
        return false;
    }

    /** Returns whether this instance cannot use its database. */
    default boolean lacksDatabase() {
        return false;
    }

    /** The members of a Raft cluster. */
    record Stored(Membership membership) implements Roster {
        @Override
        public List<Member> callable() {
            return membership.members();
        }

        @Override
        public <T> CompletableFuture<T> administer(Supplier<CompletableFuture<T>> change) {
            return change.get();
        }

        @Override
        public CompletableFuture<Long> discardHistory() {
            return CompletableFuture.failedFuture(
                    new EtcdException(
                            StatusCode.FAILED_PRECONDITION,
                            "the log is not in a database, so nothing was discarded: on Raft, \"quoratectl snapshot restore\" has this effect"));
        }
    }
}
