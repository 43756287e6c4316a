/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static dev.quorate.spring.ConfigFollower.passes;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.bind.Name;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The properties that one change deletes. Binding only ever adds values, so this class resets those properties, and
 * finds the beans that a deletion cannot reach. Not thread-safe.
 */
final class ConfigDeletions {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([^:${}]+)");

    private final ConfigurableApplicationContext context;
    private final Map<String, Optional<Object>> formerValues = new HashMap<>();
    private final Set<String> rebound = new HashSet<>(); // the beans that have lost all deleted values

    /** Must be called while the environment still has the deleted properties. */
    ConfigDeletions(ConfigurableApplicationContext context, Set<String> names) {
        this.context = context;
        names.forEach(name -> formerValues.put(name, value(name)));
    }

    private Optional<Object> value(String name) {
        return value(context.getEnvironment(), parse(name));
    }

    /** Returns the value of a property, with its placeholders unresolved. */
    static Optional<Object> value(Environment environment, ConfigurationPropertyName name) {
        for (var source : ConfigurationPropertySources.get(environment)) {
            var property = source.getConfigurationProperty(name);
            if (property != null) {
                return Optional.of(property.getValue());
            }
        }
        return Optional.empty();
    }

    /** Omits the properties whose value stays the same, because another source defines them too. */
    Stream<String> names() {
        return formerValues.keySet().stream().filter(name -> !value(name).equals(formerValues.get(name)));
    }

    private static ConfigurationPropertyName parse(String name) {
        return ConfigurationPropertyName.adapt(name, '.');
    }

    /** Records that a bean keeps no deleted value. */
    void reached(String bean) {
        rebound.add(bean);
    }

    /** Gives some properties the values of a new, bound instance. Returns whether that was possible for all. */
    static boolean reset(List<ConfigurationPropertyName> names, String prefix, Object live, @Nullable Object template) {
        boolean complete = true;
        for (var name : names) {
            complete &= template != null
                    && copy(template, live, name.subName(parse(prefix).getNumberOfElements()));
        }
        return complete;
    }

    static boolean hasSetter(Class<?> owner, ConfigurationPropertyName name) {
        return Property.of(owner, name.subName(name.getNumberOfElements() - 1)).setter != null;
    }

    /** Returns whether the live object now has the template's value at the path, or has no such property. */
    private static boolean copy(Object template, Object live, ConfigurationPropertyName path) {
        if (live instanceof Map<?, ?> map && map.keySet().stream().anyMatch(key -> isKeyOf(key, path))) {
            Object nested = path.getNumberOfElements() > 1 ? entry(map, path) : null;
            Object wanted = nested == null ? null : entry((Map<?, ?>) template, path);
            if (nested != null
                    && wanted != null
                    && nested.getClass() == wanted.getClass()
                    && isBoundInPlace(nested.getClass())
                    && copy(wanted, nested, path.subName(1))) {
                return true;
            }
            Map<Object, Object> entries = new LinkedHashMap<>((Map<?, ?>) template);
            map.entrySet().stream() // code may have added these
                    .filter(entry -> !isKeyOf(entry.getKey(), path))
                    .forEach(entry -> entries.put(entry.getKey(), entry.getValue()));
            return passes(() -> ConfigSnapshot.copyContents(entries, live));
        } else if (live instanceof Map<?, ?> || live instanceof Collection<?>) {
            return passes(() -> ConfigSnapshot.copyContents(template, live));
        } else if (path.isEmpty() || live.getClass().isArray()) {
            return false;
        }
        Property property = Property.of(live.getClass(), path);
        if (property.getter == null && (property.setter == null || property.field == null)) {
            return property.setter == null && !live.getClass().isRecord();
        }
        try {
            Object wanted = property.get(template);
            Object nested = property.get(live);
            if (nested != null
                    && wanted != null
                    && !(nested instanceof Collection<?>)
                    && ConfigBeans.isSame(nested, property.get(live)) // and not a defensive copy
                    && copy(wanted, nested, path.subName(1))) {
                return true; // a setter would replace its other values too
            } else if (property.setter != null && !Objects.deepEquals(nested, wanted)) {
                Method setter = property.setter; // it may reject the default, or only add to a map
                var _ = passes(() -> ReflectionUtils.invokeMethod(setter, live, new @Nullable Object[] {wanted}));
            }
            Object current = property.get(live);
            if (Objects.deepEquals(current, wanted)
                    || (current != null && wanted != null && copy(wanted, current, path.subName(1)))) {
                return true;
            } else if (property.setter == null || property.field == null) {
                return false;
            }
            property.field.set(live, property.field.get(template));
            return true;
        } catch (IllegalAccessException | RuntimeException _) {
            return false;
        }
    }

    /** Returns the value whose key is the first element of a path. A key that is no string has been converted. */
    static @Nullable Object entry(Map<?, ?> map, ConfigurationPropertyName path) {
        String first = path.getElement(0, ConfigurationPropertyName.Form.ORIGINAL);
        return map.keySet().stream()
                .filter(key -> key instanceof String ? key.equals(first) : isKeyOf(key, path.chop(1)))
                .findFirst()
                .map(map::get)
                .orElse(null);
    }

    /** Returns whether the binder changes an existing instance, instead of calling a constructor with its values. */
    static boolean isBoundInPlace(Class<?> type) {
        return Map.class.isAssignableFrom(type)
                || (!type.getName().startsWith("java.")
                        && !type.isRecord()
                        && Stream.of(type.getDeclaredConstructors()).anyMatch(way -> way.getParameterCount() == 0));
    }

