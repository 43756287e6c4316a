/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import java.io.IOException;
import org.apiguardian.api.API;

/**
 * Notifies systemd that the process is ready, over the Unix datagram socket in {@code NOTIFY_SOCKET}. Found by
 * {@link java.util.ServiceLoader}, because the JDK does not support such sockets.
 */
@API(status = API.Status.INTERNAL)
public interface ReadinessNotifier {
    /**
     * Sends {@code READY=1}.
     *
     * @param socket path of the socket; a leading {@code @} marks an abstract socket name
     * @throws IOException if the message cannot be sent
     */
    void send(String socket) throws IOException;
}
