/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Quorate;
import org.apiguardian.api.API;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.PropertySource;

/** Adds Spring Cloud's discovery clients and registers the application, if a property enables that. */
@API(status = API.Status.INTERNAL)
@AutoConfiguration(beforeName = "org.springframework.cloud.loadbalancer.config.LoadBalancerCacheAutoConfiguration")
@ConditionalOnBooleanProperty("quorate.discovery.enabled")
@ConditionalOnBooleanProperty(name = "spring.cloud.discovery.enabled", matchIfMissing = true)
@EnableConfigurationProperties(DiscoveryProperties.class)
@PropertySource("classpath:dev/quorate/spring/discovery-defaults.properties")
public final class QuorateDiscoveryAutoConfiguration {
    private static final String LIBRARY = "org.springframework.cloud.client.discovery.DiscoveryClient";

    QuorateDiscoveryAutoConfiguration() {}

    /** A post-processor is created even with lazy initialization, and before any bean that needs the library. */
    @Bean
    @ConditionalOnMissingClass(LIBRARY)
    static BeanFactoryPostProcessor quorateDiscoveryWithoutLibrary() {
        return beans -> {
            throw QuorateSettingsException.missingLibrary(
                    "quorate.discovery.enabled", "org.springframework.cloud:spring-cloud-commons");
        };
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = LIBRARY)
    static class WithSpringCloud {
        @Bean
        QuorateDiscoveryClient quorateDiscoveryClient(Quorate store, DiscoveryProperties properties) {
            return new QuorateDiscoveryClient(store, properties.prefix());
        }

        @Bean
        @ConditionalOnBooleanProperty(
                name = "spring.cloud.service-registry.auto-registration.enabled",
                matchIfMissing = true)
        ServiceRegistration quorateServiceRegistration(
                Quorate store, DiscoveryProperties properties, ApplicationContext context) {
            return new ServiceRegistration(store, properties, context);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = {LIBRARY, "reactor.core.publisher.Flux"})
    static class WithReactor {
        @Bean
        ReactiveDiscoveryClient quorateReactiveDiscoveryClient(QuorateDiscoveryClient blocking) {
            return new QuorateDiscoveryClient.Reactive(blocking);
        }
    }
}
