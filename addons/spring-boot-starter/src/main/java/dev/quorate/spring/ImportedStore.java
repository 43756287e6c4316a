/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.platform.Metrics;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.boot.context.config.ConfigDataNotFoundAction;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.ClassUtils;
import org.springframework.util.PatternMatchUtils;

/**
 * The store that is opened for the imports before there is a context. It later becomes the bean. If a parent context
 * has the same embedded store, that one is used.
 */
final class ImportedStore {
    static final String BEAN = "quorateImportedStore";

    final @Nullable Metrics metrics;
    private final Map<String, String> settings;
    private final QuorateProperties properties;
    private final @Nullable DatabaseLink link;
    private final Quorate store;
    private final List<ConfigPrefix> prefixes;
    private final ConfigEnvironment sources;
    private final Semaphore changes = new Semaphore(0);
    private @Nullable ImportedStore bootstrap; // of Spring Cloud's bootstrap context, which outlives the application
    private @Nullable ConfigFollower follower;
    private @Nullable Entry latest; // of the values that were imported at startup

    ImportedStore(
            List<ConfigLocations.Place> places,
            ConfigEnvironment sources,
            ConfigurableEnvironment environment,
            @Nullable ApplicationContext parent) {
        this.sources = sources;
        prefixes = places.stream()
                .flatMap(place -> ConfigPrefix.of(place, environment).stream())
                .toList();
        settings = QuorateProperties.written(environment);
        properties = QuorateProperties.of(environment);
        for (ApplicationContext above = parent; above != null && properties.embedded(); above = above.getParent()) {
            ImportedStore imported = above.containsLocalBean(BEAN) ? above.getBean(BEAN, ImportedStore.class) : null;
            String[] beans = above.getBeanNamesForType(Quorate.class);
            QuorateProperties theirs =
                    imported == null ? QuorateProperties.of(above.getEnvironment()) : imported.properties;
            if ((imported != null || beans.length == 1) && theirs.url().equals(properties.url())) {
                metrics = imported == null ? null : imported.metrics;
                link = imported == null ? null : imported.link;
                bootstrap = "bootstrap".equals(above.getId()) ? imported : null;
                // Closing a namespace leaves the parent's store open.
                store = (imported == null ? above.getBean(beans[0], Quorate.class) : imported.store).namespace("");
                return;
            }
        }
        metrics = ClassUtils.isPresent(QuorateAutoConfiguration.MICROMETER, ImportedStore.class.getClassLoader())
                ? Meters.create()
                : null;
        link = properties.link(environment);
        try {
            store = properties.open(link, () -> properties.ssl().bundleOf(environment), metrics);
        } catch (RuntimeException e) {
            throw properties.inDatabase() && !(e instanceof QuorateSettingsException)
                    ? QuorateSettingsException.ofImport(e)
                    : e;
        }
    }

