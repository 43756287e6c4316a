/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Peer transport of the Quorate members, selected by the system property {@code quorate.cluster.transport}. The default
 * is {@code http}.
 */
public final class Transports {
    private static final String HTTP = "http";

    private Transports() {}

    /** Returns whether real etcd supports the selected transport. */
    public static boolean isSupportedByRealEtcd() {
        return name().equals(HTTP);
    }

    private static String name() {
        return System.getProperty("quorate.cluster.transport", HTTP);
    }

    /** Returns the flags of a member, with the flag for the selected transport unless they contain one. */
    static List<String> withTransport(Path program, List<String> flags) {
        if (!program.equals(TestPrograms.quorate())
                || isSupportedByRealEtcd()
                || flags.stream().anyMatch(flag -> flag.startsWith("--peer-transport="))) {
            return flags;
        }
        List<String> more = new ArrayList<>(flags);
        more.add("--peer-transport=" + name());
        return more;
    }
}
