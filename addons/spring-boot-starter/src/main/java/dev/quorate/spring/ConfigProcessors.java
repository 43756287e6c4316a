/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.cloud.CloudFoundryVcapEnvironmentPostProcessor;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.env.EnvironmentPostProcessor;
import org.springframework.boot.logging.DeferredLog;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotationAwareOrderComparator;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.io.support.SpringFactoriesLoader;
import org.springframework.core.io.support.SpringFactoriesLoader.ArgumentResolver;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Runs the environment post-processors that Boot runs after it has loaded the files. It uses reflection, because their
 * interface and the bootstrap context have another package in each version of Boot.
 *
 * <p>Each runs once without the stored properties, once with them, and after each change. A property source that
 * differs in each run, for example by a random ID, keeps all values of the first run. A post-processor that throws in
 * the run without stored properties is not run again, so it never sees them. Only the listeners and initializers that
 * the first run adds to the application take effect.
 */
final class ConfigProcessors implements Consumer<ConfigurableEnvironment> {
    static final int ORDER = ConfigDataEnvironmentPostProcessor.ORDER + 1;
    private static final List<String> INTERFACES = List.of(
            "org.springframework.boot.EnvironmentPostProcessor",
            "org.springframework.boot.env.EnvironmentPostProcessor");

    private final ApplicationEnvironmentPreparedEvent event;
    private final Log log;
    private final Set<Class<?>> skipped = new HashSet<>();
    private boolean repeated;

    ConfigProcessors(ApplicationEnvironmentPreparedEvent event, Log log) {
        this.event = event;
        this.log = log;
    }

    /** The first call has no stored properties. A post-processor that fails in it cannot be repeated. */
    @Override
    public void accept(ConfigurableEnvironment environment) {
        SpringApplication application = event.getSpringApplication();
        var listeners = application.getListeners();
        var initializers = application.getInitializers();
        for (Object processor : create(application.getClassLoader())) {
            Method method = ClassUtils.getMethod(
                    processor.getClass(),
                    "postProcessEnvironment",
                    ConfigurableEnvironment.class,
                    SpringApplication.class);
            ReflectionUtils.makeAccessible(method);
            try {
                ReflectionUtils.invokeMethod(method, processor, environment, application);
            } catch (RuntimeException | Error e) {
                if (repeated) {
                    throw e;
                }
                skipped.add(processor.getClass());
                log.warn(
                        processor.getClass().getName() + " cannot run twice, so it misses the stored properties: " + e);
            } finally { // Boot's own run has added these already
                application.setListeners(listeners);
                application.setInitializers(initializers);
            }
        }
        repeated = true;
    }

    /** Returns new instances, because a post-processor may remember that it has run. */
    private List<Object> create(ClassLoader loader) {
        Object bootstrap =
                ReflectionUtils.invokeMethod(ClassUtils.getMethod(event.getClass(), "getBootstrapContext"), event);
        DeferredLogFactory silent = destination -> new DeferredLog(); // the first run has logged the same
        ArgumentResolver arguments = ArgumentResolver.of(DeferredLogFactory.class, silent)
                .and(ArgumentResolver.from(type -> type.isInstance(bootstrap) ? bootstrap : null));
        return INTERFACES.stream()
                .filter(name -> ClassUtils.isPresent(name, loader))
                .<Object>flatMap(
                        name -> SpringFactoriesLoader.forDefaultResourceLocation(loader)
                                .load(ClassUtils.resolveClassName(name, loader), arguments)
                                .stream())
                .sorted(AnnotationAwareOrderComparator.INSTANCE)
                .dropWhile(processor -> !(processor instanceof ConfigDataEnvironmentPostProcessor))
                .skip(1)
                .filter(processor -> processor.getClass().getNestHost() != ConfigProcessors.class)
                .filter(processor -> !skipped.contains(processor.getClass()))
                .toList();
    }

    static void filesLoaded(ConfigurableEnvironment environment, @Nullable SpringApplication application) {
        for (Object listener : application == null ? List.of() : application.getListeners()) {
            if (listener instanceof ConfigStartup startup) {
                startup.sources.filesLoaded(environment);
            }
        }
    }

    /** Reports the property sources before other post-processors change them. */
    static final class Boot3Hook implements EnvironmentPostProcessor, Ordered {
        @Override
        public int getOrder() {
            return ORDER;
        }

        @Override
        public void postProcessEnvironment(ConfigurableEnvironment environment, SpringApplication application) {
            filesLoaded(environment, application);
        }
    }

    /** The same for Boot 4. The superclass only supplies Boot 4's interface, which is absent at compile time. */
    static final class Boot4Hook extends CloudFoundryVcapEnvironmentPostProcessor {
        Boot4Hook(DeferredLogFactory logs) {
            super(logs);
            setOrder(ORDER);
        }

        @Override
        public void postProcessEnvironment(ConfigurableEnvironment environment, SpringApplication application) {
            filesLoaded(environment, application);
        }
    }
}
