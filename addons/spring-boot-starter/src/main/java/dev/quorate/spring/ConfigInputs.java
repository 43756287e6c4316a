/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.BindMethod;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.util.PlaceholderResolutionException;
import org.springframework.util.PropertyPlaceholderHelper;

/** The values that the environment has for one bean at one moment. Reading them calls no method of the bean. */
final class ConfigInputs implements BindHandler {
    private static final PropertyPlaceholderHelper PLACEHOLDERS =
            new PropertyPlaceholderHelper("${", "}", ":", '\\', true);

    private final Environment environment;
    private final ConfigurationPropertyName prefix;
    private final Map<ConfigurationPropertyName, List<Object>> values = new HashMap<>();
    private final Set<ConfigurationPropertyName> referenced = new HashSet<>(); // by placeholders
    private final List<String> injected;

    /**
     * @param bean null if it has no single instance, so that each property under the prefix counts
     * @param expressions the expressions of the bean's {@code @Value} fields and methods
     */
    ConfigInputs(Environment environment, String prefix, @Nullable Object bean, List<String> expressions) {
        this.environment = environment;
        this.prefix = ConfigurationPropertyName.of(prefix);
        injected = expressions.stream().map(this::resolve).toList();
        if (bean == null || bean instanceof Map<?, ?> || bean instanceof Collection<?>) {
            read(this.prefix, bean instanceof Collection<?>);
        } else {
            var target = Bindable.ofInstance(bean).withBindMethod(BindMethod.JAVA_BEAN);
            Binder.get(environment)
                    .bind(prefix, target.withBindRestrictions(Bindable.BindRestriction.NO_DIRECT_PROPERTY), this);
        }
    }

    /** Lets the binder list the bean's properties, and bind none. */
    @Override
    public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
        if (context.getDepth() == 0) {
            return target;
        }
        read(
                name,
                target.getType().isArray()
                        || Collection.class.isAssignableFrom(target.getType().toClass()));
        return null;
    }

    /**
     * A list comes from the first source that has an element. A nested one is not known to be a list, so each value
     * records whether it comes from that source.
     */
    private void read(ConfigurationPropertyName root, boolean isList) {
        Map<ConfigurationPropertyName, ConfigurationPropertySource> first = new HashMap<>();
        for (var source : ConfigurationPropertySources.get(environment)) {
            Stream<ConfigurationPropertyName> below = source instanceof IterableConfigurationPropertySource listed
                    ? listed.stream().filter(root::isAncestorOf)
                    : Stream.empty();
            Stream.concat(Stream.of(root), below).forEach(name -> {
                var property = source.getConfigurationProperty(name);
                if (property != null) {
                    int size = name.getNumberOfElements();
                    var list = name.chop(IntStream.range(0, size)
                            .filter(name::isNumericIndex)
                            .findFirst()
                            .orElse(size));
                    boolean leads = first.computeIfAbsent(list, _ -> source).equals(source);
                    Object raw = property.getValue(); // YAML has numbers and booleans where a key has text
                    Object value = raw instanceof Number || raw instanceof Boolean ? raw.toString() : raw;
                    values.computeIfAbsent(
                            name, _ -> List.of(value instanceof String text ? resolve(text) : value, leads));
                }
            });
            if (isList && !first.isEmpty()) {
                return;
            }
        }
    }

    /** Leaves random values unresolved, because they differ each time. */
    private String resolve(String text) {
        try {
            return PLACEHOLDERS.replacePlaceholders(text, key -> {
                var name = ConfigurationPropertyName.adapt(key, '.');
                referenced.add(name);
                return key.startsWith("random.")
                        ? null
                        : ConfigDeletions.value(environment, name)
                                .map(String::valueOf)
                                .orElse(null);
            });
        } catch (PlaceholderResolutionException _) { // a cycle, which the binder reports if the bean uses the value
            return text;
        }
    }

    /** Returns whether a change of these properties may change the values. */
    boolean dependsOn(Set<ConfigurationPropertyName> names) {
        return names.stream()
                .anyMatch(name -> prefix.isAncestorOf(name) || prefix.equals(name) || referenced.contains(name));
    }

    /** Returns the bound properties that were added, changed or deleted. */
    Set<ConfigurationPropertyName> difference(ConfigInputs former) {
        return Stream.concat(values.keySet().stream(), former.values.keySet().stream())
                .filter(name -> !Objects.equals(values.get(name), former.values.get(name)))
                .collect(Collectors.toSet());
    }

    /** Returns the properties that were deleted or emptied. The binder skips an empty value for most types. */
    List<ConfigurationPropertyName> lostSince(ConfigInputs former) {
        return difference(former).stream()
                .filter(former.values::containsKey)
                .filter(name ->
                        !values.containsKey(name) || values.get(name).getFirst().equals(""))
                .toList();
    }

    boolean injectsAs(ConfigInputs other) {
        return injected.equals(other.injected);
    }
}
