/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/** The properties of service discovery, which spring-configuration-metadata.json describes. */
@ConfigurationProperties("quorate.discovery")
record DiscoveryProperties(
        boolean enabled,
        @DefaultValue("services/") String prefix,
        @DefaultValue("") String host,
        @Nullable Integer port,
        @Nullable Boolean secure,
        @DefaultValue Map<String, String> metadata,

        @DurationUnit(ChronoUnit.SECONDS) @DefaultValue("1s")
        Duration shutdownDelay) {}
