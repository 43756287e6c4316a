/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** How a pool or the store connects to PostgreSQL. Not thread-safe. */
final class JdbcSettings {
    /** The TLS parameters of pgjdbc. Those that only libpq has are left out, since they do not affect a pool. */
    static final Pattern TLS = Pattern.compile("ssl(mode|cert|key|rootcert|password(callback)?|factory(arg)?"
            + "|hostnameverifier|Negotiation|ResponseTimeout)|channelBinding|gssEncMode|pemKeyAlgorithm");

    static final Pattern ROUTE = Pattern.compile(DatabaseUrl.ADDRESS + "|socketFactory.*|cloudSqlInstance");

    /** Drivers that pass the rest of their URL to pgjdbc. */
    private static final String WRAPPERS = "^jdbc:((p6spy|log4jdbc|otel|tracing|aws-wrapper):)+";

    private static final List<String> MODES =
            List.of("disable", "allow", "prefer", "require", "verify-ca", "verify-full");
    private static final Pattern SET_ROLE =
            Pattern.compile("(?i)SET (?:SESSION )?ROLE(?: TO | ?= ?| )(?:([\\w$]+)|(['\"])([^'\"]+)\\2)");

    /** The URL without wrapper drivers and parameters. */
    final String address;

    final Map<String, String> parameters = new TreeMap<>();

    /** The features of a pool that the store cannot reproduce. They quote no value. */
    final List<String> obstacles = new ArrayList<>();

    String role = "";
    boolean selectsSchema;

    /** As in JDBC, the URL takes precedence over the properties. */
    JdbcSettings(String url, Map<String, String> properties) {
        String[] parts = url.strip().replaceFirst(WRAPPERS, "jdbc:").split("\\?", 2);
        address = parts[0];
        parameters.putAll(properties);
        if (address.matches(".*//[^:@].*@.*")) {
            parameters.put(
                    "user",
                    decode(address.replaceFirst(".*?//([^:]*)(:.*)?@.*", "$1").replace("+", "%2B")));
        }
        for (String parameter : parts.length == 2 ? parts[1].split("&", -1) : new String[0]) {
            String[] pair = parameter.split("=", 2);
            parameters.put(
                    pair[0].replace("channel_binding", "channelBinding").replace("gssencmode", "gssEncMode"),
                    pair.length == 2 ? decode(pair[1]) : "");
        }
        if (parameters.getOrDefault("ssl", "false").matches("(?i)(true)?")
                || get("sslrootcert").equals("system")) {
            parameters.putIfAbsent("sslmode", "verify-full");
        }
        selectsSchema = !get("currentSchema").isEmpty() || get("options").matches("(?is).*search[_-]path.*");
    }

    private static String decode(String text) {
        return URLDecoder.decode(text.replaceAll("%(?!\\p{XDigit}{2})", "%25"), StandardCharsets.UTF_8);
    }

    String get(String name) {
        return parameters.getOrDefault(name, "");
    }

    /** Notes the effect of the statements that a pool runs on each new connection. */
    void initializeWith(String sql) {
        for (String each : sql.split(";", -1)) {
            String statement = each.strip().replaceAll("\\s+", " ");
            Matcher set = SET_ROLE.matcher(statement);
            if (set.matches()) {
                role = set.group(1) == null ? set.group(3) : set.group(1).toLowerCase(Locale.ROOT);
            } else if (statement.matches("(?i)SET (SESSION )?(search_path|SCHEMA)\\b.*")) {
                selectsSchema = true;
            } else if (!statement.matches("(?i)(SELECT \\d+|SET (?!(SESSION[ _])*(ROLE|AUTHORIZATION)\\b)\\w.*)?")) {
                obstacles.add("its initial SQL may change the role in another way than by SET ROLE");
            }
        }
    }

    /** Returns the server options, which include the role. */
    String options() {
        return role.isEmpty()
                ? get("options")
                : (get("options") + " -c role=" + role.replaceAll("[ \\\\]", "\\\\$0")).stripLeading();
    }

    /** Names the mode that a pool has by default, because the store's own default would verify the certificate. */
    static void keepDriverMode(Map<String, String> parameters) {
        boolean asksForMore = System.getenv().getOrDefault("PGSSLMODE", "").matches("(?i)require|verify.*")
                || !System.getenv().getOrDefault("PGSSLROOTCERT", "").isEmpty();
        if (!asksForMore && !parameters.containsKey("service")) { // which may set a mode
            parameters.putIfAbsent("sslmode", "prefer");
        }
    }

    /** Returns a number that rises with the protection of the {@code sslmode}. */
    int strength() {
        return MODES.indexOf(parameters.getOrDefault("sslmode", "prefer").toLowerCase(Locale.ROOT));
    }

    /** Compares the spelling, apart from defaults and the order of the hosts. Resolves no name. */
    boolean hasDatabaseOf(JdbcSettings other) {
        return database().equals(other.database()) && differences(other, ROUTE).isEmpty();
    }

    private String database() {
        String rest = address.replaceFirst("(?i)^(jdbc:)?postgres(ql)?:", "");
        String[] parts = (rest.startsWith("//") ? rest.replaceFirst("//(.*@)?", "") : "/" + rest).split("/", 2);
        return Stream.of(parts[0].toLowerCase(Locale.ROOT).split(",", -1))
                        .map(host -> host.replaceFirst(":5432$", "").replaceFirst("^(localhost|127.0.0.1)(?=:|$)", ""))
                        .sorted()
                        .collect(Collectors.joining(",", "", "/"))
                + (parts.length == 1 || parts[1].isEmpty() ? get("user") : parts[1]);
    }

    /** Names the differences in database, TLS, user and role, without any value. */
    List<String> differences(JdbcSettings other) {
        if (!hasDatabaseOf(other)) {
            return List.of("the server or database");
        }
        List<String> names = new ArrayList<>(differences(other, Pattern.compile(TLS + "|ssl.+|requireAuth|user")));
        if (!options().equals(other.options())) {
            names.add("the role or options");
        }
        return List.copyOf(names);
    }

    private List<String> differences(JdbcSettings other, Pattern names) {
        return Stream.concat(parameters.keySet().stream(), other.parameters.keySet().stream())
                .distinct()
                .filter(names.asMatchPredicate())
                .filter(name -> !effective(name).equals(other.effective(name)))
                .toList();
    }

    /** Returns a parameter or its default, because pgjdbc's own data source reports defaults as if set. */
    private String effective(String name) {
        return parameters.getOrDefault(name, name.equals("sslmode") ? "prefer" : Pools.driverDefault(name));
    }
}
