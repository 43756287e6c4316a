/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tls;

import java.io.IOException;

/** Client that connects to a port with specific TLS settings. */
interface Connector {
    /**
     * Sends a request.
     *
     * @param port port of the loopback address
     * @return whether the server has served it; false if it has refused the connection
     * @throws IOException if it did neither in time
     */
    boolean isServed(int port) throws IOException;
}
