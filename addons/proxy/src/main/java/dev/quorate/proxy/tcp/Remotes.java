/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.tcp;

import dev.quorate.api.discovery.ServiceEndpoint;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Selects an endpoint for each connection: among the active ones with the best priority, by weight if they have one,
 * otherwise in turn. Thread-safe.
 *
 * <p>Source: RFC 2782; etcd v3.7.1, {@code server/proxy/tcpproxy/userspace.go}.
 */
final class Remotes {
    /** If some endpoints have a weight, one in this many connections uses an endpoint without a weight. */
    private static final int UNWEIGHTED_SHARE = 100;

    private final List<Remote> all;
    private final RandomGenerator random;
    private int turn; // guarded by this

    Remotes(List<ServiceEndpoint> endpoints, RandomGenerator random) {
        this.all = endpoints.stream().map(Remote::new).toList();
        this.random = random;
    }

    List<Remote> all() {
        return all;
    }

    /** Returns the endpoint for the next connection; null if none is active. */
    synchronized @Nullable Remote next() {
        List<Remote> active = all.stream().filter(Remote::isActive).toList();
        int best = active.stream()
                .mapToInt(remote -> remote.endpoint().priority())
                .min()
                .orElse(0);
        List<Remote> preferred = active.stream()
                .filter(remote -> remote.endpoint().priority() == best)
                .toList();
        List<Remote> weighted = preferred.stream()
                .filter(remote -> remote.endpoint().weight() > 0)
                .toList();
        List<Remote> unweighted = preferred.stream()
                .filter(remote -> remote.endpoint().weight() == 0)
                .toList();
        if (!weighted.isEmpty() && (unweighted.isEmpty() || random.nextInt(UNWEIGHTED_SHARE) != 0)) {
            return byWeight(weighted);
        }
        return unweighted.isEmpty() ? null : unweighted.get(Math.floorMod(turn++, unweighted.size()));
    }

    private Remote byWeight(List<Remote> weighted) {
        int left = random.nextInt(
                weighted.stream().mapToInt(remote -> remote.endpoint().weight()).sum());
        int index = 0;
        while (left >= weighted.get(index).endpoint().weight()) {
            left -= weighted.get(index).endpoint().weight();
            index++;
        }
        return weighted.get(index);
    }
}
