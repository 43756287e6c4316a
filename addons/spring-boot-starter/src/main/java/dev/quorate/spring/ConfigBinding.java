/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.CollectionFactory;

/**
 * Binds and initializes a bean that is in use. Spring Cloud's rebinder would call all its getters and erase the values
 * that code has set, and Boot's binder alone would empty each collection before it fills it. Thread-safe.
 */
final class ConfigBinding implements BeanPostProcessor, ConfigurationPropertiesBindHandlerAdvisor {
    private static final ScopedValue<Set<ConfigurationPropertyName>> CHANGED = ScopedValue.newInstance();

    private final ConfigurableListableBeanFactory factory;
    private final Map<String, Object> singletons = new ConcurrentHashMap<>();

    /** Must be called before the factory creates its beans. */
    ConfigBinding(ConfigurableListableBeanFactory factory) {
        this.factory = factory;
        factory.addBeanPostProcessor(this);
        factory.registerSingleton("quorateConfigBinding", this);
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (factory.isCurrentlyInCreation(name)
                && factory.containsBeanDefinition(name)
                && factory.getBeanDefinition(name).isSingleton()) {
            singletons.put(name, bean);
        }
        return bean;
    }

    /** Returns the object that Boot has bound, without the proxies and wrappers around it. */
    @Nullable
    Object singleton(String name) {
        return singletons.get(name);
    }

    void initialize(Object bean, String name, Set<ConfigurationPropertyName> changed) {
        ScopedValue.where(CHANGED, changed).run(() -> factory.initializeBean(bean, name));
    }

    @Override
    public BindHandler apply(BindHandler parent) {
        return CHANGED.isBound() ? new WholeCollections(parent, CHANGED.get()) : parent;
    }

    /**
     * Hides each existing collection from the binder. A setter gets a new one, and any other changes in place. The
     * objects in a map or an unchanged list are bound in place, where Boot would create new ones.
     */
    private static final class WholeCollections extends AbstractBindHandler {
        private final Map<ConfigurationPropertyName, Bindable<?>> targets = new HashMap<>();
        private final Set<ConfigurationPropertyName> changed;

        WholeCollections(BindHandler parent, Set<ConfigurationPropertyName> changed) {
            super(parent);
            this.changed = changed;
        }

        @Override
        public <T> @Nullable Bindable<T> onStart(
                ConfigurationPropertyName name, Bindable<T> given, BindContext context) {
            Bindable<T> target = withElement(name, given);
            targets.put(name, target);
            boolean hidden = Collection.class.isAssignableFrom(target.getType().toClass());
            return super.onStart(name, hidden ? target.withSuppliedValue(null) : target, context);
        }

        @SuppressWarnings("unchecked") // the element is an instance of the target's type
        private <T> Bindable<T> withElement(ConfigurationPropertyName name, Bindable<T> target) {
            Class<?> type = target.getType().toClass();
            boolean mutable = Collection.class.isAssignableFrom(type) || ConfigDeletions.isBoundInPlace(type);
            Object[] element = {null};
            var _ = mutable && target.getValue() == null && ConfigFollower.passes(() -> element[0] = elementAt(name));
            return type.isInstance(element[0]) ? target.withExistingValue((T) element[0]) : target;
        }

        /** In a list whose properties have changed, an index may now mean another element. */
        private @Nullable Object elementAt(ConfigurationPropertyName name) {
            var getter = targets.containsKey(name.getParent())
                    ? targets.get(name.getParent()).getValue()
                    : null;
            String last = name.getLastElement(ConfigurationPropertyName.Form.ORIGINAL);
            return switch (getter == null ? null : getter.get()) {
                case Map<?, ?> map -> ConfigDeletions.entry(map, name.subName(name.getNumberOfElements() - 1));
                case List<?> list
                when changed.stream().noneMatch(name.getParent()::isAncestorOf) -> list.get(Integer.parseInt(last));
                case null, default -> null;
            };
        }

        @Override
        public @Nullable Object onSuccess(
                ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
            var getter = targets.getOrDefault(name, target).getValue();
            Object[] whole = {result};
            if (getter != null && target.getValue() == null && result instanceof Collection<?> elements) {
                // As in Boot, the bound elements stand alone if the getter fails, or its collection is immutable.
                var _ = ConfigFollower.passes(() -> whole[0] = fill(name, (Collection<?>) getter.get(), elements));
            }
            return super.onSuccess(name, target, context, whole[0]);
        }

        private Collection<?> fill(
                ConfigurationPropertyName name, @Nullable Collection<?> live, Collection<?> elements) {
            if (live == null) {
                return elements;
            }
            Bindable<?> owner = name.isEmpty() ? null : targets.get(name.getParent());
            Collection<?> filled = owner != null
                            && (Map.class.isAssignableFrom(owner.getType().toClass())
                                    || ConfigDeletions.hasSetter(owner.getType().toClass(), name))
                    ? CollectionFactory.createCollection(live.getClass(), elements.size())
                    : live;
            ConfigSnapshot.copyContents(elements, filled);
            return filled;
        }
    }
}