    /** Adds the properties of the store to the environment. */
    void load(ConfigurableEnvironment environment, Log log) {
        boolean reachable = true;
        for (ConfigPrefix prefix : prefixes) {
            try {
                if (reachable || !prefix.place.optional) { // or each would wait for the time limit
                    prefix.follow(store, changes::release);
                }
                skipKeys(prefix, environment, log);
                prefix.read(environment);
                prefix.problems(revision -> true, (key, problem) -> {
                    throw failure(
                            prefix, problem, "Correct or delete the key. To start without it, add " + skipping(key));
                });
            } catch (QuorateException e) {
                reachable = e.is(EtcdError.PERMISSION_DENIED);
                String problem = prefix.prefix + " cannot be read: " + e.getMessage();
                if (!prefix.place.optional) {
                    throw failure(
                            prefix,
                            problem,
                            reachable
                                    ? "Permit the user to read this prefix."
                                    : "Check the store and the properties quorate.*. With optional: before the"
                                            + " import, the application starts without the store.");
                }
                log.warn("The application starts without " + prefix.place.getName() + ", and keeps trying: " + problem);
            }
        }
        boolean mayBeEmpty = properties.hasScheme("mem:") // which always starts empty
                || Binder.get(environment)
                                .bind("spring.config.on-not-found", ConfigDataNotFoundAction.class)
                                .orElse(ConfigDataNotFoundAction.FAIL)
                        == ConfigDataNotFoundAction.IGNORE;
        for (ConfigLocations.Place place : ConfigLocations.in(environment)) {
            List<ConfigPrefix> own =
                    prefixes.stream().filter(each -> each.place.equals(place)).toList();
            if (own.stream().allMatch(each -> each.isOpen() && each.isEmpty())) {
                String problem = "the store has no key at " + own.getFirst().prefix;
                if (!place.optional && !mayBeEmpty) {
                    throw failure(
                            own.getFirst(),
                            problem,
                            "Correct the prefix, store a key there, or write optional: before the import. To start"
                                    + " without a key once, add --spring.config.on-not-found=ignore");
                }
                log.info("Nothing is imported from " + place.getName() + " yet: " + problem);
            }
        }
        latest = prefixes.stream()
                .flatMap(prefix -> prefix.entries(environment).stream())
                .max(Comparator.comparingLong(Entry::revision))
                .orElse(null);
        prefixes.forEach(prefix -> prefix.accept(revision -> true));
        sources.update(ConfigSources.of(prefixes, environment, prefix -> revision -> false), environment);
    }

    private void skipKeys(ConfigPrefix prefix, ConfigurableEnvironment environment, Log log) {
        for (Entry entry : prefix.entries(environment)) {
            if (PatternMatchUtils.simpleMatch(properties.skipKeys().toArray(String[]::new), entry.key())) {
                prefix.skip(entry);
                log.warn("The application starts without the key " + entry.key().replaceAll("\\p{Cntrl}", "?")
                        + ". Correct or delete the key, and then remove it from quorate.skip-keys");
            }
        }
    }

    /** Returns the argument that skips one more key. Wildcards replace what a shell or a list would misread. */
    private String skipping(String key) {
        return Stream.concat(properties.skipKeys().stream(), Stream.of(key.replaceAll("[^\\w./-]", "*")))
                .collect(Collectors.joining(",", "\"--quorate.skip-keys=", "\""));
    }

    /** Returns the advice for any failed startup, if the store has supplied values and runs inside this application. */
    Optional<String> remedy() {
        return Optional.ofNullable(properties.embedded() ? latest : null)
                .map(entry -> "If a value in the embedded store has caused this failure, start without the key that"
                        + " was written last by adding " + skipping(entry.key()) + ", or skip all keys with *");
    }

    private static QuorateSettingsException failure(ConfigPrefix prefix, String problem, String action) {
        return new QuorateSettingsException("Cannot import " + prefix.place.getName() + ": " + problem, action);
    }

    /** Lets the context follow the store, and close it after all its beans. */
    void joinTo(ConfigurableApplicationContext context) {
        follower = new ConfigFollower(context, store, prefixes, changes, sources);
        DefaultSingletonBeanRegistry beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
        beans.registerSingleton(BEAN, this);
        beans.registerSingleton("quorateConfigFollower", follower);
        beans.registerDisposableBean(BEAN, this::close);
        if (link != null) {
            link.followAfterRefresh(context);
        }
    }

    /** Returns the store, if the properties and the data source still describe it. */
    Quorate store(ConfigurableApplicationContext context) {
        QuorateProperties.written(context.getEnvironment()).forEach((name, value) -> {
            if (!value.equals(settings.get(name))) {
                throw new QuorateSettingsException(
                        name + " was set after the store had been opened for spring.config.import",
                        "Set it in a file, a variable or an argument, and not in the store. A test can set it later"
                                + " only if none of these has quorate.url.");
            }
        });
        if (link != null) {
            link.followDataSource(context, false);
        }
        return store;
    }

    void close() {
        if (follower != null) {
            follower.close();
        }
        store.close();
        if (bootstrap != null) {
            bootstrap.close();
        }
    }

    /** Is loaded only with Micrometer. */
    private static final class Meters {
        static Metrics create() {
            return new MicrometerMetrics();
        }
    }
}
