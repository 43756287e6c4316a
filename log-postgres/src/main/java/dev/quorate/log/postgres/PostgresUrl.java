/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGProperty;

/**
 * A URL of JDBC or libpq. The driver logs the URLs that it gets, so it gets all parameters as properties. No error
 * quotes a part of the URL that may belong to a password.
 */
final class PostgresUrl {
    private static final String FORM =
            "postgres://USER@HOST:PORT/DATABASE or jdbc:postgresql://HOST:PORT/DATABASE?user=USER";
    private static final Pattern URL =
            Pattern.compile("(?i)(?<jdbc>jdbc:)?postgres(?:ql)?:(?<place>.*?)(?:\\?(?<query>&?[\\w.-]+(?:[=&].*)?)?)?");
    private static final Pattern PLACE =
            Pattern.compile("//(?:(?<user>[^:]*)(?::(?<password>.*))?@)?(?<hosts>[^/@]*)(?:/(?<name>[^@]*))?");
    private static final Pattern HOST =
            Pattern.compile("([\\w.-]+|\\[[\\p{XDigit}:.]+(?:%[\\w.-]+)?])(?::(\\d{1,5}))?");

    /** The driver's names for parameters of libpq. */
    private static final Map<String, String> RENAMED = Map.of(
            "application_name", "ApplicationName",
            "fallback_application_name", "ApplicationName",
            "channel_binding", "channelBinding",
            "connect_timeout", "connectTimeout",
            "gssencmode", "gssEncMode",
            "krbsrvname", "kerberosServerName",
            "require_auth", "requireAuth",
            "sslnegotiation", "sslNegotiation");

    /** Parameters for matters that this module decides: pooling, keep-alive, and the choice of the primary. */
    private static final Pattern IGNORED =
            Pattern.compile("keepalives.*|tcp_user_timeout|client_encoding|target_session_attrs|targetServerType"
                    + "|load_balance_hosts|pgbouncer|supa|connection_limit|pool_.*|sslcompression");

    private final Properties properties = new Properties();
    private final boolean jdbc;
    private final String address;

    PostgresUrl(String text) {
        Matcher url = URL.matcher(text.strip().replaceFirst("^(['\"])(.*)\\1$", "$2"));
        if (!url.matches()) {
            throw invalid("is not one of PostgreSQL, the only supported database");
        }
        jdbc = url.group("jdbc") != null;
        String rest = url.group("place");
        Matcher place = PLACE.matcher(jdbc && !rest.startsWith("/") ? "///" + rest : rest);
        if (!place.matches()) {
            throw invalid("lacks the two slashes before the host");
        }
        String name = Objects.requireNonNullElse(place.group("name"), "");
        if (name.matches(".*[=?&;:/].*")) {
            throw invalid("has an invalid database name; parameters follow a ?, and are separated by &");
        }
        set("user", place.group("user"), false);
        set("password", place.group("password"), false);
        set("host", place.group("hosts"), false);
        set("dbname", name, jdbc);
        readParameters(Objects.requireNonNullElse(url.group("query"), ""));
        List<String> hosts = hosts();
        address = "jdbc:postgresql://" + String.join(",", hosts) + "/"
                + URLEncoder.encode(take("dbname", ""), StandardCharsets.UTF_8);
        if (hosts.size() > 1) {
            properties.setProperty("targetServerType", "primary");
        }
        if ("system".equals(properties.getProperty("sslrootcert"))) {
            properties.remove("sslrootcert");
            properties.putIfAbsent("sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory");
            properties.putIfAbsent("sslmode", "verify-full");
        } else if (!jdbc && properties.containsKey("sslrootcert")) {
            properties.replace("sslmode", "require", "verify-ca"); // as libpq does
        }
        properties.putIfAbsent("ApplicationName", "quorate");
        properties.putIfAbsent("connectTimeout", "3");
        properties.putIfAbsent("tcpKeepAlive", "true");
        properties.setProperty("socketTimeout", "10"); // for the login
    }

    private void readParameters(String query) {
        boolean mayBeSecret = query.contains("@");
        for (String parameter : query.split("&", -1)) {
            String[] pair = parameter.split("=", 2);
            String key = RENAMED.getOrDefault(pair[0], pair[0]);
            if (parameter.isEmpty() || IGNORED.matcher(key).matches()) {
                continue;
            }
            String value = pair.length == 2 ? pair[1] : "true";
            PGProperty known = PGProperty.forName(key);
            // The driver passes unknown parameters to its plugins.
            if (known == null && !jdbc && !key.matches("host|port|dbname")) {
                throw invalid("has an unsupported parameter" + (mayBeSecret ? "" : ", " + key));
            }
            String[] choices = known == null ? null : known.getChoices();
            if (choices != null
                    && key.matches("sslmode|gssEncMode|channelBinding")
                    && Stream.of(choices).noneMatch(value::equalsIgnoreCase)) {
                throw new IllegalArgumentException(
                        "in the database URL, " + pair[0] + " must be one of " + String.join(", ", choices));
            }
            if (value.matches("(?i).*[?; ]password=.*")) {
                throw invalid("has parameters that are not separated by &");
            }
            set(key, value, jdbc);
            mayBeSecret |= key.endsWith("password");
        }
    }

    private List<String> hosts() {
        String[] ports = take("port", "5432").split(",", -1);
        List<String> hosts = new ArrayList<>();
        for (String each : take("host", jdbc ? "localhost" : "").split(",", -1)) {
            if (each.isEmpty() || each.startsWith("/")) {
                throw invalid("needs a host, because Unix sockets are not supported");
            }
            Matcher host =
                    HOST.matcher(each.matches("[\\p{XDigit}:]*::[\\p{XDigit}:]*") ? "[" + each + "]" : each.strip());
            String port = host.matches()
                    ? Objects.requireNonNullElse(host.group(2), ports[Math.min(hosts.size(), ports.length - 1)])
                    : "";
            if (!port.matches("[1-9]\\d{0,4}") || Integer.parseInt(port) > 65_535) {
                throw invalid("has an invalid host or port");
            }
            hosts.add(host.group(1) + ":" + port);
        }
        return hosts;
    }

    private String take(String key, String otherwise) {
        return Objects.toString(properties.remove(key), otherwise);
    }

    private void set(String key, @Nullable String encoded, boolean plusIsSpace) {
        if (encoded == null || encoded.isEmpty()) {
            return;
        }
        if (encoded.matches(".*%(?!\\p{XDigit}{2}).*")) {
            throw invalid("has a % that is not written as %25");
        }
        properties.setProperty(
                key, URLDecoder.decode(plusIsSpace ? encoded : encoded.replace("+", "%2B"), StandardCharsets.UTF_8));
    }

    private static IllegalArgumentException invalid(String fault) {
        return new IllegalArgumentException(
                "the database URL " + fault + ": write " + FORM + ", and percent-encode special characters");
    }

    /** Returns a JDBC URL with only the hosts and the database. */
    String address() {
        return address;
    }

    /** Returns a copy of the parameters. */
    Properties properties() {
        return (Properties) properties.clone();
    }
}
