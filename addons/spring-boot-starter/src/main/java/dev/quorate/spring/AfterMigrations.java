/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.Set;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitializationDetector;
import org.springframework.core.env.Environment;

/**
 * Makes a store in a database start after Flyway, Liquibase and Boot's SQL scripts, which may create its schema. Other
 * stores do not wait, so a migration can use them. Neither does the store of an import, which is open already.
 */
final class AfterMigrations implements DependsOnDatabaseInitializationDetector {
    private final Environment environment;

    AfterMigrations(Environment environment) {
        this.environment = environment;
    }

    @Override
    public Set<String> detect(ConfigurableListableBeanFactory beans) {
        boolean waits = beans.containsBeanDefinition("quorateCloser") // otherwise the bean is the application's
                && !beans.containsSingleton(ImportedStore.BEAN)
                && DatabaseUrl.matches(Binder.get(environment)
                        .bind("quorate.url", String.class)
                        .orElse(""));
        return waits ? Set.of("quorate") : Set.of();
    }
}
