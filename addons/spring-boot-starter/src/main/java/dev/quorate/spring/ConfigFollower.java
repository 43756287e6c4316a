/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Quorate;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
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
    private final ConfigLogLevels logLevels;
    private Map<Long, String> held = Map.of(); // the rejected transactions by number, with what was logged
    private long waited; // seconds since the last write
    private int backoffMax; // the shortest of the rejections that are retried; 0 without one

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
        this.beans = CLOUD ? new ConfigBeans(context, sources) : null;
        this.logLevels = new ConfigLogLevels(context);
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
            guarded("The configuration could not be updated", () -> update(written));
        }
    }

    private void read(ConfigPrefix prefix) {
        if (!running) {
            return;
        }
        try {
            prefix.follow(store, changes::release);
            prefix.read(context.getEnvironment());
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

    private void update(boolean written) {
        if (!running) {
            return;
        }
        Set<Long> pending = new HashSet<>();
        prefixes.forEach(
                prefix -> prefix.pendingRevisions().forEach(revision -> pending.add(number(prefix, revision))));
        waited = written || !held.keySet().equals(pending) ? 0 : waited + 1;
        if (waited == 0 || (backoffMax > 0 && (Long.bitCount(waited) == 1 || waited % backoffMax == 0))) {
            report(new ConfigRound(pending, this::apply).run());
        }
    }

    /** The views of two prefixes get a revision at different times, so it counts as one transaction for each. */
    private long number(ConfigPrefix prefix, long revision) {
        return revision * prefixes.size() + prefixes.indexOf(prefix);
    }

    private LongPredicate revisions(ConfigPrefix prefix, Set<Long> numbers) {
        return revision -> numbers.contains(number(prefix, revision));
    }

    private void apply(Set<Long> numbers) {
        if (closed) {
            throw ConfigRejection.byKey("the application is closed");
        }
        prefixes.forEach(prefix -> prefix.problems(revisions(prefix, numbers), (key, problem) -> {
            throw ConfigRejection.byKey(problem);
        }));
        change(ConfigSources.of(prefixes, context.getEnvironment(), prefix -> revisions(prefix, numbers)));
        prefixes.forEach(prefix -> prefix.accept(revisions(prefix, numbers)));
    }

    private void report(Map<Long, ConfigRejection> rejections) {
        if (closed) {
            return;
        }
        Map<Long, String> lines = new HashMap<>();
        rejections.forEach((number, rejection) -> {
            Set<String> names = ConfigSources.of(
                            prefixes, context.getEnvironment(), prefix -> revisions(prefix, Set.of(number)))
                    .difference(sources.current.sources());
            String line = REFUSED + rejection.getMessage() + ". Held back: " + oneLine(names) + " of revision "
                    + number / prefixes.size()
                    + ". Repeat that transaction with a correct value"
                    + (rejection.backoffMax > 0 ? ", or wait for a retry" : ", or unchanged to retry");
            lines.put(number, line);
            if (!line.equals(held.get(number))) {
                LOG.error(line);
            }
        });
        if (lines.isEmpty() && !held.isEmpty()) {
            LOG.info("The configuration matches the store again");
        }
        if (lines.isEmpty() && beans != null) {
            beans.recovered();
        }
        held = lines;
        backoffMax = rejections.values().stream()
                .mapToInt(rejection -> rejection.backoffMax)
                .filter(seconds -> seconds > 0)
                .min()
                .orElse(0);
    }

    private static String oneLine(Set<String> names) {
        return names.toString().replaceAll("\\p{Cntrl}", "?");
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
        var deletions = new ConfigDeletions(context, state.deleted(sources.current));
        guarded("The log levels could not be read", () -> logLevels.remember(names));
        if (beans == null) {
            sources.show(state, environment);
        } else {
            beans.change(state, deletions, waited > 0);
        }
        LOG.info("The configuration has changed: " + oneLine(names));
        guarded(
                "A deleted log level could not be reset",
                () -> logLevels.reset(deletions.names().toList()));
        guarded("The beans could not be searched for deleted properties", () -> warnOf(deletions.unreached()));
        if (beans != null) {
            beans.publish(names);
        }
        guarded(
                "A listener of the changed configuration has failed",
                () -> context.publishEvent(new QuorateConfigChangedEvent(context, names)));
    }

    private static void warnOf(Set<String> unreached) {
        if (!unreached.isEmpty()) {
            LOG.warn("These beans keep their old values of deleted properties until the application restarts: "
                    + oneLine(unreached) + ". To refresh such a bean, add spring-cloud-context, and use @RefreshScope"
                    + " or @ConfigurationProperties with getters and setters");
        }
    }

    static boolean passes(Runnable step) {
        try {
            step.run();
            return true;
        } catch (RuntimeException | Error _) {
            return false;
        }
    }

    static void guarded(String failure, Runnable step) {
        try {
            step.run();
        } catch (Throwable e) { // code of the application, which must not end the thread
            LOG.error(failure, e);
        }
    }
}