    /** Returns whether a path begins with a map's key, which may have dots or be converted. */
    private static boolean isKeyOf(Object key, ConfigurationPropertyName path) {
        var name = parse(String.valueOf(key));
        return name.equals(path)
                || name.isAncestorOf(path)
                || (!path.isEmpty()
                        && path.getElement(0, ConfigurationPropertyName.Form.ORIGINAL)
                                .equals(String.valueOf(key)));
    }

    /** The accessible members of a class that belong to one property. */
    private record Property(
            @Nullable Method getter,
            @Nullable Method setter,
            @Nullable Field field) {
        static Property of(Class<?> type, ConfigurationPropertyName path) {
            String written = path.getElement(0, ConfigurationPropertyName.Form.UNIFORM);
            List<Field> fields = new ArrayList<>();
            ReflectionUtils.doWithFields(
                    type,
                    fields::add,
                    field -> !Modifier.isStatic(field.getModifiers())
                            && is(boundName(field), written)
                            && field.trySetAccessible());
            String name =
                    fields.isEmpty() ? written : fields.getFirst().getName().replace("_", "");
            Method getter = method(type, "get" + name, 0);
            return new Property(
                    getter == null ? method(type, "is" + name, 0) : getter,
                    method(type, "set" + name, 1),
                    fields.isEmpty() ? null : fields.getFirst());
        }

        private static String boundName(Field field) {
            Name alias = field.getAnnotation(Name.class);
            return alias == null ? field.getName() : alias.value();
        }

        private static @Nullable Method method(Class<?> type, String name, int parameters) {
            return Stream.of(ReflectionUtils.getUniqueDeclaredMethods(type))
                    .filter(method -> method.getParameterCount() == parameters && is(method.getName(), name))
                    .filter(method -> !Modifier.isPrivate(method.getModifiers()) && method.trySetAccessible())
                    .findFirst()
                    .orElse(null);
        }

        private static boolean is(String member, String name) {
            return member.replaceAll("[_-]", "").equalsIgnoreCase(name);
        }

        @Nullable
        Object get(Object owner) {
            return getter != null
                    ? ReflectionUtils.invokeMethod(getter, owner)
                    : ReflectionUtils.getField(Objects.requireNonNull(field), owner);
        }
    }

    /** Returns the singletons that use a deleted property and have not lost it, each as "PROPERTY in BEAN". */
    SortedSet<String> unreached() {
        SortedSet<String> found = new TreeSet<>();
        List<String> names = names().toList();
        var factory = context.getBeanFactory();
        for (String bean : names.isEmpty() ? new String[0] : factory.getSingletonNames()) {
            Object instance = factory.getSingleton(bean);
            if (instance == null || !factory.containsBeanDefinition(bean)) {
                continue;
            }
            Class<?> type = ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(instance));
            var properties = rebound.contains(bean) ? null : ConfigurationPropertiesBean.get(context, instance, bean);
            List<ConfigurationPropertyName> injected = injected(bean, type);
            for (String name : names) {
                if (injected.contains(parse(name))
                        || (properties != null
                                && binds(type, parse(properties.getAnnotation().prefix()), parse(name)))) {
                    found.add(name + " in " + bean);
                }
            }
        }
        return found;
    }

    private static boolean binds(Class<?> type, ConfigurationPropertyName prefix, ConfigurationPropertyName name) {
        return prefix.isAncestorOf(name)
                && (Map.class.isAssignableFrom(type)
                        || Collection.class.isAssignableFrom(type)
                        || !Property.of(type, name.subName(prefix.getNumberOfElements()))
                                .equals(new Property(null, null, null)));
    }

    /** Returns the properties that a bean has got through {@link Value}, and does not get again. */
    private List<ConfigurationPropertyName> injected(String bean, Class<?> type) {
        List<AnnotatedElement> places = new ArrayList<>(List.of(type.getDeclaredConstructors()));
        if (context.getBeanFactory().getMergedBeanDefinition(bean) instanceof RootBeanDefinition definition) {
            Optional.ofNullable(definition.getResolvedFactoryMethod()).ifPresent(places::add);
        }
        if (!rebound.contains(bean)) {
            places.addAll(members(type));
        }
        return expressions(places).stream()
                .flatMap(expression -> PLACEHOLDER.matcher(expression).results())
                .map(match -> parse(match.group(1)))
                .toList();
    }

    /** Returns the fields and methods through which an existing bean may get values. */
    static List<AnnotatedElement> members(Class<?> type) {
        List<AnnotatedElement> places = new ArrayList<>();
        ReflectionUtils.doWithFields(type, places::add);
        ReflectionUtils.doWithMethods(
                type,
                places::add,
                method -> AnnotatedElementUtils.hasAnnotation(method, Value.class)
                        || AnnotatedElementUtils.hasAnnotation(method, Autowired.class));
        return places;
    }

    static List<String> expressions(List<AnnotatedElement> places) {
        return places.stream()
                .flatMap(place -> place instanceof Executable callable
                        ? Stream.concat(Stream.of(place), Stream.of(callable.getParameters()))
                        : Stream.of(place))
                .flatMap(place -> Stream.ofNullable(AnnotatedElementUtils.getMergedAnnotation(place, Value.class)))
                .map(Value::value)
                .toList();
    }
}
