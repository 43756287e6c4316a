/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.util.List;

/** Network between the members of a cluster. */
public interface Network extends AutoCloseable {
    /**
     * Returns a {@link NamespaceNetwork} if this machine permits one, and otherwise the loopback interface. A test that
     * omits its partitions there must end with {@link #skipUnlessCuttable}.
     */
    static Network cuttableIfPermitted(int members) throws InterruptedException {
        try {
            return new NamespaceNetwork(members);
        } catch (IOException e) {
            System.out.println(
                    "network faults are skipped, this machine does not permit network namespaces: " + e.getMessage());
            return loopback();
        }
    }

    /**
     * Returns the loopback interface, with addresses reserved for one cluster. Its connections cannot be cut.
     *
     * @return the network
     */
    static Network loopback() {
        return new LoopbackNetwork();
    }

    /** Returns whether {@link #cut} is supported. */
    default boolean isCuttable() {
        return this instanceof NamespaceNetwork;
    }

    /** Reports the test as skipped if this network cannot be partitioned. */
    default void skipUnlessCuttable() {
        assumeTrue(isCuttable(), "partitions need network namespaces, and therefore root");
    }

    /**
     * Returns the address of a member.
     *
     * @param number number of the member, from 0
     * @return an IPv4 address that is reachable from the test too
     */
    String host(int number);

    /**
     * Returns the command prefix that starts a member in this network.
     *
     * @param number number of the member
     * @return words of the command line, possibly none
     */
    List<String> commandPrefix(int number);

    /**
     * Cuts or restores one direction of a connection. The members get no notification.
     *
     * @param from number of the sender
     * @param to number of the receiver
     * @param cut whether packets are dropped
     * @throws IOException if the network cannot be changed
     * @throws InterruptedException if the caller is interrupted
     */
    void cut(int from, int to, boolean cut) throws IOException, InterruptedException;

    @Override
    void close();
}
