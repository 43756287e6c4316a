/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.tcp;

import dev.quorate.api.discovery.ServiceEndpoint;

/** Endpoint of a member, and whether new connections may use it. Thread-safe. */
final class Remote {
    private final ServiceEndpoint endpoint;
    private volatile boolean active = true;

    Remote(ServiceEndpoint endpoint) {
        this.endpoint = endpoint;
    }

    ServiceEndpoint endpoint() {
        return endpoint;
    }

    boolean isActive() {
        return active;
    }

    void setActive(boolean value) {
        active = value;
    }
}
