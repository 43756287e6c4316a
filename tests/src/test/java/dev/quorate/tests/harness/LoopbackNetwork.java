/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.security.SecureRandom;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.condition.OS;

/**
 * Loopback addresses reserved for one cluster, so that all members can use the same ports. Skips the test on systems
 * other than Linux.
 */
public final class LoopbackNetwork implements Network {
    private static final int FIRST = 10;

    private final String prefix;

    /** Chooses a random address range to avoid collisions with other clusters on this machine. */
    public LoopbackNetwork() {
        assumeTrue(OS.LINUX.isCurrentOs(), "only Linux has more than one loopback address");
        Random random = new SecureRandom();
        prefix = "127." + (1 + random.nextInt(250)) + "." + random.nextInt(256) + ".";
    }

    @Override
    public String host(int number) {
        return prefix + (FIRST + number);
    }

    @Override
    public List<String> commandPrefix(int number) {
        return List.of();
    }

    @Override
    public void cut(int from, int to, boolean cut) {
        throw new UnsupportedOperationException("connections between loopback addresses cannot be cut");
    }

    @Override
    public void close() {
        // no resources to release
    }
}
