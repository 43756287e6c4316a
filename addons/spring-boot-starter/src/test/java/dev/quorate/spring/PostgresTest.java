/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.quorate.Quorate;
import dev.quorate.log.postgres.TestPostgres;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.flyway.autoconfigure.FlywayAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceProperties;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.ClassPathResource;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Applications on a real PostgreSQL, each with a pool of two connections and autocommit off. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class PostgresTest {
    private static final String IMPORT = "--spring.config.import=optional:quorate:shop";
    private static final String OWNER = "SELECT nspowner::regrole FROM pg_namespace WHERE nspname = 'quorate'";
    private static final String CONNECTIONS =
            " FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'quorate'";

    private final TestPostgres.Database database = TestPostgres.shared().createDatabase();

    @TempDir
    Path migrations;

    /** This bean asks for the store before Spring would otherwise run Flyway. */
    @ImportAutoConfiguration({
        QuorateAutoConfiguration.class,
        QuorateServicesAutoConfiguration.class,
        QuorateShedLockAutoConfiguration.class,
        QuorateDiscoveryAutoConfiguration.class,
        DataSourceAutoConfiguration.class,
        DataSourceTransactionManagerAutoConfiguration.class,
        TransactionAutoConfiguration.class,
        FlywayAutoConfiguration.class
    })
    static class Shop {
        private final Quorate store;
        private final JdbcTemplate jdbc;

        Shop(Quorate store, DataSource pool) {
            this.store = store;
            jdbc = new JdbcTemplate(pool);
        }

        @Transactional
        void orderAndFail(Runnable work) {
            assertThat(TransactionSynchronizationManager.isActualTransactionActive())
                    .isTrue();
            jdbc.update("INSERT INTO orders VALUES (1)");
            store.put("order", "1");
            work.run();
            throw new IllegalStateException("rolled back");
        }
    }

    private ConfigurableApplicationContext start(String... arguments) {
        return application(Shop.class).run(arguments);
    }

    private SpringApplicationBuilder application(Class<?>... sources) {
        return new SpringApplicationBuilder(sources)
                .properties(
                        "spring.main.banner-mode=off",
                        "spring.datasource.url=jdbc:postgresql://127.0.0.1:" + database.port() + "/" + database.name(),
                        "spring.datasource.username=" + database.user(),
                        "spring.datasource.password=" + TestPostgres.PASSWORD,
                        "spring.datasource.hikari.maximum-pool-size=2",
                        "spring.datasource.hikari.auto-commit=false",
                        "spring.flyway.user=" + database.user(),
                        "spring.flyway.password=" + TestPostgres.PASSWORD,
                        "spring.flyway.locations=filesystem:" + migrations,
                        "quorate.url=datasource:",
                        "quorate.time-limit=2m",
                        "quorate.ttl=1h",
                        "quorate.shedlock.enabled=true");
    }

    @Test
    void anImportLogsTheWarningsOfItsUrl(CapturedOutput output) {
        LoggingSystem.get(getClass().getClassLoader()).cleanUp(); // as in a new JVM
        start(IMPORT, "--spring.datasource.hikari.data-source-properties.sslrootcert=unused")
                .close();
        assertThat(output.getAll()).contains("sslrootcert has no effect");
    }

    private void addTheShippedFiles() throws IOException {
        addMigration("V1__quorate.sql", "schema.sql");
        addMigration("V3__quorate_format_2.sql", "upgrade-2.sql");
    }

    private void addMigration(String name, String resource) throws IOException {
        Files.writeString(
                migrations.resolve(name),
                new ClassPathResource("dev/quorate/log/postgres/" + resource)
                        .getContentAsString(StandardCharsets.UTF_8));
    }

    private static Lock lock(ConfigurableApplicationContext context) {
        return context.getBean(LockRegistry.class).obtain("order");
    }

    private static boolean takesTheJob(ConfigurableApplicationContext context) {
        return context.getBean(LockProvider.class)
                .lock(new LockConfiguration(Instant.now(), "job", Duration.ofHours(1), Duration.ZERO))
                .isPresent();
    }

    @AfterEach
    void leavesNoConnectionAndLogsNoPassword(CapturedOutput output) {
        database.as("postgres").await("SELECT count(*) = 0" + CONNECTIONS);
        assertThat(output.getAll()).doesNotContain(TestPostgres.PASSWORD);
    }

    @Test
    void keepsLocksAndWritesOutOfTheTransactionAndThePool() throws Exception {
        Files.writeString(migrations.resolve("V1__orders.sql"), "CREATE TABLE orders (id int)");
        try (ConfigurableApplicationContext other = start()) {
            try (ConfigurableApplicationContext context = start();
                    Connection taken = context.getBean(DataSource.class).getConnection()) {
                assertThat(taken.getAutoCommit()).isFalse();
                // The transaction takes the pool's last connection.
                assertThatThrownBy(() -> context.getBean(Shop.class).orderAndFail(() -> {
                            assertThat(lock(context).tryLock()).isTrue();
                            assertThat(takesTheJob(context)).isTrue();
                            assertThat(lock(other).tryLock()).isFalse();
                        }))
                        .hasMessage("rolled back");
                assertThat(database.sql("SELECT count(*) FROM orders")).isEqualTo("0");
                assertThat(other.getBean(Quorate.class).get("order")).isPresent();
                assertThat(lock(other).tryLock()).isFalse();
                assertThat(takesTheJob(other)).isFalse();
            }
            assertThat(lock(other).tryLock()).as("released at the shutdown").isTrue();
        }
    }

    @Test
    void startsAfterFlywayAsARoleThatCannotCreateTheSchema(CapturedOutput output) throws IOException {
        String role = TestPostgres.shared().createRole();
        addTheShippedFiles();
        Files.writeString(migrations.resolve("V2__grants.sql"), """
                GRANT USAGE ON SCHEMA quorate TO app;
                GRANT SELECT, INSERT, DELETE ON ALL TABLES IN SCHEMA quorate TO app;
                """.replace("app", role));
        String user = "--spring.datasource.username=" + role;
        assertThatThrownBy(() -> start(user, IMPORT).close()).hasMessageContaining("permission denied");
        assertThat(output.getAll()).contains("once without the import");
        try (ConfigurableApplicationContext context = start(user)) {
            context.getBean(Quorate.class).put("shop/size", "2");
            assertThat(database.sql("SELECT format FROM quorate.store")).isEqualTo("2");
            assertThat(Objects.requireNonNull(
                                    context.getBean(HealthIndicator.class).health())
                            .getStatus())
                    .isEqualTo(Status.UP);
            assertThat(context.getBean(QuorateProperties.class).url()).doesNotContain(TestPostgres.PASSWORD);
        }
        try (ConfigurableApplicationContext context = start(user, IMPORT)) {
            assertThat(context.getEnvironment().getProperty("size")).isEqualTo("2");
        }
    }

    @Test
    void importsBeforeFlywayAndKeepsThatInstance() throws Exception {
        addTheShippedFiles();
        try (ConfigurableApplicationContext context = start(
                IMPORT,
                "--spring.application.name=shop",
                "--quorate.discovery.enabled=true",
                "--quorate.discovery.host=127.0.0.1",
                "--quorate.discovery.port=8080",
                "--quorate.discovery.shutdown-delay=0s")) {
            assertThat(database.sql("SELECT bool_and(success) FROM flyway_schema_history"))
                    .isEqualTo("t");
            assertThat(Integer.parseInt(database.sql("SELECT count(*)" + CONNECTIONS)))
                    .isBetween(1, 4);
            try (Quorate other = Quorate.open(database.url())) {
                other.put("shop/size", "3");
            }
            Conditions.await(() -> Objects.equals(context.getEnvironment().getProperty("size"), "3"));
            Conditions.await(() ->
                    context.getBean(DiscoveryClient.class).getInstances("shop").size() == 1);
        }
    }

    @ImportAutoConfiguration({QuorateAutoConfiguration.class, DataSourceAutoConfiguration.class})
    static class Plain {}

    /** The bean that a service connection and Docker Compose define. */
    private record Details(String getJdbcUrl, String getUsername, String getPassword)
            implements JdbcConnectionDetails {}

    private SpringApplicationBuilder connectedTo(TestPostgres.Database other, String parameters) {
        String url = "jdbc:postgresql://127.0.0.1:" + other.port() + "/" + other.name() + parameters;
        return application(Plain.class)
                .initializers(context -> context.getBeanFactory()
                        .registerSingleton("details", new Details(url, other.user(), TestPostgres.PASSWORD)));
    }

    @Test
    void followsAServiceConnectionWithoutStartingThePool() {
        TestPostgres.Database container = TestPostgres.shared().createDatabase();
        try (ConfigurableApplicationContext context = connectedTo(container, "").run()) {
            assertThat(context.getBean(HikariDataSource.class).isRunning()).isFalse();
        }
        assertThat(container.sql(OWNER)).isEqualTo(container.user());
        assertThat(database.sql(OWNER)).isEmpty();
        for (String lazy : List.of("false", "true")) {
            assertThatThrownBy(() -> connectedTo(container, "")
                            .run(IMPORT, "--spring.main.lazy-initialization=" + lazy)
                            .close())
                    .hasStackTraceContaining("differs in the server or database");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"datasource:", "${spring.datasource.url}"})
    void requiresTlsIfTheBeanDoes(String url) {
        assertThatThrownBy(() -> connectedTo(database, "?sslmode=require")
                        .run("--quorate.url=" + url)
                        .close())
                .hasStackTraceContaining("does not support SSL");
        assertThat(database.sql(OWNER)).isEmpty();
    }

    @Test
    void createsTheSchemaAsTheRoleOfThePool() {
        String login = TestPostgres.shared().createRole();
        database.as("postgres").sql("GRANT " + database.user() + " TO " + login);
        application(Plain.class)
                .run(
                        "--spring.datasource.username=" + login,
                        "--spring.datasource.hikari.connection-init-sql=SET ROLE " + database.user())
                .close();
        assertThat(database.sql(OWNER)).isEqualTo(database.user());
    }

    @ParameterizedTest
    @ValueSource(strings = {"--quorate.url=datasource:", "--quorate.url=${spring.datasource.url}", IMPORT})
    void reconnectsWithARotatedPassword(String argument) {
        try (ConfigurableApplicationContext context = application(Plain.class).run(argument)) {
            survivesARotation(context);
        }
    }

    static class PoolFromStore {
        @Bean
        HikariDataSource pool(Quorate store, DataSourceProperties properties) {
            assertThat(store.get("pool/size")).isEmpty();
            return properties
                    .initializeDataSourceBuilder()
                    .type(HikariDataSource.class)
                    .build();
        }
    }

    @Test
    void aUrlAlsoFollowsAPoolThatDependsOnTheStore() {
        try (ConfigurableApplicationContext context =
                application(PoolFromStore.class, Plain.class).run("--quorate.url=${spring.datasource.url}")) {
            survivesARotation(context);
        }
    }

    private void survivesARotation(ConfigurableApplicationContext context) {
        String password = TestPostgres.PASSWORD + "2";
        database.sql("ALTER ROLE CURRENT_USER PASSWORD '" + password + "'");
        context.getBean(HikariDataSource.class).setPassword(password);
        database.as("postgres").sql("SELECT count(pg_terminate_backend(pid, 60000))" + CONNECTIONS);
        assertThat(context.getBean(Quorate.class).get("order")).isEmpty();
    }

    @Test
    void passesAnyPasswordAndTheDriverProperties(CapturedOutput output) {
        String role = TestPostgres.shared().createRole();
        String password = TestPostgres.PASSWORD + " +%&@?a-b=ü";
        database.as("postgres")
                .sql("ALTER ROLE " + role + " PASSWORD '" + password + "'; GRANT " + database.user() + " TO " + role);
        String user = "--spring.datasource.username=" + role;
        assertThatThrownBy(() -> start(user, IMPORT).close()).hasStackTraceContaining("password authentication failed");
        assertThat(output.getAll()).contains("password authentication failed").doesNotContain("before Flyway");
        start(
                        user,
                        "--spring.datasource.password=" + password,
                        "--spring.datasource.hikari.data-source-properties.options=-c role=" + database.user(),
                        "--quorate.url=${spring.datasource.url}?database-schema=locks")
                .close();
        assertThat(database.sql("SELECT nspowner::regrole FROM pg_namespace WHERE nspname = 'locks'"))
                .isEqualTo(database.user());
    }
}
