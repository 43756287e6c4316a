/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static dev.quorate.spring.ConfigFollower.guarded;
import static dev.quorate.spring.ConfigFollower.passes;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.sql.CommonDataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.AutowiredAnnotationBeanPostProcessor;
import org.springframework.beans.factory.annotation.InitDestroyAnnotationBeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.bind.BindMethod;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.properties.ConfigurationPropertiesRebinder;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.cloud.logging.LoggingRebinder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ClassUtils;

/**
 * Gives a configuration change to all beans whose values it changes, or to none. It tries the change on new instances,
 * then applies it to the beans with an undo, and only then publishes it. Is loaded only with Spring Cloud, whose own
 * refresher would load all files and other imports again. Not thread-safe.
 *
 * <p>A retry first tests the new values on a temporary instance of the bean that has failed. If that instance accepts
 * them, but the real bean fails again, there are no more retries until the key is written again.
 */
final class ConfigBeans {
    private static final String SCOPE = "refresh";
    private static final String LISTENER = "A listener of the changed environment has failed";

    private final ConfigurableApplicationContext context;
    private final ConfigurableListableBeanFactory factory;
    private final ConfigEnvironment sources;
    private final ConfigBinding binding;
    private final Set<String> suspects = new HashSet<>(); // the beans that have failed after the trials had passed

    private record Trial(String bean, Runnable step) {}

    ConfigBeans(ConfigurableApplicationContext context, ConfigEnvironment sources) {
        this.context = context;
        this.factory = context.getBeanFactory();
        this.sources = sources;
        this.binding = new ConfigBinding(factory);
    }

    /** Changes the environment and the beans, or restores them and throws {@link ConfigRejection}. */
    void change(ConfigEnvironment.State next, ConfigDeletions deletions, boolean retry) {
        ConfigEnvironment.State former = sources.current;
        Map<String, ConfigInputs> concerned = concerned(next.difference(former));
        Set<String> copied = new HashSet<>(suspects); // a copy may take the place of its bean in a registry
        copied.removeIf(name -> binding.singleton(name) != null && !concerned.containsKey(name));
        List<Trial> trials = trials(concerned.keySet(), copied, retry);
        List<String> scoped = Arrays.stream(factory.getBeanDefinitionNames())
                .filter(name -> SCOPE.equals(factory.getBeanDefinition(name).getScope()))
                .filter(name -> !factory.getBeanDefinition(name).isLazyInit() && passes(() -> factory.getBean(name)))
                .toList();
        List<Runnable> undo = new ArrayList<>();
        try {
            show(next, undo);
            for (Trial trial : trials) {
                undo.add(() -> passes(trial.step)); // it may have set static fields
                attempt(trial);
            }
            concerned.forEach((name, inputs) ->
                    live(name, retry, () -> rebind(name, inputs, copied.contains(name), deletions, undo)));
            if (!scoped.isEmpty()) {
                context.getBeanProvider(RefreshScope.class).ifAvailable(RefreshScope::destroy);
                undo.add(this::refreshScope); // with its event, on which Eureka, for one, registers again
                scoped.forEach(name -> live(name, retry, () -> factory.getBean(name)));
            }
        } catch (RuntimeException e) {
            show(former, new ArrayList<>());
            copied.forEach(name -> undo.add(() -> reinitialize(name, Set.of(), () -> {})));
            undo.forEach(step -> guarded(
                    "A bean fails with the former configuration too. If it cannot be initialized"
                            + " twice, add it to spring.cloud.refresh.never-refreshable",
                    step));
            throw e;
        }
    }

    /** Called when no rejected change is left. */
    void recovered() {
        suspects.clear();
    }

    /** Publishes Spring Cloud's events. Its rebinder ignores an event whose source is not the context. */
    void publish(Set<String> names) {
        var event = new EnvironmentChangeEvent(context.getEnvironment(), names);
        // A listener that throws must not keep the event from the loggers.
        guarded(
                LISTENER,
                () -> context.getBeanProvider(LoggingRebinder.class).forEach(to -> to.onApplicationEvent(event)));
        guarded(LISTENER, () -> context.publishEvent(event));
        refreshScope();
    }

    /** Lets libraries wrap new sources. That event sets log levels too. */
    private void show(ConfigEnvironment.State state, List<Runnable> undo) {
        if (sources.show(state, context.getEnvironment())) {
            for (LoggingSystem logging : context.getBeanProvider(LoggingSystem.class)) {
                Map<String, LogLevel> levels = new HashMap<>();
                logging.getLoggerConfigurations().forEach(log -> levels.put(log.getName(), log.getConfiguredLevel()));
                undo.add(() -> logging.getLoggerConfigurations().stream()
                        .filter(log -> log.getConfiguredLevel() != levels.get(log.getName()))
                        .forEach(log -> logging.setLogLevel(log.getName(), levels.get(log.getName()))));
            }
            guarded(
                    LISTENER,
                    () -> context.publishEvent(new EnvironmentChangeEvent(context.getEnvironment(), Set.of())));
        }
    }

