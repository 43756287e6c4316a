/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import org.apiguardian.api.API;

/**
 * State that a member persists before it answers messages, see the Raft paper, figure 2.
 *
 * @param term current term
 * @param vote member that it voted for in this term, 0 for none
 * @param commit last entry known to be committed; may be lower than the actual commit index
 */
@API(status = API.Status.INTERNAL)
public record HardState(long term, long vote, long commit) {
    /** State of a new member. */
    public static final HardState EMPTY = new HardState(0, 0, 0);

    /**
     * Returns the hard state that a log must write before an entry. This hard state is the one that follows the entry.
     *
     * <p>A write may be torn after any entry. If an entry is a configuration change, the commit index of the previous
     * change must be durable before it. Otherwise, a restarted member could find two configuration changes in its log
     * without knowing that the first one is committed. It would then campaign with an outdated configuration, whose
     * majorities need not overlap with those of the current one.
     *
     * @param entry the next entry
     * @param written the hard state that was written last
     * @return the state to write; {@code written} if nothing has to be written
     */
    public HardState commitBefore(Entry entry, HardState written) {
        long known = Math.min(commit, entry.index() - 1);
        return entry.type() == EntryType.NORMAL || known <= written.commit ? written : new HardState(term, vote, known);
    }

    // The JVM would generate this method at its first call, which delays the start of a member.
    @Override
    public boolean equals(Object other) {
        return other instanceof HardState state && term == state.term && vote == state.vote && commit == state.commit;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(term) + 31 * (Long.hashCode(vote) + 31 * Long.hashCode(commit));
    }
}
