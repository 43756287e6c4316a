/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.util.ReflectionUtils;

/**
 * Saves the objects that a binding would change, and binds nothing. Binding the former properties is no undo: it keeps
 * added map entries, and fields that had no property. Following the binder leaves the bean's collaborators alone.
 */
final class ConfigSnapshot implements BindHandler {
    private final List<Runnable> saved = new ArrayList<>();
    private final Set<ConfigurationPropertyName> changed;

    ConfigSnapshot(Set<ConfigurationPropertyName> changed) {
        this.changed = changed;
    }

    @Override
    public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
        boolean nested = context.getDepth() == 0;
        boolean single = false;
        for (var source : context.getSources()) {
            nested |= source.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT;
            single |= source.getConfigurationProperty(name) != null;
        }
        var getter = target.getValue();
        Object value = getter != null && (nested || single) ? getter.get() : null;
        if (value instanceof Map<?, ?> map) {
            Map<?, ?> copy = new LinkedHashMap<>(map);
            saved.add(() -> copyContents(copy, map));
            changed.stream()
                    .filter(name::isAncestorOf)
                    .flatMap(below ->
                            Stream.ofNullable(ConfigDeletions.entry(map, below.subName(name.getNumberOfElements()))))
                    .filter(entry -> !(entry instanceof Map<?, ?>) && ConfigDeletions.isBoundInPlace(entry.getClass()))
                    .forEach(this::saveFields);
        } else if (value instanceof Collection<?> collection) {
            List<?> copy = new ArrayList<>(collection);
            saved.add(() -> copyContents(copy, collection));
        } else if (value != null && nested && !value.getClass().isArray()) {
            if (changed.stream().anyMatch(name::isAncestorOf)) { // fields also hold state, such as a pool's counters
                saveFields(value);
            }
            return target;
        }
        return null;
    }

    /**
     * Makes a map or a collection hold the contents of another. Leaves an equal one alone, which may be immutable. Adds
     * before it removes, so that a reader never finds it empty in between.
     */
    @SuppressWarnings("unchecked") // both belong to the same property
    static void copyContents(Object from, Object to) {
        if (to instanceof Map<?, ?> map) {
            var entries = (Map<Object, Object>) from;
            if (!entries.equals(map)) {
                ((Map<Object, Object>) map).putAll(entries);
                map.keySet().retainAll(entries.keySet());
            }
        } else {
            var collection = (Collection<Object>) to;
            List<Object> elements = new ArrayList<>((Collection<?>) from);
            if (!elements.equals(new ArrayList<>(collection))) {
                int former = collection.size();
                collection.addAll(elements);
                if (collection instanceof List<?> list) {
                    list.subList(0, former).clear();
                } else if (collection instanceof Set<?>) {
                    collection.retainAll(elements);
                    if (collection instanceof LinkedHashSet<Object> set) {
                        elements.forEach(set::addLast);
                    }
                } else { // a queue, in which old and new elements may be equal
                    collection.clear();
                    collection.addAll(elements);
                }
            }
        }
    }

    private void saveFields(Object owner) {
        ReflectionUtils.doWithFields(owner.getClass(), field -> {
            if ((field.getModifiers() & (Modifier.FINAL | Modifier.STATIC)) == 0 && field.trySetAccessible()) {
                Object value = field.get(owner);
                saved.add(() -> ReflectionUtils.setField(field, owner, value));
            }
        });
    }

    void restore() {
        saved.forEach(Runnable::run);
    }
}