    /** Returns the present values of each properties bean that depends on one of these properties. */
    private Map<String, ConfigInputs> concerned(Set<ConfigurationPropertyName> written) {
        Map<String, ConfigInputs> concerned = new LinkedHashMap<>();
        for (var rebinder : context.getBeanProvider(ConfigurationPropertiesRebinder.class)) {
            Set<String> never = rebinder.getNeverRefreshable();
            for (String name : context.getBeanNamesForAnnotation(ConfigurationProperties.class)) {
                Class<?> type = type(name);
                if (never.contains(name)
                        || never.contains(type.getName())
                        || CommonDataSource.class.isAssignableFrom(type)
                        || isConstructorBound(name)) {
                    continue;
                }
                ConfigInputs inputs = inputs(name);
                if (inputs.dependsOn(written)) {
                    concerned.put(name, inputs);
                }
            }
        }
        return concerned;
    }

    private boolean isConstructorBound(String name) {
        return factory.containsBeanDefinition(name)
                && factory.getBeanDefinition(name).getAttribute(BindMethod.class.getName()) == BindMethod.VALUE_OBJECT;
    }

    private Class<?> type(String name) {
        Object bean = binding.singleton(name);
        return ClassUtils.getUserClass(
                bean != null ? bean.getClass() : Objects.requireNonNullElse(context.getType(name), Object.class));
    }

    private String prefix(String name) {
        Object bean = binding.singleton(name);
        var bound = bean == null ? null : ConfigurationPropertiesBean.get(context, bean, name);
        return Objects.requireNonNull(
                        bound != null
                                ? bound.getAnnotation()
                                : factory.findAnnotationOnBean(name, ConfigurationProperties.class))
                .prefix();
    }

    private ConfigInputs inputs(String name) {
        List<String> injected = ConfigDeletions.expressions(ConfigDeletions.members(type(name)));
        return new ConfigInputs(context.getEnvironment(), prefix(name), binding.singleton(name), injected);
    }

    /**
     * Returns the trials that pass now. One that fails before the change says nothing about the change. A new instance
     * is only bound: its initialization would lack the injected values, and could act outside the instance.
     */
    private List<Trial> trials(Set<String> concerned, Set<String> copied, boolean retry) {
        List<Trial> trials = new ArrayList<>();
        Map<String, Object> instances = new HashMap<>();
        var levels = Bindable.mapOf(String.class, LogLevel.class);
        trials.add(
                new Trial("logging", () -> Binder.get(context.getEnvironment()).bind("logging.level", levels)));
        for (String name : concerned) {
            if (!AutoCloseable.class.isAssignableFrom(type(name))) { // or a new instance may open a resource
                trials.add(new Trial(name, () -> instances.put(name, trialInstance(name))));
            }
        }
        trials.removeIf(trial -> !passes(trial.step));
        copied.stream() // a retry must not reach the beans while one of these still fails
                .map(name -> new Trial(name, () -> createCopy(name, instances)))
                .filter(trial -> retry || passes(trial.step))
                .forEach(trials::add);
        return trials;
    }

    /** Calls a factory method, which may have side effects, only if the validation may depend on what it sets. */
    private Object trialInstance(String name) {
        Object plain = BeanUtils.instantiateClass(type(name));
        try {
            return bound(plain, name);
        } catch (BeansException e) {
            if (factory.getMergedBeanDefinition(name).getFactoryMethodName() == null) {
                throw e;
            }
            return bound(Objects.requireNonNull(unbound(name)), name);
        }
    }

    private Object bound(Object instance, String name) {
        context.getBean(ConfigurationPropertiesBindingPostProcessor.class)
                .postProcessBeforeInitialization(instance, name);
        return instance;
    }

    /** Omits the post-processors that may register a bean. Spring Cloud would rebind the trial instead of it. */
    private DefaultListableBeanFactory scratchFactory(DefaultListableBeanFactory scratch) {
        scratch.copyConfigurationFrom(factory);
        scratch.addEmbeddedValueResolver(factory::resolveEmbeddedValue);
        scratch.getBeanPostProcessors()
                .removeIf(processor -> !(processor instanceof ConfigurationPropertiesBindingPostProcessor
                        || processor instanceof InitDestroyAnnotationBeanPostProcessor
                        || processor instanceof AutowiredAnnotationBeanPostProcessor
                        || processor.getClass().getSimpleName().equals("ApplicationContextAwareProcessor")));
        return scratch;
    }

