/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.logging.DeferredLog;
import org.springframework.boot.support.EnvironmentPostProcessorsFactory;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Runs the environment post-processors that Boot runs after it has loaded the files.
 *
 * <p>Each runs once without the stored properties, once with them, and after each change. A property source that
 * differs in each run, for example by a random ID, keeps all values of the first run. A post-processor that throws in
 * the run without stored properties is not run again, so it never sees them. Only the listeners and initializers that
 * the first run adds to the application take effect.
 */
final class ConfigProcessors implements Consumer<ConfigurableEnvironment> {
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
        for (EnvironmentPostProcessor processor : create(application.getClassLoader())) {
            try {
                processor.postProcessEnvironment(environment, application);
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
    private List<EnvironmentPostProcessor> create(ClassLoader loader) {
        return EnvironmentPostProcessorsFactory.fromSpringFactories(loader)
                // The first run has logged the same, so these logs are dropped.
                .getEnvironmentPostProcessors(_ -> new DeferredLog(), event.getBootstrapContext())
                .stream()
                .dropWhile(processor -> !(processor instanceof ConfigDataEnvironmentPostProcessor))
                .skip(1)
                .filter(processor -> !(processor instanceof Hook) && !skipped.contains(processor.getClass()))
                .toList();
    }

    /** Reports the property sources before other post-processors change them. */
    static final class Hook implements EnvironmentPostProcessor, Ordered {
        @Override
        public int getOrder() {
            return ConfigDataEnvironmentPostProcessor.ORDER + 1;
        }

        /** A refresh by Spring Cloud has no application if the context was created by other means. */
        @Override
        public void postProcessEnvironment(
                ConfigurableEnvironment environment, @Nullable SpringApplication application) {
            for (Object listener : application == null ? List.of() : application.getListeners()) {
                if (listener instanceof ConfigStartup startup) {
                    startup.sources.filesLoaded(environment);
                }
            }
        }
    }
}
