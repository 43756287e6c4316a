/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.sql.Wrapper;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reads the settings of a data source without connecting. It uses reflection, because each library is optional. */
final class Pools {
    private static final String SPRING = "org.springframework.jdbc.datasource.";
    private static final List<String> KNOWN = List.of(
            "com.zaxxer.hikari.HikariDataSource",
            "org.apache.tomcat.jdbc.pool.DataSource",
            "org.apache.commons.dbcp2.BasicDataSource",
            "org.postgresql.ds.common.BaseDataSource",
            SPRING + "AbstractDriverBasedDataSource");

    /** These choose the database or the user for each call. */
    private static final List<String> VARYING =
            List.of(SPRING + "lookup.AbstractRoutingDataSource", SPRING + "UserCredentialsDataSourceAdapter");

    /** The pools, and the libraries whose wrappers only observe or delay a connection. */
    private static final String TRANSPARENT =
            "(org.(springframework|apache|postgresql)|com.(zaxxer|p6spy|github.gavlyukovskiy)"
                    + "|net.(ttddyy|sf.log4jdbc)|io.opentelemetry)\\..*";

    /** The field in which each tracing proxy holds its target. */
    private static final Map<String, String> PROXY_TARGETS = Map.of(
            "com.p6spy.engine.spy.P6DataSource", "realDataSource",
            "net.ttddyy.dsproxy.support.ProxyDataSource", "dataSource");

    private Pools() {}

    /** Returns the settings that Boot will give its pool. */
    static JdbcSettings predict(Binder binder) {
        JdbcSettings settings = checked(DatabaseUrl.ofPool(binder), DatabaseUrl.settings(binder));
        DatabaseUrl.first(binder, "hikari.connection-init-sql", "tomcat.init-s-q-l", "dbcp2.connection-init-sqls")
                .ifPresent(settings::initializeWith);
        settings.selectsSchema |= DatabaseUrl.first(binder, "hikari.schema", "dbcp2.default-schema")
                .isPresent();
        return settings;
    }

    /** Returns the settings of the next connection that a data source would open. */
    static JdbcSettings read(Object source) {
        if (unwrap(source, VARYING).isPresent()) {
            return unreadable("it chooses the database or the user for each call");
        }
        JdbcSettings settings = get(source, "TargetDataSource")
                .map(Pools::read)
                .or(() -> unwrap(source, KNOWN)
                        .map(pool -> readKnown(get(pool, "PoolProperties").orElse(pool))))
                .or(() -> traced(source).map(Pools::read))
                .orElseGet(() ->
                        unreadable("the settings of a " + source.getClass().getName() + " are unknown to the starter"));
        Method connect = ReflectionUtils.findMethod(ClassUtils.getUserClass(source), "getConnection");
        if (connect != null && settings.obstacles.isEmpty() && !Proxy.isProxyClass(source.getClass())) {
            String owner = connect.getDeclaringClass().getName();
            if (!owner.matches(TRANSPARENT)) {
                settings.obstacles.add(owner + " has its own getConnection, which may change the login or role");
            }
        }
        return settings;
    }

    /** Returns the pool behind the proxies of a data source. */
    static Object innermost(Object source) {
        return get(source, "TargetDataSource")
                .or(() -> traced(source))
                .map(Pools::innermost)
                .or(() -> unwrap(source, KNOWN))
                .orElse(source);
    }

    static String driverDefault(String name) {
        Class<?> properties = ClassUtils.resolveClassName("org.postgresql.PGProperty", Pools.class.getClassLoader());
        Object known =
                ReflectionUtils.invokeMethod(ClassUtils.getMethod(properties, "forName", String.class), null, name);
        return known == null ? "" : text(known, "DefaultValue");
    }

    private static JdbcSettings readKnown(Object pool) {
        Map<String, String> properties = new TreeMap<>();
        get(pool, "DataSourceProperties", "DbProperties", "ConnectionProperties")
                .ifPresent(all -> ((Map<?, ?>) all).forEach((name, value) -> properties.put("" + name, "" + value)));
        Optional<Object> inner = get(pool, "DataSource")
                .or(() -> get(pool, "DataSourceClassName").map(name -> create(name.toString(), properties)));
        JdbcSettings settings;
        if (inner.isPresent()) {
            settings = read(inner.get());
            settings.parameters.putAll(credentials(pool));
        } else {
            String url = text(pool, "JdbcUrl", "Url");
            properties.putAll(credentials(pool));
            settings = checked(url, properties);
            if (url.startsWith("jdbc:postgresql:")
                    && !text(pool, "DriverClassName").matches("(org.postgresql.Driver)?")) {
                settings.obstacles.add("it has the driver " + text(pool, "DriverClassName"));
            }
        }
        settings.initializeWith(text(pool, "ConnectionInitSql", "InitSQL", "ConnectionInitSqls"));
        settings.selectsSchema |= !text(pool, "Schema", "DefaultSchema").isEmpty();
        return settings;
    }

