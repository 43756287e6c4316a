/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Member;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** A proposed configuration change. */
@API(status = API.Status.INTERNAL)
public final class MembershipProposal extends Proposal<MembershipProposal.Outcome> {
    /**
     * Outcome of a configuration change.
     *
     * @param index index of its entry; 0 if it was dropped
     * @param members members after the change
     * @param error reason of the rejection; null if the change was applied
     */
    public record Outcome(
            long index, List<Member> members, @Nullable EtcdException error) {
        /** Returns whether the change will never be committed, because another change may have preceded it. */
        public boolean isSuperseded() {
            return index == 0;
        }
    }

    private @Nullable Outcome outcome; // confined to the apply thread

    MembershipProposal(long id, Bytes data, long startNanos) {
        super(id, data, startNanos);
    }

    public void setOutcome(Outcome applied) {
        outcome = applied;
    }

    @Override
    public void finish() {
        complete(outcome);
    }
}
