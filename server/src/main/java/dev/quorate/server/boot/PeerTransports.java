/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.platform.Adapters;
import dev.quorate.raft.spi.PeerTransportProvider;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The peer transports on the class path. */
final class PeerTransports {
    private PeerTransports() {}

    /**
     * Finds a peer transport by name.
     *
     * @return the provider; empty if the class path has no peer transport, which allows only a single-member cluster
     * @throws BootException if there are peer transports, but none with this name
     */
    static Optional<PeerTransportProvider> named(String name, Adapters adapters) {
        List<PeerTransportProvider> known =
                adapters.all(PeerTransportProvider.class).toList();
        Optional<PeerTransportProvider> found =
                known.stream().filter(provider -> provider.name().equals(name)).findFirst();
        if (found.isEmpty() && !known.isEmpty()) {
            throw new BootException("peer transport " + name + " is not known; there are: "
                    + known.stream().map(PeerTransportProvider::name).sorted().collect(Collectors.joining(", "))
                    + remedy(name));
        }
        return found;
    }

    /** Returns the end of a message that names the artifact of a transport; empty if it is not one of Quorate. */
    static String remedy(String name) {
        return switch (name) {
            case "http" -> "; add quorate-transport-vertx-http to the class path";
            case "grpc" -> "; add quorate-transport-grpc to the class path";
            default -> "";
        };
    }
}
