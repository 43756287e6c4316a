/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Quorate;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.ClassUtils;

/**
 * Applies the changes of the store to the environment while the context runs, on one thread. Until the context has
 * started, the views collect them: all beans see one state, and all listeners exist for the first event.
 */
final class ConfigFollower implements SmartLifecycle {
    private static final Log LOG = LogFactory.getLog(ConfigFollower.class);
    private static final String REFUSED = "The configuration keeps its last good state: ";
    private static final long RETRY_SECONDS = 1;
    private static final boolean CLOUD = ClassUtils.isPresent(
            "org.springframework.cloud.context.scope.refresh.RefreshScope", ConfigFollower.class.getClassLoader());

    private final ConfigurableApplicationContext context;
    private final Quorate store;
    private final List<ConfigPrefix> prefixes;
    private final Semaphore changes;
    private final ConfigEnvironment sources;
    private final Thread thread = new Thread(this::run, "quorate-config");
    private volatile boolean running;
    private volatile boolean closed;

    // Only the thread uses the fields below.
    private final Set<ConfigPrefix> failing = new HashSet<>();
    private final @Nullable ConfigBeans beans;
    private final Set<String> held = new HashSet<>(); // the properties of rejected changes, until all of them apply
    private ConfigSources seen; // differs from the applied state after a rejection
    private long waited; // seconds since the last write
    private int backoffMax; // of the last rejection

    ConfigFollower(
            ConfigurableApplicationContext context,
            Quorate store,
            List<ConfigPrefix> prefixes,
            Semaphore changes,
            ConfigEnvironment sources) {
        this.context = context;
        this.store = store;
        this.prefixes = prefixes;
        this.changes = changes;
        this.sources = sources;
        this.seen = sources.current.sources();
        this.beans = CLOUD ? new ConfigBeans(context, sources) : null;
        prefixes.stream().filter(prefix -> !prefix.isOpen()).forEach(failing::add);
        thread.setDaemon(true);
    }

    @Override
    public synchronized void start() {
        running = true;
        changes.release();
        if (thread.getState() == Thread.State.NEW) {
            thread.start();
        }
    }

    @Override
    public void stop() {
        running = false;
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    void close() {
        running = false;
        closed = true;
        changes.release();
    }

    private void run() {
        while (!closed) {
            boolean written;
            try {
                long seconds = failing.isEmpty() && held.isEmpty() ? Long.MAX_VALUE : RETRY_SECONDS;
                written = changes.tryAcquire(seconds, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                continue; // a listener has left the flag set
            }
            changes.drainPermits();
            prefixes.forEach(this::read);
            guarded("The configuration could not be updated", () -> apply(written));
        }
    }

    private void read(ConfigPrefix prefix) {
        if (!running) {
            return;
        }
        try {
            prefix.follow(store, changes::release);
            prefix.read(context.getEnvironment(), problem -> LOG.error(REFUSED + problem));
            if (failing.remove(prefix)) {
                LOG.info("The configuration follows " + prefix.prefix + " now");
            }
        } catch (RuntimeException e) {
            if (running && failing.add(prefix)) {
                LOG.warn("The configuration keeps its last state until " + prefix.prefix + " can be read again: "
                        + e.getMessage());
            }
        }
    }

    private void apply(boolean written) {
        if (!running) {
            return;
        }
        ConfigSources next = ConfigSources.of(prefixes, context.getEnvironment());
        Set<String> fresh = next.difference(seen);
        boolean laterChange = !held.containsAll(seen.difference(sources.current.sources()));
        seen = next;
        waited = written || !fresh.isEmpty() ? 0 : waited + 1;
        if (waited == 0 || (backoffMax > 0 && (Long.bitCount(waited) == 1 || waited % backoffMax == 0))) {
            try {
                change(next);
                if (!held.isEmpty()) {
                    LOG.info("The configuration matches the store again");
                }
                held.clear();
                if (beans != null) {
                    beans.recovered();
                }
                return;
            } catch (ConfigRejection e) {
                if (!fresh.isEmpty() || backoffMax != e.backoffMax) {
                    LOG.error(REFUSED + e.getMessage() + ". Correct or delete the value in the store"
                            + (e.backoffMax > 0 ? ", or wait for a retry" : ", or write it again to retry"));
                }
                backoffMax = e.backoffMax;
                if (held.isEmpty() || !Collections.disjoint(held, fresh)) {
                    held.addAll(fresh);
                }
            }
        }
        if (laterChange) { // has waited one round, in which a correction could have made the whole state valid
            try {
                change(next.keeping(held, sources.current.sources()));
            } catch (ConfigRejection e) {
                held.addAll(next.difference(sources.current.sources()));
                LOG.error(REFUSED + e.getMessage() + ". This change now waits for the one that was rejected earlier");
            }
        }
    }

    /** Applies a state completely, or throws {@link ConfigRejection} and keeps the current one. */
    private void change(ConfigSources next) {
        ConfigurableEnvironment environment = context.getEnvironment();
        Set<String> names = next.difference(sources.current.sources());
        if (names.isEmpty()) {
            return;
        }
        ConfigEnvironment.State state;
        try {
            state = sources.prepare(next, environment);
        } catch (RuntimeException | Error e) {
            throw ConfigRejection.byProcessor(e);
        }
        if (beans == null) {
            sources.show(state, environment);
        } else {
            beans.change(state, waited > 0);
        }
        LOG.info("The configuration has changed: " + names.toString().replaceAll("\\p{Cntrl}", "?"));
        if (beans != null) {
            beans.publish(names);
        }
        guarded(
                "A listener of the changed configuration has failed",
                () -> context.publishEvent(new QuorateConfigChangedEvent(context, names)));
    }

    static void guarded(String failure, Runnable step) {
        try {
            step.run();
        } catch (Throwable e) { // code of the application, which must not end the thread
            LOG.error(failure, e);
        }
    }
}
