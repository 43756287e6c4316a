/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyCaching;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.boot.origin.OriginLookup;
import org.springframework.boot.origin.OriginTrackedValue;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * Puts stored properties into an environment as if they came from files. The store opens only after Boot's
 * post-processors have run, since they may supply its URL or password. For each state of the store, they therefore run
 * again, on a copy of the environment as it was before their first run. Thread-safe.
 */
final class ConfigEnvironment {
    private final MutablePropertySources unprocessed = new MutablePropertySources();
    private final Map<String, Content> stored = new HashMap<>();
    private final Map<String, Map<String, Object>> derived = new HashMap<>(); // the sources that processors have added
    private final Set<String> fixed = new HashSet<>(); // the added sources that a repeated run does not reproduce
    private Consumer<ConfigurableEnvironment> processors = environment -> {};
    volatile State current = new State(ConfigSources.NONE, List.of(), Map.of());

    /** Stored properties with the results of the post-processors. Showing them again runs no post-processor. */
    record State(ConfigSources sources, List<PropertySource<?>> processed, Map<String, Map<String, Object>> results) {
        /** Returns the stored and derived properties that were added, changed or deleted. */
        Set<ConfigurationPropertyName> difference(State former) {
            Set<ConfigurationPropertyName> names = new HashSet<>();
            results.forEach((source, values) -> values.forEach((name, value) -> {
                if (!Objects.equals(
                        value, former.results.getOrDefault(source, Map.of()).get(name))) {
                    names.add(ConfigurationPropertyName.adapt(name, '.'));
                }
            }));
            deleted(former).forEach(name -> names.add(ConfigurationPropertyName.adapt(name, '.')));
            return names;
        }

        /** Returns the stored and derived properties that a source has lost. */
        Set<String> deleted(State former) {
            Set<String> names = new HashSet<>();
            former.results.forEach((source, values) -> values.keySet().stream()
                    .filter(name -> !results.getOrDefault(source, Map.of()).containsKey(name))
                    .forEach(names::add));
            return names;
        }
    }

    /** Called before the post-processors run, at startup and in each refresh by Spring Cloud. */
    synchronized void filesLoaded(ConfigurableEnvironment environment) {
        String lower = null;
        for (PropertySource<?> source : lowestFirst(environment)) {
            put(unprocessed, source, lower);
            lower = source.getName();
        }
        current.sources.addTo(environment);
        stored.values().forEach(content -> put(environment.getPropertySources(), content.source, null));
    }

    /** Repeats Boot's run without stored properties, to find the results that must stay, such as a random ID. */
    synchronized void processed(ConfigurableEnvironment environment, Consumer<ConfigurableEnvironment> again) {
        processors = again;
        MutablePropertySources repeated =
                process(ConfigSources.NONE, environment).getPropertySources();
        for (PropertySource<?> source : lowestFirst(environment)) {
            String name = source.getName();
            if (!unprocessed.contains(name)) {
                PropertySource<?> second = repeated.get(name);
                if (second != null && values(second, null).equals(values(source, null))) {
                    derived.put(name, values(source, null));
                } else {
                    fixed.add(name);
                }
            }
        }
    }

    /** Prepares and shows a state. If a post-processor throws, the environment stays as it is. */
    synchronized boolean update(ConfigSources state, ConfigurableEnvironment environment) {
        return show(prepare(state, environment), environment);
    }

    /** Runs the post-processors without changing the environment. */
    synchronized State prepare(ConfigSources state, ConfigurableEnvironment environment) {
        Map<String, MapPropertySource> raw = state.byName();
        List<PropertySource<?>> processed = lowestFirst(process(state, environment));
        Map<String, Map<String, Object>> results = new HashMap<>();
        for (PropertySource<?> source : processed) {
            String name = source.getName();
            if (raw.containsKey(name) || !(unprocessed.contains(name) || fixed.contains(name))) {
                results.put(name, values(source, raw.get(name)));
            }
        }
        return new State(state, processed, results);
    }

