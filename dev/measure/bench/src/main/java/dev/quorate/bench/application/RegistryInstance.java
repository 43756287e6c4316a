/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench.application;

import com.zaxxer.hikari.HikariDataSource;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.Lock;
import org.springframework.core.io.ClassPathResource;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** An instance that uses Spring Integration's lock table, with the defaults of that library and of its pool. */
record RegistryInstance(JdbcLockRegistry registry) implements Locking {
    static void createTables(String url) {
        new ResourceDatabasePopulator(
                        new ClassPathResource("org/springframework/integration/jdbc/schema-postgresql.sql"))
                .execute(new DriverManagerDataSource(url));
    }

    static Locking connect(String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        DefaultLockRepository table = new DefaultLockRepository(pool);
        table.setTransactionManager(new DataSourceTransactionManager(pool));
        table.afterPropertiesSet();
        table.afterSingletonsInstantiated();
        return new RegistryInstance(new JdbcLockRegistry(table));
    }

    @Override
    public Callable<AutoCloseable> lock(String name) {
        Lock lock = registry.obtain(name);
        return () -> {
            lock.lockInterruptibly();
            return lock::unlock;
        };
    }
}
