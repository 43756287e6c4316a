/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.server.backup.KnownSnapshot.Kind;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot from which empty seeds bootstrap. It has to be at least as late as each other file that they know.
 *
 * @param index of that snapshot among the files
 * @param snapshot with the record of any copy of it; null if an operator has to decide
 * @param obstacle why an operator has to decide, and how; otherwise empty
 */
@API(status = API.Status.INTERNAL)
public record BackupChoice(int index, @Nullable KnownSnapshot snapshot, String obstacle) {
    /** Chooses among the files of all seeds, of which at least one may be restored. A pure function. */
    public static BackupChoice among(List<KnownSnapshot> files, BackupOwner seeds) {
        List<KnownSnapshot> all =
                files.stream().map(file -> withRecord(file, files)).toList();
        // A new token shows that the named file is meant, and is not left over from an earlier restore.
        boolean named = all.stream().anyMatch(file -> file.kind() == Kind.NAMED);
        List<KnownSnapshot> rivals = all.stream()
                .filter(file -> !named || file.kind() == Kind.NAMED || !hasOtherToken(file, seeds))
                .toList();
        List<KnownSnapshot> restorable =
                rivals.stream().filter(KnownSnapshot::isRestorable).toList();
        KnownSnapshot best = restorable.stream()
                .filter(file -> restorable.stream().noneMatch(other -> isLater(other, file)))
                .findFirst()
                .orElse(restorable.get(0));
        List<KnownSnapshot> superseded = supersededBy(best, rivals);
        for (KnownSnapshot other : rivals) {
            // A named file has to be on one seed only. A directory that is missing may have had the latest backup.
            if (other.kind() == Kind.MISSING
                    ? best.kind() != Kind.NAMED
                    : isLater(other, best) || !superseded.contains(other)) {
                return blocked(
                        other.path() + " is missing, newer than " + best.path() + ", or of another cluster"
                                + " (name the latest file in --initial-snapshot. If the seeds still wait, move the other"
                                + " backups away, which deletes nothing"
                                + (other.origin() == null
                                        ? ")"
                                        : "; or move the data dirs aside, and give all instances a new --initial-cluster-token)"));
            }
        }
        if (best.kind() != Kind.NAMED && hasOtherToken(best, seeds)) {
            return blocked("the latest backup, " + best.path() + ", has another initial-cluster-token (correct the"
                    + " token, or name the file in --initial-snapshot)");
        }
        return new BackupChoice(all.indexOf(best), best, "");
    }

    private static BackupChoice blocked(String obstacle) {
        return new BackupChoice(-1, null, obstacle);
    }

    /** A file is often copied without its record. */
    private static KnownSnapshot withRecord(KnownSnapshot file, List<KnownSnapshot> files) {
        return files.stream()
                .filter(other -> file.origin() == null
                        && other.origin() != null
                        && other.content().equals(file.content()))
                .findFirst()
                .map(original -> original.at(file.path(), file.kind()))
                .orElse(file);
    }

    private static boolean hasOtherToken(KnownSnapshot file, BackupOwner seeds) {
        BackupOrigin origin = file.origin();
        return origin != null && origin.owner().tokenHash() != seeds.tokenHash();
    }

    private static boolean isLater(KnownSnapshot one, KnownSnapshot other) {
        return one.supersedes(other) && !other.supersedes(one);
    }

    /** A timeline may have seen only its predecessor, and that one an earlier timeline. */
    private static List<KnownSnapshot> supersededBy(KnownSnapshot latest, List<KnownSnapshot> files) {
        List<KnownSnapshot> found = new ArrayList<>(List.of(latest));
        for (int i = 0; i < found.size(); i++) {
            for (KnownSnapshot file : files) {
                if (found.get(i).supersedes(file) && !found.contains(file)) {
                    found.add(file);
                }
            }
        }
        return found;
    }
}
