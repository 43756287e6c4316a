/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * A database URL in {@code quorate.url}, which alone decides the database and the schema. A pool of the same database
 * supplies the TLS settings and credentials that the store has not set itself.
 *
 * <p>The pool must have the same host, port and database, and for the credentials also start with the same user. TLS is
 * never weakened, and other differences are logged. Connections that an import has opened before the pool existed keep
 * their TLS settings.
 */
final class UrlLink implements DatabaseLink {
    private final String url;
    private final JdbcSettings initial;
    private final JdbcSettings own; // without the parameters of spring.datasource.url
    private volatile boolean followsLogin;
    private volatile boolean openedAlone; // with its own default for TLS, which no default of a pool weakens
    private volatile @Nullable DataSource bean;
    private volatile @Nullable String last; // null until the store is opened

    UrlLink(QuorateProperties properties, Environment environment) {
        String written = properties.url().strip();
        url = DatabaseUrl.complete(written, properties.user(), properties.password(), environment);
        initial = new JdbcSettings(url, Map.of());
        own = new JdbcSettings(
                DatabaseUrl.appendix(written, Binder.get(environment))
                        .map(further -> "?" + further)
                        .orElse(written),
                Map.of());
        followsLogin = properties.user().isEmpty()
                && !own.address.contains("@")
                && Stream.of("user", "password", "database-password-file", "config-file")
                        .noneMatch(own.parameters::containsKey);
    }

    @Override
    public void followDataSource(BeanFactory beans, boolean refreshed) {
        try {
            if (bean == null) {
                beans.getBeanProvider(DataSource.class).ifAvailable(this::follow);
            }
        } catch (RuntimeException e) { // several beans, or one that needs the store first
            if (refreshed) {
                warn("follows no DataSource bean: " + e.getMessage());
            }
        }
    }

    private void follow(DataSource found) {
        JdbcSettings pool = Pools.read(found);
        String user = initial.get("user");
        if (!user.isEmpty() && !user.equals(pool.get("user"))) {
            followsLogin = false; // the pool's user may have no access to an existing store
        }
        String opened = last;
        bean = found;
        JdbcSettings next = new JdbcSettings(url(), Map.of());
        List<String> late = opened == null ? List.of() : new JdbcSettings(opened, Map.of()).differences(next);
        if (!late.isEmpty()) {
            warn("has started first, so its open connections differ from the DataSource bean in "
                    + String.join(", ", late));
        }
        if (!pool.obstacles.isEmpty()) {
            warn("may connect differently from the DataSource bean: " + String.join("; ", pool.obstacles));
            return;
        }
        List<String> differences = new ArrayList<>(next.differences(pool));
        if (pool.selectsSchema && own.get("database-schema").isEmpty()) {
            differences.add("the schema (without database-schema, all applications in a database share one store)");
        }
        if (!differences.isEmpty()) {
            warn("differs from the DataSource bean in " + String.join(", ", differences));
        }
    }

    private static void warn(String problem) {
        LogFactory.getLog(UrlLink.class)
                .warn("The store of quorate.url " + problem + ". If that is not intended, correct quorate.url. With"
                        + " datasource: it follows the bean, but stored keys stay in their database and schema");
    }

    @Override
    public @Nullable DataSource followed() {
        DataSource source = bean;
        return source != null && Pools.read(source).hasDatabaseOf(initial) ? source : null;
    }

    @Override
    public String url() {
        DataSource source = bean;
        JdbcSettings pool = source == null ? null : Pools.read(source);
        if (pool == null) {
            openedAlone = true;
        }
        String next =
                pool != null && pool.hasDatabaseOf(initial) ? following(pool) : Objects.requireNonNullElse(last, url);
        last = next;
        return next;
    }

    private String following(JdbcSettings pool) {
        boolean followsTls = own.parameters.containsKey("sslmode")
                ? pool.strength() == initial.strength()
                : pool.strength() >= initial.strength();
        Map<String, String> taken = new TreeMap<>();
        pool.parameters.forEach((name, value) -> {
            boolean follows = JdbcSettings.TLS.matcher(name).matches()
                    ? followsTls && !own.parameters.containsKey(name) && !mayHarm(name, pool)
                    : followsLogin && name.matches("user|password");
            if (follows && !value.equals(initial.get(name))) {
                taken.put(name, value);
            }
        });
        if (own.parameters.containsKey("sslrootcert")) {
            taken.remove("sslmode", "prefer"); // these would leave the store's own CA unused
            taken.remove("sslmode", "require");
        } else if (!openedAlone && Stream.of("sslmode", "service").noneMatch(initial.parameters::containsKey)) {
            JdbcSettings.keepDriverMode(taken);
        }
        return DatabaseUrl.append(url, taken); // the last value of a parameter counts
    }

    /** Returns whether a setting may weaken TLS, or take effect although the pool ignores it. */
    private boolean mayHarm(String name, JdbcSettings pool) {
        boolean libpq = !initial.address.matches("(?is)jdbc:.*"); // given a CA, libpq's sslmode=require verifies
        return switch (name) {
            case "channelBinding", "gssEncMode" -> !pool.get(name).equals("require");
            case "sslrootcert" -> libpq && !pool.get("sslmode").matches("(?i)verify.*");
            case "sslfactory", "sslfactoryarg", "sslhostnameverifier" ->
                initial.get("sslmode").matches(libpq ? "(?i)verify.*|require" : "(?i)verify.*")
                        || Stream.of("sslrootcert", "sslfactory").anyMatch(initial.parameters::containsKey);
            default -> false;
        };
    }
}
