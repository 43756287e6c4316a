/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;

/**
 * Marks the place of each import {@code quorate:} among the property sources. {@link ConfigStartup} reads the store
 * after Boot has loaded all files, because any of them may hold the URL or the password.
 */
final class ConfigLocations
        implements ConfigDataLocationResolver<ConfigLocations.Import>, ConfigDataLoader<ConfigLocations.Import> {
    private static final String SCHEME = "quorate:";

    /** Returns the imports. They are found by name, because a library may have wrapped their sources. */
    static List<Place> in(ConfigurableEnvironment environment) {
        return environment.getPropertySources().stream()
                .map(PropertySource::getName)
                .filter(name -> name.startsWith(SCHEME) || name.startsWith(ConfigDataLocation.OPTIONAL_PREFIX + SCHEME))
                .map(name -> new Place(ConfigDataLocation.of(name)))
                .toList();
    }

    @Override
    public boolean isResolvable(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        return location.hasPrefix(SCHEME);
    }

    @Override
    public List<Import> resolve(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        return List.of(new Import(location));
    }

    @Override
    public ConfigData load(ConfigDataLoaderContext context, Import resource) {
        return new ConfigData(List.of(new Place(resource.location)));
    }

    static final class Import extends ConfigDataResource {
        private final ConfigDataLocation location;

        Import(ConfigDataLocation location) {
            this.location = location;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Import that && toString().equals(that.toString());
        }

        @Override
        public int hashCode() {
            return toString().hashCode();
        }

        @Override
        public String toString() {
            return location.toString();
        }
    }

    /** Stays empty, since a refresh by Spring Cloud replaces it. The sources with the values stand before it. */
    static final class Place extends MapPropertySource {
        final String path;
        final boolean optional;

        Place(ConfigDataLocation location) {
            super(location.toString(), Map.of());
            path = location.getNonPrefixedValue(SCHEME).strip();
            optional = location.isOptional();
        }
    }
}
