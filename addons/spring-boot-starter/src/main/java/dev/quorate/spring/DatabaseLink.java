/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;

/** Derives the store's database URL from the application's data source. It takes no connection from that pool. */
interface DatabaseLink {
    /** Returns the URL of the next connection, which may contain a password. Called on the store's threads too. */
    String url();

    /**
     * Begins to follow the data source bean, unless it does already.
     *
     * @param refreshed whether the context is complete; otherwise the store's bean is being created
     */
    void followDataSource(BeanFactory beans, boolean refreshed);

    /** Returns the bean from which the store takes settings, if there is one yet. */
    @Nullable
    DataSource followed();

    /** Follows after the refresh, in case the store's bean is never created or the data source depends on it. */
    default void followAfterRefresh(ConfigurableApplicationContext context) {
        context.addApplicationListener((ApplicationListener<?>) event -> {
            if (event instanceof ContextRefreshedEvent && context.equals(event.getSource())) {
                followDataSource(context, true);
                DataSource bean = followed();
                if (bean != null && context.containsBean("configurationPropertiesRebinder")) {
                    NeverRefreshable.add(context, bean);
                }
            }
        });
    }
}
