/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslManagerBundle;

/** The properties, which spring-configuration-metadata.json describes. An empty text counts as not set. */
@ConfigurationProperties("quorate")
record QuorateProperties(
        @DefaultValue("") String url,
        @DefaultValue("") String user,
        @DefaultValue("") String password,
        @DefaultValue Ssl ssl,
        @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration timeLimit,
        @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration ttl,
        @DefaultValue("locks/") String lockPrefix) {

    /** Returns whether the URL starts a member. */
    boolean embedded() {
        String lower = url.strip().toLowerCase(Locale.ROOT);
        return lower.startsWith("mem:") || lower.startsWith("file:");
    }

    /** Throws {@link IllegalArgumentException} if the properties do not fit together. */
    QuorateBuilder builder(Supplier<SslBundles> bundles) {
        if (url.isBlank()) {
            throw new IllegalArgumentException("quorate.url is not set");
        } else if (user.isEmpty() != password.isEmpty()) {
            throw new IllegalArgumentException("quorate.user and quorate.password must be set together");
        }
        QuorateBuilder builder = Quorate.builder(url);
        if (!user.isEmpty()) {
            builder.user(user, password);
        }
        if (timeLimit != null) {
            builder.timeLimit(timeLimit);
        }
        if (ttl != null) {
            builder.ttl(ttl);
        }
        if (ssl.bundle().isEmpty()) {
            ssl.addFiles(builder);
        } else {
            ssl.addBundle(builder, bundles.get());
        }
        return builder;
    }

    /** Omits the password and the URL, which may hold secrets too. */
    @Override
    public String toString() {
        return "QuorateProperties[user=" + user + "]";
    }

    record Ssl(
            @DefaultValue("") String bundle,
            @DefaultValue("") String trustCertificate,
            @DefaultValue("") String certificate,
            @DefaultValue("") String privateKey) {

        private void addFiles(QuorateBuilder builder) {
            if (certificate.isEmpty() != privateKey.isEmpty()) {
                throw new IllegalArgumentException(
                        "quorate.ssl.certificate and quorate.ssl.private-key must be set together");
            }
            if (!trustCertificate.isEmpty()) {
                builder.trust(Path.of(trustCertificate));
            }
            if (!certificate.isEmpty()) {
                builder.identity(Path.of(certificate), Path.of(privateKey));
            }
        }

        private void addBundle(QuorateBuilder builder, SslBundles bundles) {
            if (!(trustCertificate + certificate + privateKey).isEmpty()) {
                throw new IllegalArgumentException("quorate.ssl.bundle excludes the other properties of quorate.ssl");
            }
            SslManagerBundle managers = bundles.getBundle(bundle).getManagers();
            // The factories of the JDK return one manager each.
            Arrays.stream(managers.getTrustManagers()).findFirst().ifPresent(builder::trust);
            Arrays.stream(managers.getKeyManagers()).findFirst().ifPresent(builder::identity);
        }
    }
}
