/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.api.platform.Metrics;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.ssl.PropertiesSslBundle;
import org.springframework.boot.autoconfigure.ssl.SslProperties;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslManagerBundle;
import org.springframework.core.env.Environment;

/** The properties, which spring-configuration-metadata.json describes. An empty text counts as not set. */
@ConfigurationProperties("quorate")
// More than seven components: one per property
record QuorateProperties(
        @DefaultValue("") String url,
        @DefaultValue("") String user,
        @DefaultValue("") String password,
        @DefaultValue Ssl ssl,
        @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration timeLimit,
        @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration ttl,
        @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration startLimit,
        @DefaultValue("locks/") String lockPrefix,
        @DefaultValue List<String> skipKeys,
        @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration lockMaxHoldTime) {

    /** Binds the properties, also if the URL is a list. */
    static QuorateProperties of(Environment environment) {
        Binder binder = Binder.get(environment);
        QuorateProperties bound = binder.bindOrCreate("quorate", QuorateProperties.class);
        // The source with the highest precedence decides. A text is not split, since a path may contain ", ".
        boolean listed = StreamSupport.stream(
                        ConfigurationPropertySources.get(environment).spliterator(), false)
                .flatMap(source -> Stream.of("quorate.url", "quorate.url[0]")
                        .filter(name -> source.getConfigurationProperty(ConfigurationPropertyName.of(name)) != null))
                .findFirst()
                .filter(name -> name.endsWith("]"))
                .isPresent();
        String url = listed
                ? String.join(",", binder.bind("quorate.url", String[].class).get())
                : bound.url;
        return new QuorateProperties(
                url,
                bound.user,
                bound.password,
                bound.ssl,
                bound.timeLimit,
                bound.ttl,
                bound.startLimit,
                bound.lockPrefix,
                bound.skipKeys,
                bound.lockMaxHoldTime);
    }

    /** Returns the properties that {@link #open} uses, with unresolved placeholders, which may be random. */
    static Map<String, String> written(Environment environment) {
        Binder binder = new Binder(ConfigurationPropertySources.get(environment));
        Map<String, String> all = new HashMap<>();
        Stream.concat(
                        Stream.of("url", "url[0]", "user", "password", "time-limit", "ttl", "start-limit"),
                        Stream.of("ssl.bundle", "ssl.trust-certificate", "ssl.certificate", "ssl.private-key"))
                .map(name -> "quorate." + name)
                .forEach(name -> all.put(name, binder.bind(name, String.class).orElse("")));
        if (all.getOrDefault("quorate.url", "").contains("${" + DatabaseUrl.PROPERTY)) {
            all.put(
                    DatabaseUrl.PROPERTY,
                    binder.bind(DatabaseUrl.PROPERTY, String.class).orElse(""));
        }
        return all;
    }

    /** Returns null unless the store is in a database. */
    @Nullable
    DatabaseLink link(Environment environment) {
        if (hasScheme(DataSourceLink.SCHEME)) {
            return new DataSourceLink(this, Binder.get(environment));
        }
        return inDatabase() ? new UrlLink(this, environment) : null;
    }

    /** Opens the store. Only an embedded one reports to the metrics. */
    Quorate open(@Nullable DatabaseLink link, Supplier<SslBundle> bundle, @Nullable Metrics metrics) {
        try {
            QuorateBuilder builder = builder(link, bundle);
            if (embedded() && metrics != null) {
                builder.metrics(metrics);
            }
            return builder.open();
        } catch (IllegalArgumentException e) {
            throw new QuorateSettingsException(e);
        }
    }

    boolean embedded() {
        return hasScheme("mem:") || hasScheme("file:") || inDatabase();
    }

    boolean inDatabase() {
        return DatabaseUrl.matches(url);
    }

    /** Returns whether the URL is missing, or begins with a placeholder that has no value. */
    boolean lacksUrl() {
        return url.isBlank() || url.startsWith("${");
    }

    boolean hasScheme(String scheme) {
        return url.strip().toLowerCase(Locale.ROOT).startsWith(scheme);
    }

    /** Throws {@link IllegalArgumentException} if the properties do not fit together. */
    private QuorateBuilder builder(@Nullable DatabaseLink link, Supplier<SslBundle> bundle) {
        if (url.isBlank()) {
            throw new IllegalArgumentException("quorate.url is not set");
        } else if (lacksUrl()) {
            throw new IllegalArgumentException(
                    "quorate.url refers to " + url.replaceFirst("(?s)..([\\w.-]*).*", "$1") + ", which is not set");
        } else if (user.isEmpty() != password.isEmpty()) {
            throw new IllegalArgumentException("quorate.user and quorate.password must be set together");
        }
        QuorateBuilder builder = link == null
                ? Quorate.builder(url)
                : Quorate.builder(link.url()).currentUrl(link::url);
        if (!user.isEmpty() && !inDatabase()) {
            builder.user(user, password.replaceFirst("\\r?\\n\\z", "")); // as a Secret from a file ends
        }
        if (timeLimit != null) {
            builder.timeLimit(timeLimit);
        }
        if (ttl != null) {
            builder.ttl(ttl);
        }
        if (startLimit != null) {
            builder.startLimit(startLimit);
        }
        if (ssl.bundle().isEmpty()) {
            ssl.addFiles(builder);
        } else {
            ssl.addBundle(builder, bundle);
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

        /** Creates the bundle from the properties of Boot, whose registry does not exist before the context. */
        SslBundle bundleOf(Environment environment) {
            SslProperties.Bundles all = Binder.get(environment)
                    .bindOrCreate("spring.ssl", SslProperties.class)
                    .getBundle();
            if (all.getPem().containsKey(bundle)) {
                return PropertiesSslBundle.get(all.getPem().get(bundle));
            } else if (all.getJks().containsKey(bundle)) {
                return PropertiesSslBundle.get(all.getJks().get(bundle));
            }
            throw new IllegalArgumentException("spring.ssl.bundle has no bundle " + bundle);
        }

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

        private void addBundle(QuorateBuilder builder, Supplier<SslBundle> named) {
            if (!(trustCertificate + certificate + privateKey).isEmpty()) {
                throw new IllegalArgumentException("quorate.ssl.bundle excludes the other properties of quorate.ssl");
            }
            SslManagerBundle managers = named.get().getManagers();
            // The factories of the JDK return one manager each.
            Arrays.stream(managers.getTrustManagers()).findFirst().ifPresent(builder::trust);
            Arrays.stream(managers.getKeyManagers()).findFirst().ifPresent(builder::identity);
        }
    }
}
