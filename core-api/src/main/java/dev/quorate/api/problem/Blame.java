/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.problem;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/**
 * The rule that decides from hashes which member has wrong data. The leader's checks and {@code doctor} share it. ADR
 * 0045 has the reasons. All maps are by member ID.
 *
 * @param members the number of all members, including those without a hash
 * @param origins the origins that are known
 * @param outvoted the members on which a verdict stands
 * @param lifted the log index of each verdict that an operator has lifted
 */
@API(status = API.Status.INTERNAL)
public record Blame(
        int members,
        Map<Long, Hash> hashes,
        Map<Long, DataOrigin> origins,
        Set<Long> outvoted,
        Map<Long, Long> lifted) {
    /**
     * The hash of a member's keys up to a revision. Every comparison of hashes uses these methods.
     *
     * @param hasKeys whether a key is known to exist at that revision
     */
    public record Hash(long revision, long compactRevision, int value, boolean hasKeys) {
        /**
         * Asks for the hash of the rows that are stored now. For the revision of a compaction, HashKV answers with the
         * hash from before it. So with {@code latest}, this asks for revision 0 first, and keeps an answer that fits.
         */
        public static <T> CompletableFuture<T> ask(
                long revision, boolean latest, LongFunction<CompletableFuture<T>> hashKv, Predicate<T> fits) {
            return hashKv.apply(latest ? 0 : revision)
                    .thenCompose(answer -> latest && !fits.test(answer)
                            ? hashKv.apply(revision)
                            : CompletableFuture.completedFuture(answer));
        }

        /** Returns whether two hashes prove that the keys are equal. */
        public boolean matches(Hash other) {
            return revision == other.revision && compactRevision == other.compactRevision && value == other.value;
        }

        /**
         * Returns whether two hashes prove that the keys differ. At a revision without keys, a hash may or may not
         * include dead rows up to the compact revision, as in etcd, so healthy members can have different ones.
         */
        public boolean contradicts(Hash other) {
            return (hasKeys || other.hasKeys || compactRevision <= 0)
                    && revision == other.revision
                    && compactRevision == other.compactRevision
                    && value != other.value;
        }

        /** Returns whether two hashes prove anything. If not, a check must not count them as compared. */
        public boolean isComparable(Hash other) {
            return matches(other) || contradicts(other);
        }
    }

    /** Returns whether any two members have different keys. */
    public boolean hasDifference() {
        return hashes.values().stream().anyMatch(one -> hashes.values().stream().anyMatch(one::contradicts));
    }

    /** Returns the members that have a hash. */
    public Set<Long> membersWith(Hash hash) {
        return hashes.keySet().stream()
                .filter(id -> hash.matches(Objects.requireNonNull(hashes.get(id))))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the members whose common hash proves that a member is wrong; empty if there is no such proof. */
    public Set<Long> majorityAgainst(long accused) {
        Hash own = hashes.get(accused);
        return hashes.values().stream()
                .filter(other -> own != null && own.contradicts(other))
                .map(this::membersWith)
                .filter(side -> isMajority(side, accused))
                .findFirst()
                .orElse(Set.of());
    }

    /** Returns whether some members have enough separate sources to outvote another. */
    public boolean isMajority(Set<Long> side, long accused) {
        return 2 * votes(side, accused) > members;
    }

    /** Returns the index of a member's last snapshot or lifted verdict. Earlier hash matches do not count. */
    public long epochOf(long member) {
        DataOrigin origin = origins.get(member);
        return Math.max(origin == null ? 0 : origin.snapshotIndex(), lifted.getOrDefault(member, 0L));
    }

    private long votes(Set<Long> side, long accused) {
        boolean accepted = lifted.getOrDefault(accused, -1L) == epochOf(accused);
        return side.stream()
                .filter(id -> !outvoted.contains(id) && (!accepted || hasMatched(id, accused)))
                .flatMap(id -> sourceOf(id, Long.MAX_VALUE, accused).stream())
                .distinct()
                .count();
    }

    /** Follows the snapshots back to the source of the data that a member had at an index; empty if it is unknown. */
    private Optional<Long> sourceOf(long member, long index, long accused) {
        DataOrigin origin = origins.get(member);
        if (origin == null || origin.snapshotIndex() >= index) {
            return Optional.empty();
        }
        return origin.snapshotIndex() == 0 || hasMatched(member, accused)
                ? Optional.of(member)
                : sourceOf(origin.sender(), origin.snapshotIndex(), accused);
    }

    private boolean hasMatched(long member, long accused) {
        DataOrigin origin = origins.get(member);
        return origin != null
                && origins.containsKey(accused)
                && origin.matchedPeers().getOrDefault(accused, -1L) >= epochOf(accused);
    }
}
