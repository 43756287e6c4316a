/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.RequestOp;
import java.util.ArrayList;
import java.util.List;

/**
 * Conditions and operations that the ancestor directories of a node add to a write. The first attempt of a write
 * expects that none is a file and none has a TTL, so it needs no prior read. If that is wrong, the next attempt expects
 * what a {@link Place} has shown.
 *
 * @param conditions comparisons that fail if the expectation is wrong
 * @param parents operations that create the directories above
 * @param lease lease for a node without a TTL of its own: that of the closest directory with a TTL, or 0
 */
record Surroundings(List<Compare> conditions, List<RequestOp> parents, long lease) {
    static Surroundings expected(NodePath path) {
        return of(path.ancestors().stream()
                .map(above -> new Level(above, null, null, null))
                .toList());
    }

    static Surroundings of(List<Level> above) {
        List<Compare> conditions = new ArrayList<>();
        List<RequestOp> parents = new ArrayList<>();
        long lease = 0;
        for (Level level : above) {
            Bytes marker = level.path().marker();
            if (level.file() == null) { // else a v3 client has stored a file with the path of the directory
                conditions.add(Txns.missing(level.path().file()));
            }
            conditions.add(Txns.hasLease(marker, level.directoryLease()));
            parents.add(
                    Txns.when(List.of(Txns.missing(marker)), List.of(Txns.put(marker, Bytes.EMPTY, lease)), List.of()));
            lease = level.directoryLease() == 0 ? lease : level.directoryLease();
        }
        return new Surroundings(conditions, parents, lease);
    }
}
