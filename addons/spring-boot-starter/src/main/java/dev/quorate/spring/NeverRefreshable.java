/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.Arrays;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;

/**
 * Adds the data source that the store follows to the beans that Spring Cloud's own refresh leaves alone. That refresh
 * erases the URL and the credentials of a pool whose only constructor has no parameters, such as DBCP2.
 */
final class NeverRefreshable extends EnumerablePropertySource<String> {
    private static final String PROPERTY = "spring.cloud.refresh.never-refreshable";

    private final ConfigurableEnvironment environment;

    private NeverRefreshable(ConfigurableEnvironment environment, String beans) {
        super("quorateNeverRefreshable", beans);
        this.environment = environment;
    }

    static void add(ConfigurableApplicationContext context, DataSource followed) {
        Object pool = Pools.innermost(followed);
        var constructors = pool.getClass().getDeclaredConstructors();
        if (constructors.length == 1 && constructors[0].getParameterCount() == 0) {
            var factory = context.getBeanFactory();
            String beans = Arrays.stream(factory.getSingletonNames())
                    .filter(name ->
                            factory.getSingleton(name) instanceof DataSource bean && pool.equals(Pools.innermost(bean)))
                    .collect(Collectors.joining(","));
            context.getEnvironment()
                    .getPropertySources()
                    .addFirst(new NeverRefreshable(context.getEnvironment(), beans));
        }
    }

    @Override
    public String[] getPropertyNames() {
        return new String[] {PROPERTY};
    }

    /** Reads the application's own list each time, because it may change. */
    @Override
    public @Nullable Object getProperty(String property) {
        if (!property.equals(PROPERTY)) {
            return null;
        }
        Iterable<PropertySource<?>> others = environment.getPropertySources().stream()
                .filter(other -> !other.getName().equals(name))
                .toList();
        return new Binder(ConfigurationPropertySources.from(others))
                        .bind(PROPERTY, String.class)
                        .orElse("com.zaxxer.hikari.HikariDataSource")
                + "," + source;
    }
}