    /** Creates and destroys a second instance of any bean. Its parameters get the instances of the other trials. */
    private void createCopy(String name, Map<String, Object> instances) {
        var copies = scratchFactory(new DefaultListableBeanFactory(factory));
        instances.forEach((other, instance) -> {
            if (!other.equals(name) && factory.isSingleton(other)) {
                copies.registerSingleton(other, instance);
            }
        });
        create(name, copies);
        copies.destroySingletons();
    }

    private Object create(String name, DefaultListableBeanFactory scratch) {
        var definition = ((AbstractBeanDefinition) factory.getMergedBeanDefinition(name)).cloneBeanDefinition();
        definition.setScope(AbstractBeanDefinition.SCOPE_SINGLETON);
        scratch.registerBeanDefinition(name, definition);
        return scratch.getBean(name);
    }

    /**
     * Returns a new instance of a bean that is neither bound nor initialized, or null if none can be created safely.
     */
    private @Nullable Object unbound(String name) {
        Class<?> type = type(name);
        var constructors = type.getDeclaredConstructors();
        if ((constructors.length != 1 || constructors[0].getParameterCount() != 0) && hasDestroyMethod(type)) {
            return null; // its constructor may open a resource
        }
        Object instance = create(name, scratchFactory(new DefaultListableBeanFactory(factory) {
            @Override
            protected Object initializeBean(String own, Object copy, @Nullable RootBeanDefinition definition) {
                return copy;
            }
        }));
        return isSame(instance, binding.singleton(name)) ? null : instance; // a factory method may keep its object
    }

    /** Gives properties the values that a new instance would have. Returns whether that was possible for all. */
    private boolean reset(String name, Object bean, List<ConfigurationPropertyName> properties) {
        Object template;
        try {
            Object instance = properties.isEmpty() ? null : unbound(name);
            template = instance == null ? null : bound(instance, name);
        } catch (BeansException _) { // a new instance may lack a collaborator that the bean has
            return false;
        }
        return ConfigDeletions.reset(properties, prefix(name), bean, template);
    }

    /** For a {@code @Bean} method, Spring infers that one of these names is the destroy method. */
    private static boolean hasDestroyMethod(Class<?> type) {
        return DisposableBean.class.isAssignableFrom(type)
                || ClassUtils.hasMethod(type, "close")
                || ClassUtils.hasMethod(type, "shutdown");
    }

    @SuppressWarnings("ReferenceEquality") // equal instances are fine
    static boolean isSame(Object instance, @Nullable Object bean) {
        return instance == bean;
    }

    private void rebind(
            String name, ConfigInputs former, boolean copied, ConfigDeletions deletions, List<Runnable> undo) {
        Object bean = binding.singleton(name);
        if (bean == null) {
            return;
        }
        ConfigInputs next = inputs(name);
        Set<ConfigurationPropertyName> changed = next.difference(former);
        if (changed.isEmpty() && next.injectsAs(former) && !copied) {
            deletions.reached(name);
            return;
        }
        ConfigSnapshot snapshot = new ConfigSnapshot(changed);
        var _ = passes(
                () -> Binder.get(context.getEnvironment()).bind(prefix(name), Bindable.ofInstance(bean), snapshot));
        undo.add(() -> reinitialize(name, changed, () -> {
            var _ = reset(name, bean, former.lostSince(next)); // a setter may write elsewhere
            snapshot.restore();
        }));
        reinitialize(name, changed, () -> {
            if (reset(name, bean, next.lostSince(former))) {
                deletions.reached(name);
            }
        });
    }

    /** Destroys a singleton while its fields hold what it has opened, resets values, and binds and initializes it. */
    private void reinitialize(String name, Set<ConfigurationPropertyName> changed, Runnable reset) {
        Object bean = binding.singleton(name);
        if (bean != null) {
            factory.destroyBean(bean);
            reset.run();
            factory.autowireBean(bean);
            binding.initialize(bean, name, changed);
        }
    }

    private void refreshScope() {
        guarded(
                "The refresh scope could not be refreshed",
                () -> context.getBeanProvider(RefreshScope.class).ifAvailable(RefreshScope::refreshAll));
    }

    private void live(String name, boolean retry, Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error e) { // if its copy has passed, further retries would only disturb the beans
            throw ConfigRejection.byBean(name, e, suspects.add(name) || !retry);
        }
    }

    private static void attempt(Trial trial) {
        try {
            trial.step.run();
        } catch (RuntimeException | Error e) { // a new instance may lack a collaborator, so the bean itself decides
            if (!(NestedExceptionUtils.getMostSpecificCause(e) instanceof NullPointerException)) {
                throw ConfigRejection.byBean(trial.bean, e, true);
            }
        }
    }
}
