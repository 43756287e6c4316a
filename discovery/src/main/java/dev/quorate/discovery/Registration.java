/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.discovery;

import dev.quorate.ctl.io.Timer;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers a member and waits until all members have registered. While the service is not available, it retries with
 * back-off.
 *
 * <p>In etcd, a member that was killed while it waited cannot register again. Here it continues, because an entry with
 * the same id and the same URLs can only be its own.
 */
final class Registration {
    private static final Logger LOG = LoggerFactory.getLogger(Registration.class);
    private static final int DOUBLINGS_MAX = 8;

    private final Registry registry;
    private final Timer timer;
    private final String id;
    private final String self;
    private int failures;

    Registration(Registry registry, Timer timer, String id, String self) {
        this.registry = registry;
        this.timer = timer;
        this.id = id;
        this.self = self;
    }

    /** Returns all members as in {@code --initial-cluster}. */
    String join() throws IOException {
        while (true) {
            try {
                int size = registry.size();
                List<Registry.Entry> entries = registry.entries();
                boolean registered = entries.stream()
                        .limit(size)
                        .anyMatch(entry -> entry.id().equals(id));
                if (!registered && entries.size() >= size) {
                    throw new IOException("discovery: cluster is full");
                }
                failures = 0;
                if (!registered) {
                    registry.register(id, self);
                } else if (entries.size() >= size) {
                    LOG.info("found all needed peers from discovery service");
                    return entries.stream()
                            .limit(size)
                            .map(Registry.Entry::value)
                            .collect(Collectors.joining(","));
                } else {
                    requireOwn(entries);
                    LOG.atInfo()
                            .addKeyValue("clusterSize", size)
                            .addKeyValue("found-peers", entries.size())
                            .log("waiting for peers from discovery service");
                    registry.awaitChange();
                }
            } catch (UnavailableException e) {
                backOff(e);
            }
        }
    }

    private void requireOwn(List<Registry.Entry> entries) throws IOException {
        for (Registry.Entry entry : entries) {
            if (entry.id().equals(id) && !entry.value().equals(self)) {
                throw new IOException("discovery: found duplicate id");
            }
        }
    }

    private void backOff(IOException reason) throws IOException {
        failures = Math.min(failures + 1, DOUBLINGS_MAX);
        long seconds = 1L << failures;
        LOG.atWarn()
                .addKeyValue("reason", reason.getMessage())
                .addKeyValue("backoff", seconds + "s")
                .log("retry connecting to discovery service");
        try {
            timer.pause(TimeUnit.SECONDS.toNanos(seconds));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the discovery service");
        }
    }
}
