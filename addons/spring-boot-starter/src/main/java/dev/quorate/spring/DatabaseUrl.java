/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Completes a database URL with the properties {@code spring.datasource.*}, which exist before any bean. */
final class DatabaseUrl {
    static final String PROPERTY = "spring.datasource.url";
    private static final Pattern SCHEME = Pattern.compile("(?i)\\s*(datasource|jdbc|postgres|postgresql):");

    /** Parameters that can lead to another server or database. */
    static final Pattern ADDRESS = Pattern.compile("(?i)(pg)?(host|port|dbname)|service");

    private DatabaseUrl() {}

    static boolean matches(String url) {
        return SCHEME.matcher(url).lookingAt();
    }

    /** Returns the URL to open, which may contain a password. A user that is not empty replaces any other. */
    static String complete(String written, String user, String password, Environment environment) {
        String url = written.strip();
        if (url.matches("(?is)(jdbc:)?postgres.*")) {
            requireDriver();
        }
        Binder binder = Binder.get(environment);
        Map<String, String> added = new TreeMap<>();
        String further = appendix(url, binder).orElse(null);
        if (further != null) {
            Set<String> names = names(further);
            url = append(ofPool(binder), further);
            if (names.stream().noneMatch(ADDRESS.asMatchPredicate()) && !names.contains("socketFactory")) {
                added.putAll(settings(binder));
                added.keySet().removeAll(names(url)); // as in JDBC, the URL takes precedence
            }
            if (names.contains("user") || names.contains("database-password-file")) {
                added.remove("password");
            }
        }
        if (!user.isEmpty()) {
            added.putAll(Map.of("user", user, "password", password));
        }
        return append(url, added);
    }

    static void requireDriver() {
        if (!ClassUtils.isPresent("org.postgresql.Driver", DatabaseUrl.class.getClassLoader())) {
            throw new QuorateSettingsException(
                    "quorate.url names a PostgreSQL database, but its driver is not on the class path",
                    "Add the dependency org.postgresql:postgresql.");
        }
    }

    static String ofPool(Binder binder) {
        return first(binder, "hikari.jdbc-url", "url").orElse("").strip();
    }

    /** Returns the parameters that a URL appends to the pool's URL; empty if it does not begin with that URL. */
    static Optional<String> appendix(String url, Binder binder) {
        String own = ofPool(binder);
        return !own.isEmpty() && (url.equals(own) || url.startsWith(own + "?") || url.startsWith(own + "&"))
                ? Optional.of(url.substring(Math.min(url.length(), own.length() + 1)))
                : Optional.empty();
    }

    /** Returns the properties that the application's pool passes to the driver. */
    static Map<String, String> settings(Binder binder) {
        Map<String, String> all = new TreeMap<>(binder.bind(
                        "spring.datasource.hikari.data-source-properties", Bindable.mapOf(String.class, String.class))
                .orElse(Map.of()));
        first(binder, "tomcat.connection-properties", "dbcp2.connection-properties").stream()
                .flatMap(list -> Stream.of(list.split(";", -1)))
                .map(property -> property.split("=", 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair -> all.put(pair[0].strip(), pair[1].strip()));
        keepDriverProperties(all);
        first(binder, "hikari.username", "username").ifPresent(name -> all.put("user", name));
        first(binder, "hikari.password", "password").ifPresent(secret -> all.put("password", secret));
        return all;
    }

    static void keepDriverProperties(Map<String, String> all) {
        // Names with a dash are dropped too, because the store would read them from its URL as server flags.
        all.keySet().removeIf(ADDRESS.asMatchPredicate().or(name -> !name.matches("[\\w.]+")));
        all.remove("ApplicationName"); // so that pg_stat_activity tells the store from the pool
    }

    static Optional<String> first(Binder binder, String... names) {
        return Stream.of(names)
                .map(name ->
                        binder.bind("spring.datasource." + name, String.class).orElse(""))
                .filter(value -> !value.isEmpty())
                .findFirst();
    }

    private static Set<String> names(String parameters) {
        return Stream.of(parameters.split("[?&]", -1))
                .map(parameter -> parameter.split("=", 2)[0])
                .collect(Collectors.toSet());
    }

    static String append(String url, Map<String, String> parameters) {
        return append(
                url,
                parameters.entrySet().stream()
                        .map(each -> each.getKey() + "=" + URLEncoder.encode(each.getValue(), StandardCharsets.UTF_8))
                        .collect(Collectors.joining("&"))
                        .replace("+", "%20"));
    }

    private static String append(String url, String parameters) {
        return parameters.isEmpty() ? url : url + (url.contains("?") ? "&" : "?") + parameters;
    }
}
