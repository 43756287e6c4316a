/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.api.platform.Metrics;
import org.apiguardian.api.API;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Opens the store of {@code quorate.url}, unless the application has a {@link Quorate} of its own. */
@API(status = API.Status.INTERNAL)
@AutoConfiguration
@ConditionalOnMissingBean(Quorate.class)
@EnableConfigurationProperties(QuorateProperties.class)
public final class QuorateAutoConfiguration {
    QuorateAutoConfiguration() {}

    @Bean
    Quorate quorate(
            QuorateProperties properties,
            ObjectProvider<SslBundles> bundles,
            @Qualifier("quorateMetrics") ObjectProvider<Metrics> metrics) {
        try {
            QuorateBuilder builder = properties.builder(() -> bundles.getIfAvailable(DefaultSslBundleRegistry::new));
            if (properties.embedded()) {
                metrics.ifAvailable(builder::metrics);
            }
            return builder.open();
        } catch (IllegalArgumentException e) {
            throw new QuorateSettingsException(e);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
    static class WithMicrometer {
        @Bean
        MicrometerMetrics quorateMetrics() {
            return new MicrometerMetrics();
        }
    }
}
