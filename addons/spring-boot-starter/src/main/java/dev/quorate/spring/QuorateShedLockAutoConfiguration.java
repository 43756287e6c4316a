/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Quorate;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import org.apiguardian.api.API;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Adds ShedLock's {@code LockProvider}, if a property enables that. */
@API(status = API.Status.INTERNAL)
@AutoConfiguration
@ConditionalOnBooleanProperty("quorate.shedlock.enabled")
public final class QuorateShedLockAutoConfiguration {
    private static final String LIBRARY = "net.javacrumbs.shedlock.core.LockProvider";

    QuorateShedLockAutoConfiguration() {}

    /** A post-processor is created even with lazy initialization, and before any bean that needs the library. */
    @Bean
    @ConditionalOnMissingClass(LIBRARY)
    static BeanFactoryPostProcessor quorateShedLockWithoutLibrary() {
        return beans -> {
            throw QuorateSettingsException.missingLibrary(
                    "quorate.shedlock.enabled", "net.javacrumbs.shedlock:shedlock-spring");
        };
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = LIBRARY)
    static class WithShedLock {
        /** Exists beside a provider of the application, which may wrap this one. */
        @Bean
        ExtensibleLockProvider quorateLockProvider(Quorate store, Environment environment) {
            return new QuorateLockProvider(store, environment.getProperty("quorate.shedlock.prefix", "shedlock/"));
        }
    }
}