    /** Returns whether a stored source is new, and lacks the wrapper that a library has put around older ones. */
    synchronized boolean show(State state, ConfigurableEnvironment environment) {
        Map<String, MapPropertySource> raw = state.sources.byName();
        Map<String, Map<String, Object>> results = state.results;
        MutablePropertySources all = environment.getPropertySources();
        String lower = null;
        boolean added = false;
        for (PropertySource<?> source : state.processed) {
            String name = source.getName();
            Map<String, Object> values = results.get(name);
            if (values != null && raw.containsKey(name)) {
                Content content = stored.computeIfAbsent(name, Content::new);
                if (!content.change(values, all.get(name))) {
                    put(all, content.source, lower);
                    added = true;
                }
            } else if (values != null && !values.equals(derived.put(name, values))) {
                put(all, source, lower);
            }
            lower = all.contains(name) ? name : lower;
        }
        for (Set<String> known : List.of(stored.keySet(), derived.keySet())) {
            known.stream().filter(name -> !results.containsKey(name)).forEach(all::remove);
            known.retainAll(results.keySet());
        }
        ConfigurationPropertyCaching.get(environment).clear();
        current = state;
        return added && all.stream().noneMatch(ConfigLocations.Place.class::isInstance);
    }

    private ConfigurableEnvironment process(ConfigSources state, ConfigurableEnvironment environment) {
        ConfigurableEnvironment copy = new StandardEnvironment();
        lowestFirst(copy).forEach(source -> copy.getPropertySources().remove(source.getName()));
        unprocessed.forEach(copy.getPropertySources()::addLast);
        copy.setActiveProfiles(environment.getActiveProfiles());
        copy.setDefaultProfiles(environment.getDefaultProfiles());
        copy.setConversionService(environment.getConversionService());
        state.addTo(copy);
        ConfigurationPropertySources.attach(copy);
        processors.accept(copy);
        return copy;
    }

    private static List<PropertySource<?>> lowestFirst(ConfigurableEnvironment environment) {
        List<PropertySource<?>> sources = new ArrayList<>();
        environment.getPropertySources().forEach(source -> sources.addFirst(source));
        sources.removeIf(ConfigurationPropertySources::isAttachedConfigurationPropertySource);
        return sources;
    }

    private static void put(MutablePropertySources all, PropertySource<?> source, @Nullable String lower) {
        if (all.contains(source.getName())) {
            all.replace(source.getName(), source);
        } else if (lower == null) {
            all.addLast(source);
        } else {
            all.addBefore(lower, source);
        }
    }

    /** Copies the properties of a source. If the source cannot list its names, they come from the original. */
    private static Map<String, Object> values(PropertySource<?> source, @Nullable PropertySource<?> original) {
        Map<String, Object> values = new LinkedHashMap<>();
        PropertySource<?> named = source instanceof EnumerablePropertySource ? source : original;
        if (named instanceof EnumerablePropertySource<?> listed) {
            for (String name : listed.getPropertyNames()) {
                values.put(name, OriginTrackedValue.of(source.getProperty(name), OriginLookup.getOrigin(source, name)));
            }
        }
        return Collections.unmodifiableMap(values);
    }

    /** The properties of a stored source. They change in place, so that a wrapper around the source stays in effect. */
    private static final class Content extends AbstractMap<String, Object> {
        final PropertySource<?> source;
        private volatile Map<String, Object> properties = Map.of();
        private final AtomicLong version = new AtomicLong();
        private final String probe = "quorate-probe-" + System.identityHashCode(this); // readable, but never listed

        Content(String name) {
            source = new OriginTrackedMapPropertySource(name, this);
        }

        /** Returns whether the source in the environment shows the new values. A copy or a cache does not. */
        boolean change(Map<String, Object> values, @Nullable PropertySource<?> outer) {
            if (outer == null || values.equals(properties)) {
                properties = values;
                return outer != null;
            }
            var _ = outer.getProperty(probe); // a cache now holds the old version
            String next = Long.toString(version.incrementAndGet());
            properties = values;
            return next.equals(outer.getProperty(probe));
        }

        @Override
        public @Nullable Object get(Object name) {
            return probe.equals(name) ? version.toString() : properties.get(name);
        }

        @Override
        public boolean containsKey(Object name) {
            return get(name) != null;
        }

        @Override
        public Set<String> keySet() {
            return properties.keySet();
        }

        @Override
        public Set<Map.Entry<String, Object>> entrySet() {
            return properties.entrySet();
        }
    }
}
