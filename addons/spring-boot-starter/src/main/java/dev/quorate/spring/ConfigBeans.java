/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static dev.quorate.spring.ConfigFollower.guarded;
import static dev.quorate.spring.ConfigFollower.passes;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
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
import org.springframework.cloud.context.scope.GenericScope;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.cloud.logging.LoggingRebinder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ClassUtils;

/**
 * Gives a configuration change to all beans or to none. It tries the change on new instances, then applies it to the
 * beans with an undo, and only then publishes it. Is loaded only with Spring Cloud, whose own refresher would load all
 * files and other imports again. Not thread-safe.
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
    private final Set<String> suspects = new HashSet<>(); // the beans that have failed after the trials had passed

    private record Trial(String bean, Runnable step) {}

    ConfigBeans(ConfigurableApplicationContext context, ConfigEnvironment sources) {
        this.context = context;
        this.factory = context.getBeanFactory();
        this.sources = sources;
    }

    /** Changes the environment and the beans, or restores them and throws {@link ConfigRejection}. */
    void change(ConfigEnvironment.State next, ConfigDeletions deletions, boolean retry) {
        ConfigEnvironment.State former = sources.current;
        List<Trial> trials = trials(retry);
        List<String> scoped = Arrays.stream(factory.getBeanDefinitionNames())
                .filter(name -> SCOPE.equals(factory.getBeanDefinition(name).getScope()))
                .filter(name -> !factory.getBeanDefinition(name).isLazyInit() && passes(() -> factory.getBean(name)))
                .toList();
        List<Runnable> undo = new ArrayList<>();
        Set<String> copied = Set.copyOf(suspects);
        Set<ConfigurationPropertyName> changed = next.difference(former);
        try {
            show(next, undo);
            for (Trial trial : trials) {
                undo.add(() -> passes(trial.step)); // it may have set static fields
                attempt(trial);
            }
            for (var rebinder : context.getBeanProvider(ConfigurationPropertiesRebinder.class)) {
                rebinder.getBeanNames()
                        .forEach(name -> live(name, retry, () -> rebind(rebinder, name, changed, deletions, undo)));
            }
            if (!scoped.isEmpty()) {
                context.getBeanProvider(RefreshScope.class).ifAvailable(RefreshScope::destroy);
                undo.add(this::refreshScope); // with its event, on which Eureka, for one, registers again
                scoped.forEach(name -> live(name, retry, () -> factory.getBean(name)));
            }
        } catch (RuntimeException e) {
            show(former, new ArrayList<>());
            for (var rebinder : context.getBeanProvider(ConfigurationPropertiesRebinder.class)) {
                copied.forEach(
                        name -> undo.add(() -> rebinder.rebind(name))); // a copy may have taken its place in a registry
            }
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

    /** Publishes Spring Cloud's events. They refresh the beans once more, with values that all have accepted. */
    void publish(Set<String> names) {
        var event = new EnvironmentChangeEvent(context, names);
        // A listener that throws must not keep the event from the loggers.
        guarded(
                LISTENER,
                () -> context.getBeanProvider(LoggingRebinder.class).forEach(to -> to.onApplicationEvent(event)));
        guarded(LISTENER, () -> context.publishEvent(event));
        refreshScope();
    }

    /** Lets libraries wrap new sources. That event rebinds no bean, as it is not the context's, but sets log levels. */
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

    /**
     * Returns the trials that pass now. One that fails before the change says nothing about the change. A new instance
     * is only bound: its initialization would lack the injected values, and could act outside the instance.
     */
    private List<Trial> trials(boolean retry) {
        List<Trial> trials = new ArrayList<>();
        Map<String, Object> instances = new HashMap<>();
        var levels = Bindable.mapOf(String.class, LogLevel.class);
        trials.add(
                new Trial("logging", () -> Binder.get(context.getEnvironment()).bind("logging.level", levels)));
        for (var rebinder : context.getBeanProvider(ConfigurationPropertiesRebinder.class)) {
            for (String name : context.getBeanNamesForAnnotation(ConfigurationProperties.class)) {
                Class<?> type =
                        ClassUtils.getUserClass(Objects.requireNonNullElse(context.getType(name), Object.class));
                if (isExempt(name, type, rebinder) || AutoCloseable.class.isAssignableFrom(type)) {
                    continue; // a new instance may open a resource
                }
                trials.add(new Trial(name, () -> instances.put(name, bound(BeanUtils.instantiateClass(type), name))));
            }
        }
        trials.removeIf(trial -> !passes(trial.step));
        suspects.stream() // a retry must not reach the beans while one of these still fails
                .map(name -> new Trial(name, () -> createCopy(name, instances)))
                .filter(trial -> retry || passes(trial.step))
                .forEach(trials::add);
        return trials;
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
        var scope = new GenericScope();
        copies.registerScope(SCOPE, scope);
        create(name, copies);
        scope.destroy();
        copies.destroySingletons();
    }

    private Object create(String name, DefaultListableBeanFactory scratch) {
        var definition = ((AbstractBeanDefinition) factory.getMergedBeanDefinition(name)).cloneBeanDefinition();
        scratch.registerBeanDefinition(name, definition);
        return scratch.getBean(name);
    }

    /** Returns a new instance of a bean that is bound but not initialized, or null if none can be created safely. */
    private @Nullable Object template(String name, Object bean) {
        var constructors = bean.getClass().getDeclaredConstructors();
        Object instance;
        try {
            if (constructors.length == 1 && constructors[0].getParameterCount() == 0) {
                instance = BeanUtils.instantiateClass(bean.getClass()); // as Spring Cloud does in each rebinding
                factory.autowireBean(instance);
            } else if (bean instanceof AutoCloseable || bean instanceof DisposableBean || hasDestroyMethod(bean)) {
                return null; // a new instance may open a resource
            } else {
                instance = create(name, scratchFactory(new DefaultListableBeanFactory(factory) {
                    @Override
                    protected Object initializeBean(String own, Object copy, @Nullable RootBeanDefinition definition) {
                        return copy;
                    }
                }));
            }
            return isSame(instance, bean) ? null : bound(instance, name);
        } catch (BeansException _) { // a new instance may lack a collaborator that the bean has
            return null;
        }
    }

    /** For a {@code @Bean} method, Spring infers that one of these names is the destroy method. */
    private static boolean hasDestroyMethod(Object bean) {
        return ClassUtils.hasMethod(bean.getClass(), "close") || ClassUtils.hasMethod(bean.getClass(), "shutdown");
    }

    /** A factory method may always return the same object. */
    @SuppressWarnings("ReferenceEquality") // equal instances are fine
    private static boolean isSame(Object instance, Object bean) {
        return instance == bean;
    }

    private void rebind(
            ConfigurationPropertiesRebinder rebinder,
            String name,
            Set<ConfigurationPropertyName> changed,
            ConfigDeletions deletions,
            List<Runnable> undo) {
        if (!factory.containsBean(name) || !factory.isSingleton(name)) {
            return;
        }
        Object bean = factory.getBean(name);
        Object target = Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(bean), bean);
        var properties = ConfigurationPropertiesBean.get(context, target, name);
        if (isExempt(name, target.getClass(), rebinder)) {
            return;
        }
        ConfigSnapshot snapshot = new ConfigSnapshot(changed);
        if (properties != null) {
            String prefix = properties.getAnnotation().prefix();
            var _ = passes(
                    () -> Binder.get(context.getEnvironment()).bind(prefix, Bindable.ofInstance(target), snapshot));
        }
        int position = undo.size();
        undo.add(() -> {
            snapshot.restore();
            rebinder.rebind(name);
        });
        if (properties != null && properties.asBindTarget().getBindMethod() != BindMethod.VALUE_OBJECT) {
            String prefix = properties.getAnnotation().prefix();
            deletions.reset(name, prefix, target, deletions.concern(prefix) ? template(name, target) : null);
        }
        rebinder.rebind(name);
        undo.add(position, () -> factory.destroyBean(target)); // while its fields hold what the new values opened
    }

    private static boolean isExempt(String name, Class<?> type, ConfigurationPropertiesRebinder rebinder) {
        Set<String> never = rebinder.getNeverRefreshable();
        return never.contains(name) || never.contains(type.getName());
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
