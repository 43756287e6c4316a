/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import dev.quorate.raft.spi.contract.FreePort;

/**
 * Free ports for the black-box tests, which run in two JVMs at once. A port looks free until its server has started,
 * and again during each restart. So one JVM takes the even ports, and the other one the odd ports.
 */
public final class Ports {
    private static final int PARITY = Integer.parseInt(System.getProperty("quorate.fork", "0")) % 2;

    private Ports() {}

    /** Returns a loopback port that nothing listens on, and that no other test of this run has got. */
    public static int next() {
        int port = FreePort.next();
        while (port % 2 != PARITY) {
            port = FreePort.next();
        }
        return port;
    }
}
