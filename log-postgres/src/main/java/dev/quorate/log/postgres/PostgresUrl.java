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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;
import org.postgresql.PGProperty;
import org.postgresql.jdbcurlresolver.PgServiceConfParser;
import org.postgresql.ssl.NonValidatingFactory;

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

    private static final Pattern LOOPBACK = Pattern.compile("(?i)(localhost|127(\\.\\d{1,3}){3}|\\[[0:]+:0*1]):\\d+");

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

    /** Parameters of libpq 18 that a driver may lack. An error can name them, since they are no part of a password. */
    private static final Pattern LIBPQ =
            Pattern.compile("hostaddr|passfile|require(peer|ssl|_auth)|channel_binding|gssdelegation"
                    + "|ssl(certmode|crl|crldir|sni|keylogfile|negotiation)|(ssl_)?m(in|ax)_protocol_version"
                    + "|scram_(client|server)_key|oauth_(issuer|client_id|client_secret|scope)");

    /** Settings that must not be dropped, even from a JDBC URL, because the connection would be less secure. */
    private static final Pattern PROTECTIVE =
            Pattern.compile("(?i)(sslcrl|sslcrldir|require_?auth)=.+|channel_?binding=require|ssl[_-]?mode=verify.*");

    /** The environment variables of libpq 18, except the three that the driver reads, and two for TLS. */
    private static final Pattern VARIABLES = Pattern.compile(
            "PG(HOST|HOSTADDR|PORT|DATABASE|USER|PASSWORD|SERVICE|OPTIONS|APPNAME|CONNECT_TIMEOUT|CHANNELBINDING|TZ|GEQO"
                    + "|(SSL(?!MODE$|ROOTCERT$)|GSS|KRB|REQUIRE|OAUTH)[A-Z]+|M(IN|AX)PROTOCOLVERSION|TARGETSESSIONATTRS|LOADBALANCEHOSTS"
                    + "|CLIENTENCODING|DATESTYLE)");

    /** A URL is parsed again whenever its credentials change, but each warning is logged once. */
    private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

    private final List<String> warnings = new ArrayList<>();
    private final List<String> ignoredProtections = new ArrayList<>();
    private final Properties properties = new Properties();
    private final boolean jdbc;
    private final String address;

    PostgresUrl(String text) {
        this(text, System.getenv());
        System.Logger log = System.getLogger(PostgresDatabase.class.getName());
        warnings.stream().filter(LOGGED::add).forEach(warning -> log.log(System.Logger.Level.WARNING, warning));
    }

    PostgresUrl(String text, Map<String, String> environment) {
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
        Properties service = service();
        List<String> hosts = hosts(place.group("hosts"), service);
        address = "jdbc:postgresql://" + String.join(",", hosts) + "/"
                + URLEncoder.encode(take("dbname", ""), StandardCharsets.UTF_8);
        if (hosts.size() > 1) {
            properties.setProperty("targetServerType", "primary");
        }
        new TlsParameters(properties, jdbc, !hosts.stream().allMatch(LOOPBACK.asMatchPredicate()), environment)
                .complete(warnings);
        ignoredProtections.forEach(this::requireProtection);
        if ("direct".equals(properties.get("sslNegotiation")) && "require".equals(properties.get("gssEncMode"))) {
            throw new IllegalArgumentException(
                    "in the database URL, sslnegotiation=direct excludes gssencmode=require");
        }
        List<String> variables = environment.keySet().stream()
                .filter(each -> VARIABLES.matcher(each).matches() && !"".equals(environment.get(each)))
                .sorted()
                .toList();
        if (!variables.isEmpty()) {
            warnings.add("unlike psql, Quorate ignores the environment variables " + String.join(", ", variables)
                    + "; put the settings that it needs into the database URL or the password file");
        }
        properties.putIfAbsent("ApplicationName", "quorate");
        properties.putIfAbsent("connectTimeout", "3");
        properties.putIfAbsent("tcpKeepAlive", "true");
        properties.setProperty("socketTimeout", "10"); // for the login
        if (TlsParameters.driverSeesFactory()) {
            properties.putIfAbsent("socketFactory", MovingSockets.class.getName());
        }
    }

    private void readParameters(String query) {
        boolean mayBeSecret = query.contains("@");
        List<String> parameters = List.of(query.split("&", -1));
        for (String parameter : parameters) {
            String[] pair = parameter.split("=", 2);
            String key = RENAMED.getOrDefault(pair[0], pair[0]);
            String value = pair.length == 2 && !parameter.equals("ssl=") ? pair[1] : "true";
            checkSessionSetting(parameter);
            if (parameter.matches("(?i)(ssl_min_protocol_version=TLSv1\\.2)?") // which is the JDK's minimum
                    || IGNORED.matcher(key).matches()
                    || (pair[0].startsWith("fallback_") && properties.containsKey(key))) {
                continue;
            }
            PGProperty known = PGProperty.forName(key);
            if (known == null && parameter.matches("(?i)requiressl=1|ssl[_-]?mode=required?")) {
                properties.setProperty("requiressl", "1"); // the driver would drop these spellings
                continue;
            } else if (parameter.equalsIgnoreCase(TlsSockets.MINIMUM + "=TLSv1.3")) {
                properties.setProperty(TlsSockets.MINIMUM, "TLSv1.3");
                continue;
            }
            // The driver passes unknown parameters to its plugins.
            if (known == null && !key.matches("host|port|dbname")) {
                boolean familiar = LIBPQ.matcher(pair[0]).matches() || key.matches("(?i)ssl[_-]?mode");
                if (!jdbc) {
                    throw invalid("has an unsupported parameter" + (mayBeSecret && !familiar ? "" : ", " + pair[0]));
                } else if (PROTECTIVE.matcher(parameter).matches()) {
                    ignoredProtections.add(parameter);
                } else if (familiar) {
                    warnings.add(pair[0] + " in the database URL is ignored, because the driver does not know it");
                }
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
            if (!jdbc
                    && parameter.equals("ssl=true")
                    && properties.getProperty("sslmode", "").matches("disable|allow|prefer")) {
                properties.setProperty("sslmode", "require"); // in libpq, the later one counts
            }
            set(key, parameter.matches("connect_timeout=-\\d+") ? "0" : value, jdbc);
            mayBeSecret |= key.endsWith("password");
        }
        checkDefault(parameters, "host", "");
        checkDefault(parameters, "user", System.getProperty("user.name"));
        checkDefault(parameters, "dbname", properties.getProperty("user", System.getProperty("user.name")));
    }

    /** Rejects a protection that the driver ignores, unless the completed parameters give it anyway. */
    private void requireProtection(String parameter) {
        String[] pair = parameter.split("=", 2);
        String name = pair[0].replaceAll("[_-]", "");
        String actual = Stream.of(PGProperty.values())
                .map(PGProperty::getName)
                .filter(name::equalsIgnoreCase)
                .map(key -> properties.getProperty(key, ""))
                .collect(Collectors.joining());
        boolean given = actual.equalsIgnoreCase(pair[1])
                || (actual.equals("verify-full") && pair[1].equalsIgnoreCase("verify-ca"));
        if (!given || (actual.startsWith("verify") && properties.containsValue(NonValidatingFactory.class.getName()))) {
            throw invalid("has an unsupported parameter, " + pair[0]);
        }
        warnings.add(pair[0] + " in the database URL is ignored, because the driver does not know it; the other"
                + " parameters already give that protection");
    }

    /** Rejects an empty parameter that libpq would reset to its default, since that may select another store. */
    private void checkDefault(List<String> parameters, String key, String standard) {
        String last =
                parameters.stream().filter(each -> each.startsWith(key + "=")).reduce("", (a, b) -> b);
        if (!jdbc
                && last.equals(key + "=")
                && !properties.getProperty(key, standard).equals(standard)) {
            throw invalid("has an empty parameter " + key + ", which contradicts its first part");
        }
    }

    private void checkSessionSetting(String parameter) {
        if (parameter.matches("target_session_attrs=(read-only|standby)|replication=(database|true|on|yes|1)")) {
            throw new IllegalArgumentException("remove " + parameter
                    + " from the database URL, because Quorate needs an ordinary session on the primary");
        }
        if (parameter.matches("(keepalives_(idle|interval|count)|tcp_user_timeout)=\\d+|keepalives=0"
                + "|load_balance_hosts=random|target_session_attrs=prefer-standby")) {
            warnings.add(
                    parameter
                            + " in the database URL is ignored: Quorate finds the primary and detects dead connections by itself");
        }
    }

    /** Returns the settings of the URL's service, and adopts those for TLS. The driver reads the rest itself. */
    private Properties service() {
        String name = properties.getProperty("service");
        if (name == null) {
            return new Properties();
        }
        Properties service = PgServiceConfParser.getServiceProperties(name);
        Properties used = Driver.parseURL("jdbc:postgresql://", properties); // older drivers drop the service
        if (service == null || used == null || !used.keySet().containsAll(service.keySet())) {
            throw invalid("has the parameter service, but the driver cannot find or apply that service");
        }
        service.stringPropertyNames().stream()
                .filter(key -> key.startsWith("ssl"))
                .forEach(key -> properties.putIfAbsent(key, service.getProperty(key)));
        return service;
    }

    /**
     * Rejects a URL whose parameters would lead psql or the driver to another server. Following them would silently
     * leave a store that an earlier release has created.
     */
    private List<String> hosts(String authority, Properties service) {
        String names = take("host", "");
        String ports = take("port", "");
        List<String> hosts =
                join(names.isEmpty() && (jdbc || service.containsKey("PGHOST")) ? "localhost" : names, ports);
        if (ports.isEmpty()) {
            String source = names.matches(".*[^:]:\\d+(,.*)?") ? names : authority;
            ports = source.replaceAll("(^|,)(\\[.*?]|[^:,]*):?", "$1").replace(" ", "");
        }
        if (ports.isEmpty() && (!jdbc || authority.isEmpty())) {
            ports = service.getProperty("PGPORT", "");
        }
        String meant = names.isEmpty()
                ? service.getProperty("PGHOST", "localhost")
                : String.join(",", hosts).replaceAll(":\\d+(?=,|$)", "");
        if (!hosts.equals(join(take("PGHOST", meant), take("PGPORT", ports)))) {
            throw invalid("must name its server only as HOST:PORT, because the parameter "
                    + (service.isEmpty() ? "host or port" : "service") + " leads to another one");
        }
        return hosts;
    }

    private static List<String> join(String names, String portList) {
        String[] ports = portList.replaceAll("(?<=^|,)(?=,|$)", "5432").split(",", -1);
        List<String> hosts = new ArrayList<>();
        for (String each : names.split(",", -1)) {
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

    /** Returns a message for each setting that has no effect. */
    List<String> warnings() {
        return List.copyOf(warnings);
    }

    /** Returns a copy of the parameters. */
    Properties properties() {
        return (Properties) properties.clone();
    }
}