    /** Returns the user and password. Prefers HikariCP's Credentials, unless a subclass overrides getPassword. */
    private static Map<String, String> credentials(Object pool) {
        Class<?> owner = ClassUtils.getMethod(ClassUtils.getUserClass(pool), "getPassword")
                .getDeclaringClass();
        Object holder = owner.getName().startsWith("com.zaxxer.")
                ? get(get(pool, "CredentialsProvider").orElse(pool), "Credentials")
                        .orElse(pool)
                : pool;
        Map<String, String> both =
                new TreeMap<>(Map.of("user", text(holder, "Username", "User"), "password", text(holder, "Password")));
        both.values().removeIf(String::isEmpty);
        return both;
    }

    private static JdbcSettings checked(String url, Map<String, String> properties) {
        JdbcSettings settings = new JdbcSettings(url, properties);
        if (!settings.address.startsWith("jdbc:postgresql:")) {
            return unreadable("its URL begins with \"" + url.replaceFirst("(?s)^([\\w-]+:([\\w-]+:)?)?.*", "$1")
                    + "\", which is neither PostgreSQL nor a known wrapper driver");
        } else if (settings.parameters.keySet().stream().anyMatch(DatabaseUrl.ADDRESS.asMatchPredicate())) {
            return unreadable("a driver property chooses its server or database");
        } else if (settings.get("wrapperPlugins").matches("(?i).*(iam|secret|auth|okta).*")) {
            settings.obstacles.add("a plugin of its wrapper driver supplies the credentials");
        }
        DatabaseUrl.keepDriverProperties(settings.parameters);
        return settings;
    }

    private static JdbcSettings unreadable(String reason) {
        JdbcSettings settings = new JdbcSettings("//unknown.invalid", Map.of());
        settings.obstacles.add(reason);
        return settings;
    }

    private static Object create(String type, Map<String, String> properties) {
        Object source = BeanUtils.instantiateClass(ClassUtils.resolveClassName(type, Pools.class.getClassLoader()));
        new BeanWrapperImpl(source).setPropertyValues(properties);
        return source;
    }

    private static Optional<Object> unwrap(Object source, List<String> types) {
        for (String name : types) {
            try {
                Class<?> type = ClassUtils.forName(name, Pools.class.getClassLoader());
                if (type.isInstance(source)) {
                    return Optional.of(source);
                } else if (source instanceof Wrapper wrapper && wrapper.isWrapperFor(type)) {
                    return Optional.of(wrapper.unwrap(type));
                }
            } catch (ClassNotFoundException | SQLException | UnsupportedOperationException ignored) {
                // The library is absent, or the wrapper hides its target. The caller reports an unknown type.
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the target of a tracing proxy. A proxy passes {@code unwrap} on, which Tomcat JDBC does not implement.
     */
    private static Optional<Object> traced(Object source) {
        String name = PROXY_TARGETS.get(source.getClass().getName());
        Optional<Field> field =
                Optional.ofNullable(name).map(known -> ReflectionUtils.findField(source.getClass(), known));
        field.ifPresent(ReflectionUtils::makeAccessible);
        return field.map(target -> ReflectionUtils.getField(target, source));
    }

    private static String text(Object bean, String... properties) {
        Object value = get(bean, properties).orElse("");
        return value instanceof Collection<?> list
                ? list.stream().map(String::valueOf).collect(Collectors.joining(";"))
                : value.toString();
    }

    /** Returns the value of the first property that the bean has. */
    private static Optional<Object> get(Object bean, String... properties) {
        Optional<Method> getter = Stream.of(properties)
                .map(name -> ReflectionUtils.findMethod(bean.getClass(), "get" + name))
                .filter(Objects::nonNull)
                .findFirst();
        getter.ifPresent(ReflectionUtils::makeAccessible);
        return getter.map(method -> ReflectionUtils.invokeMethod(method, bean));
    }
}
