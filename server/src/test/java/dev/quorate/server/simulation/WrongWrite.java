/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.member.digest.ComparisonRecord;
import dev.quorate.member.digest.WriteComparison;
import dev.quorate.raft.spi.Entry;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks the comparison of writes. In some runs, one member applies one entry wrongly: it adds another role than its
 * peers, which no other rule looks at. No other run may report a difference.
 */
final class WrongWrite {
    static final String RIGHT = "the-right-role";
    static final String WRONG = "the-wrong-role";

    private final ServerRules rules;
    private final Set<ServerProcess> witnesses = new HashSet<>(); // have applied the entry, and no snapshot since
    private final Map<Long, Bytes> files = new HashMap<>();
    private final Map<Long, Bytes> lifts = new HashMap<>();
    private long victim;
    private long index;
    private int snapshots;
    private boolean happened;

    WrongWrite(ServerRules rules) {
        this.rules = rules;
    }

    /** Proposes the entry, until one attempt is applied. */
    void plant(ServerProcess through, long wrongMember) {
        if (index == 0) {
            victim = wrongMember;
            var _ = through.services().auth().roleAdd(RIGHT);
        }
    }

    /** Returns the entry as a process applies it. */
    Entry alter(ServerProcess process, Entry entry) {
        String data = new String(entry.data().toArray(), StandardCharsets.ISO_8859_1);
        if (!data.contains(RIGHT)) {
            return entry;
        }
        index = index == 0 ? entry.index() : index;
        if (entry.index() == index) {
            witnesses.add(process);
        }
        if (process.memberId() != victim) {
            return entry;
        }
        happened = true;
        byte[] wrong = data.replace(RIGHT, WRONG).getBytes(StandardCharsets.ISO_8859_1);
        return new Entry(entry.term(), entry.index(), entry.type(), Bytes.wrap(wrong));
    }

    void installed(ServerProcess process) {
        witnesses.remove(process);
        snapshots++;
    }

    /** Returns how many snapshots the members have begun to install. */
    int snapshots() {
        return snapshots;
    }

    /** Permits reports of a difference, since a stored row is wrong. */
    void expectDifference() {
        happened = true;
    }

    /** Returns whether the data of a member was made wrong. */
    boolean hasHappened() {
        return happened;
    }

    /** Returns what a member has saved. */
    ComparisonRecord recordOf(long member) {
        return ComparisonRecord.decode(files.getOrDefault(member, Bytes.EMPTY));
    }

    /** Does what {@code quoratectl lift-verdict} does in the directory of a member. */
    void lift(long member, long outvoted) {
        lifts.merge(member, recordOf(member).lifting(outvoted), Bytes::concat);
    }

    WriteComparison.Storage fileOf(ServerProcess process) {
        long member = process.memberId();
        return new WriteComparison.Storage() {
            @Override
            public Bytes read() {
                return files.getOrDefault(member, Bytes.EMPTY);
            }

            @Override
            public Bytes readLifts() {
                return lifts.getOrDefault(member, Bytes.EMPTY);
            }

            @Override
            public void write(Bytes content) {
                process.requireAlive();
                rules.require(
                        happened || process.member().quarantine().problems().isEmpty(),
                        "members that write the same report no difference",
                        Long.toHexString(member));
                files.put(member, content);
            }
        };
    }

    /** Returns whether each running member that has applied the entry reports it, if it is wrong on one of them. */
    boolean isReported(List<ServerProcess> running) {
        List<ServerProcess> applied =
                running.stream().filter(witnesses::contains).toList();
        if (applied.size() < 2 || applied.stream().noneMatch(one -> one.memberId() == victim)) {
            return true;
        }
        return applied.stream()
                .allMatch(one -> one.problems().stream()
                        .anyMatch(problem -> problem.code().startsWith("hashes.")
                                && (one.memberId() == victim
                                        || problem.subject().equals(Long.toHexString(victim)))));
    }
}
