/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.boot.context.properties.bind.Binder;

/** The URL {@code datasource:BEAN?SETTINGS}, which connects as that bean does, or fails. */
final class DataSourceLink implements DatabaseLink {
    static final String SCHEME = "datasource:";
    private static final String EXPLICIT = " Or write the database's JDBC URL with its TLS parameters in quorate.url,"
            + " and set quorate.user and quorate.password.";
    private static final String NAME_ONE = "Name a bean of HikariCP, Tomcat JDBC or DBCP2 that connects directly to"
            + " PostgreSQL, as in quorate.url=datasource:BEAN." + EXPLICIT;
    private static final String IMPORT = "An import opens the store before any bean exists. Let spring.datasource.*"
            + " describe the same connection as the bean, outside the store; a test can use quorate.url=mem: instead."
            + EXPLICIT;

    private final QuorateProperties properties;
    private final Binder binder;
    private final JdbcSettings urlSettings; // BEAN as the address, and the SETTINGS
    /** What {@code spring.datasource.*} describes, if an import has opened the store before the bean existed. */
    private volatile @Nullable JdbcSettings importSettings;

    private volatile @Nullable DataSource bean;

    DataSourceLink(QuorateProperties properties, Binder binder) {
        this.properties = properties;
        this.binder = binder;
        urlSettings = new JdbcSettings(
                properties.url().strip().substring(SCHEME.length()).replace("+", "%2B"), Map.of());
        if (urlSettings.address.matches("(?s).*[/=&@].*")
                || urlSettings.parameters.keySet().stream().anyMatch(JdbcSettings.ROUTE.asMatchPredicate())) {
            throw new QuorateSettingsException(
                    "In quorate.url, only a bean's name and settings can follow datasource:",
                    "Write it as in datasource:BEAN?database-schema=locks." + EXPLICIT);
        }
        DatabaseUrl.requireDriver();
    }

    @Override
    public void followDataSource(BeanFactory beans, boolean refreshed) {
        if (bean != null) {
            return;
        }
        DataSource found;
        try {
            found = urlSettings.address.isEmpty()
                    ? beans.getBean(DataSource.class)
                    : beans.getBean(urlSettings.address, DataSource.class);
        } catch (NoSuchBeanDefinitionException e) {
            if (refreshed && !(e instanceof NoUniqueBeanDefinitionException)) {
                return; // a test slice or a bootstrap context imports without a data source
            }
            throw new QuorateSettingsException("quorate.url needs one DataSource bean: " + e.getMessage(), NAME_ONE);
        }
        JdbcSettings actual = checked(Pools.read(found));
        JdbcSettings used = importSettings;
        List<String> differences = used == null ? List.of() : used.differences(actual);
        if (!differences.isEmpty()) {
            throw new QuorateSettingsException(
                    "The store was opened for spring.config.import with spring.datasource.*, but the DataSource bean"
                            + " differs in " + String.join(", ", differences),
                    IMPORT);
        }
        bean = found;
    }

    @Override
    public @Nullable DataSource followed() {
        return bean;
    }

    @Override
    public String url() {
        DataSource source = bean;
        JdbcSettings pool = checked(source == null ? settingsForImport() : Pools.read(source));
        Map<String, String> all = new TreeMap<>(pool.parameters);
        boolean ownUser = !properties.user().isEmpty() || urlSettings.parameters.containsKey("user");
        if (!ownUser) {
            all.put("options", pool.options());
        }
        if (ownUser || urlSettings.parameters.containsKey("database-password-file")) {
            all.remove("password");
        }
        all.values().removeIf(String::isEmpty);
        all.putAll(urlSettings.parameters);
        all.remove("");
        if (!urlSettings.parameters.containsKey("sslrootcert")) {
            JdbcSettings.keepDriverMode(all);
        }
        if (!properties.user().isEmpty()) {
            all.putAll(Map.of("user", properties.user(), "password", properties.password()));
        }
        return DatabaseUrl.append(pool.address, all);
    }

    private JdbcSettings settingsForImport() {
        JdbcSettings settings = importSettings;
        if (settings == null) {
            if (DatabaseUrl.ofPool(binder).isEmpty()) {
                throw new QuorateSettingsException("spring.config.import needs " + DatabaseUrl.PROPERTY, IMPORT);
            }
            settings = Pools.predict(binder);
            importSettings = settings;
        }
        return settings;
    }

    private JdbcSettings checked(JdbcSettings pool) {
        if (!pool.obstacles.isEmpty()) {
            throw new QuorateSettingsException(
                    "Quorate cannot connect as the data source does: " + String.join("; ", pool.obstacles), NAME_ONE);
        } else if (pool.selectsSchema && urlSettings.get("database-schema").isEmpty()) {
            throw new QuorateSettingsException(
                    "The data source selects a schema, so quorate.url needs the setting database-schema",
                    "Append ?database-schema=NAME with an unused schema to give this application its own store. To"
                            + " keep or share the database's default store, append ?database-schema=quorate.");
        }
        return pool;
    }
}
