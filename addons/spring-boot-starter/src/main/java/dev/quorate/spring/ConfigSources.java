/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;

/**
 * One state of all imports. Immutable.
 *
 * @param byPlace the sources of each import by the name of its place, the lowest precedence first
 */
record ConfigSources(Map<String, List<MapPropertySource>> byPlace) {
    static final ConfigSources NONE = new ConfigSources(Map.of());

    /** Returns the applied state with the pending writes of some revisions. */
    static ConfigSources of(
            List<ConfigPrefix> prefixes,
            ConfigurableEnvironment environment,
            Function<ConfigPrefix, LongPredicate> revisions) {
        Map<String, List<MapPropertySource>> byPlace = new HashMap<>();
        for (ConfigPrefix prefix : prefixes) {
            byPlace.computeIfAbsent(prefix.place.getName(), place -> new ArrayList<>())
                    .addAll(prefix.sources(environment, revisions.apply(prefix)));
        }
        return new ConfigSources(byPlace);
    }

    /** Adds the sources to an environment that does not have them yet. */
    void addTo(ConfigurableEnvironment environment) {
        MutablePropertySources all = environment.getPropertySources();
        byPlace.forEach((place, sources) -> {
            if (!all.contains(place)) { // a post-processor has declared the import
                all.addLast(new MapPropertySource(place, Map.of()));
            }
            String lower = place;
            for (MapPropertySource source : sources) {
                all.addBefore(lower, source);
                lower = source.getName();
            }
        });
    }

    Map<String, MapPropertySource> byName() {
        Map<String, MapPropertySource> byName = new HashMap<>();
        byPlace.values().forEach(sources -> sources.forEach(source -> byName.put(source.getName(), source)));
        return byName;
    }

    /** Returns the properties that an import has gained, lost or changed. */
    Set<String> difference(ConfigSources former) {
        Map<String, List<List<Object>>> before = former.values();
        Map<String, List<List<Object>>> after = values();
        Set<String> names = new TreeSet<>(before.keySet());
        names.addAll(after.keySet());
        names.removeIf(name -> Objects.equals(before.get(name), after.get(name)));
        return names;
    }

    private Map<String, List<List<Object>>> values() {
        Map<String, List<List<Object>>> values = new HashMap<>();
        byPlace.forEach((place, sources) -> sources.forEach(source -> {
            for (String name : source.getPropertyNames()) {
                values.computeIfAbsent(name, first -> new ArrayList<>())
                        .add(List.of(place, String.valueOf(source.getProperty(name))));
            }
        }));
        return values;
    }
}
