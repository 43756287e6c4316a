/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.member.digest.ComparisonRecord;
import dev.quorate.member.digest.Quarantine;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.DifferencesFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apiguardian.api.API;

/** Lifts a verdict through a file, since a member without a quorum may serve neither logins nor any other request. */
@API(status = API.Status.INTERNAL)
public final class VerdictLift {
    private VerdictLift() {}

    /**
     * Records that the verdict on a member is lifted. Repeating that changes nothing.
     *
     * @param data the data directory of any member that knows the verdict, or a copy that the autopilot has set aside
     * @throws IllegalArgumentException if no such verdict stands there
     */
    public static void write(Path data, long member) {
        Path folder = Files.isDirectory(DataDir.member(data)) ? DataDir.member(data) : data;
        if (!Files.isDirectory(folder)) {
            throw new IllegalArgumentException("data dir " + data + " does not exist");
        }
        DifferencesFile file = new DifferencesFile(folder);
        ComparisonRecord known = ComparisonRecord.decode(file.read().concat(file.readLifts()));
        if (!known.isOutvoted(member) && !known.isLifted(member)) {
            throw new IllegalArgumentException(
                    "nothing was changed, since no verdict on member " + Long.toHexString(member) + " stands in " + data
                            + (known.outvoted().isEmpty()
                                    ? ". Use the data dir of a member that reports hashes.minority, or the outvoted copy that was set aside"
                                    : ". Outvoted: "
                                            + known.outvoted().stream()
                                                    .map(Long::toHexString)
                                                    .toList()));
        }
        Ownership owner = Ownership.ofFolder(folder).require();
        file.writeLifts(known.lifting(member));
        owner.keep();
    }

    /** Throws an {@link IllegalArgumentException} if a verdict stands on the data in a directory {@code member}. */
    static void requireNoVerdict(Path folder) {
        ComparisonRecord known = ComparisonRecord.decode(new DifferencesFile(folder).readForRecovery());
        if (known.isOutvoted(known.owner())) {
            throw new IllegalArgumentException("nothing was changed, since " + Quarantine.noSurvivor(known.owner()));
        }
    }
}
