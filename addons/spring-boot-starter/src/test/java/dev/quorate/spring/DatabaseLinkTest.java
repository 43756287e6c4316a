/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.p6spy.engine.spy.P6DataSource;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import net.ttddyy.dsproxy.support.ProxyDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.IsolationLevelDataSourceRouter;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.util.ClassUtils;

/** Which settings of a data source bean reach the store. Nothing connects. */
@ExtendWith(OutputCaptureExtension.class)
class DatabaseLinkTest {
    private static final String URL = "jdbc:postgresql://db.invalid/shop";
    private static final String LOGIN = "password=hunter&sslmode=prefer&user=app";

    private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
    private final HikariDataSource pool = new HikariDataSource();
    private final MockEnvironment environment = new MockEnvironment()
            .withProperty("spring.datasource.url", URL)
            .withProperty("spring.datasource.username", "app")
            .withProperty("spring.datasource.password", "hunter");

    DatabaseLinkTest() {
        pool.setJdbcUrl(URL);
        pool.setUsername("app");
        pool.setPassword("hunter");
    }

    /** Sets properties of a bean, which are separated by commas. A ~ stands for the URL. */
    private static <T> T with(T bean, String settings) {
        for (String setting : settings.replace("~", URL).split(", ", -1)) {
            String[] pair = setting.split("=", 2);
            new Binder(new MapConfigurationPropertySource(Map.of(pair[0], pair[1])))
                    .bind("", Bindable.ofInstance(bean));
        }
        return bean;
    }

    private DatabaseLink link(String url) {
        environment.setProperty("quorate.url", url.replace("~", URL));
        return Objects.requireNonNull(QuorateProperties.of(environment).link(environment));
    }

    private DatabaseLink following(String url, Object bean) {
        beans.destroySingleton("pool");
        beans.registerSingleton("pool", bean);
        DatabaseLink link = link(url);
        link.followDataSource(beans, false);
        return link;
    }

    private static Map<String, String> parameters(DatabaseLink link) {
        return new JdbcSettings(link.url(), Map.of()).parameters;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            data-source-properties.sslmode=verify-full                          | sslmode  | verify-full
            jdbc-url=~?sslmode=require, data-source-properties.sslmode=disable  | sslmode  | require
            jdbc-url=jdbc:otel:p6spy:postgresql://db.invalid/shop?ssl           | sslmode  | verify-full
            password=a+b &%                                                     | password | a+b &%
            connection-init-sql=SET TIME ZONE 'UTC'; set role Owner;            | options  | -c role=owner
            connection-init-sql=SET ROLE TO "A b", jdbc-url=~?options=-c+a=b    | options  | -c a=b -c role=A\\ b
            """)
    void takesTheSettingsOfTheBean(String settings, String name, String value) {
        DatabaseLink link = following("datasource:", with(pool, settings));
        assertThat(link.url()).startsWith(URL + "?");
        assertThat(parameters(link)).containsEntry(name, value).containsEntry("user", "app");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            jdbc-url=jdbc:tc:postgresql:18:///shop?password=hunter          | "jdbc:tc:"
            jdbc-url=jdbc:aws-wrapper:postgresql://a/b?wrapperPlugins=iam   | plugin
            data-source-properties.PGHOST=other.invalid                     | chooses its server
            connection-init-sql=SELECT set_config('role','hunter',false)    | initial SQL
            connection-init-sql=SET SESSION AUTHORIZATION owner             | initial SQL
            """)
    void rejectsWhatItCannotReproduce(String settings, String cause) {
        assertThatThrownBy(() -> following("datasource:", with(pool, settings)))
                .hasMessageContaining(cause)
                .hasMessageNotContaining("hunter");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "schema=a",
                "jdbc-url=~?currentSchema=a",
                "data-source-properties.options=-c search_path=a",
                "connection-init-sql=SET search_path TO a"
            })
    void needsASchemaIfThePoolSelectsOne(String setting, CapturedOutput output) {
        with(pool, setting);
        assertThatThrownBy(() -> following("datasource:", pool)).hasMessageContaining("database-schema");
        assertThat(parameters(following("datasource:?database-schema=s", pool))).containsEntry("database-schema", "s");
        assertThat(following("~", pool).url()).isEqualTo(URL + "?password=hunter&user=app&sslmode=prefer");
        assertThat(output.getAll()).contains("share one store");
    }

    @Test
    void readsThroughWrappersButNotThroughARouter() {
        ProxyFactory subclass = new ProxyFactory(pool);
        subclass.setProxyTargetClass(true);
        HikariDataSource outer = new HikariDataSource();
        outer.setDataSource(new DriverManagerDataSource(URL, "app", "hunter"));
        for (Object bean : List.of(
                new DelegatingDataSource(pool), new ProxyFactory(pool).getProxy(), subclass.getProxy(), outer)) {
            assertThat(following("datasource:", bean).url()).isEqualTo(URL + "?" + LOGIN);
        }
        DataSource router = new DelegatingDataSource(new IsolationLevelDataSourceRouter());
        assertThatThrownBy(() -> following("datasource:", router)).hasMessageContaining("for each call");
        assertThat(following("~", router).url()).startsWith(URL + "?password=hunter&user=app");
    }

    @ParameterizedTest
    @CsvSource({
        "org.apache.tomcat.jdbc.pool.DataSource, init-s-q-l",
        "org.apache.commons.dbcp2.BasicDataSource, connection-init-sqls"
    })
    void readsTheOtherPoolsOfBoot(String type, String initialSql) throws ReflectiveOperationException {
        Object other = ClassUtils.forName(type, null).getConstructor().newInstance();
        with(other, "url=~, username=app, password=hunter, connection-properties=sslmode=require");
        with(other, initialSql + "=SET ROLE a");
        DataSource plain = (DataSource) other;
        for (DataSource bean : List.of(
                new DelegatingDataSource(plain),
                new P6DataSource(plain),
                new ProxyDataSource(new P6DataSource(plain)))) {
            assertThat(following("datasource:", bean).url())
                    .isEqualTo(URL + "?options=-c%20role%3Da&password=hunter&sslmode=require&user=app");
        }
    }

    @Test
    void readsTheDriversDataSourceAndAComputedPassword() {
        HikariDataSource computing = new HikariDataSource() {
            @Override
            public String getPassword() {
                return "token";
            }
        };
        computing.setDataSourceClassName("org.postgresql.ds.PGSimpleDataSource");
        computing.addDataSourceProperty("url", URL + "?sslmode=require&user=app");
        environment.setProperty("spring.datasource.url", URL + "?sslmode=require");
        DatabaseLink link = link("datasource:");
        assertThat(link.url()).as("of an import").contains("password=hunter");
        beans.registerSingleton("pool", computing);
        link.followDataSource(beans, false);
        assertThat(link.url()).contains("//db.invalid", "/shop?", "sslmode=require", "user=app", "password=token");
    }

    @Test
    void rejectsCodeThatMayChangeEachConnection(CapturedOutput output) {
        DataSource own = new DelegatingDataSource(pool) {
            @Override
            public Connection getConnection() throws SQLException {
                return getConnection("tenant", "token");
            }
        };
        for (DataSource bean : List.of(own, new DelegatingDataSource(own))) {
            assertThatThrownBy(() -> following("datasource:", bean)).hasMessageContaining("own getConnection");
        }
        pool.setJdbcUrl(URL + "?sslmode=require");
        assertThat(parameters(following("~", own))).containsEntry("sslmode", "require");
        assertThat(output.getAll()).contains("own getConnection");
    }

    @Test
    void choosesABeanByItsName() {
        beans.registerSingleton("other", new DriverManagerDataSource(URL + "2"));
        assertThat(following("datasource:other", pool).url()).isEqualTo(URL + "2?sslmode=prefer");
        assertThatThrownBy(() -> following("datasource:", pool)).hasMessageContaining("other,pool");
        assertThatThrownBy(() -> following("datasource:typo", pool)).hasMessageContaining("'typo'");
        assertThatThrownBy(() -> link("datasource:pool?host=a.invalid")).hasMessageContaining("only a bean's name");
    }

    @ParameterizedTest
    @CsvSource({
        "jdbc-url=~2, the server or database",
        "data-source-properties.sslmode=require, sslmode",
        "username=other, user",
        "connection-init-sql=SET ROLE a, the role or options"
    })
    void failsIfTheBeanDiffersFromThePropertiesOfAnImport(String setting, String difference) {
        DatabaseLink link = link("datasource:");
        assertThat(link.url()).isEqualTo(URL + "?" + LOGIN);
        beans.registerSingleton("pool", with(pool, setting));
        assertThatThrownBy(() -> link.followDataSource(beans, false)).hasMessageEndingWith("differs in " + difference);

        String[] pair = setting.replace("~", URL).split("=", 2);
        environment.setProperty("spring.datasource.hikari." + pair[0], pair[1]);
        DatabaseLink corrected = link("datasource:");
        String early = corrected.url();
        corrected.followDataSource(beans, false);
        assertThat(corrected.url()).isEqualTo(early);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ~                                  | ?sslmode=verify-full     | sslmode        | verify-full |
            postgres://DB.invalid:5432/shop    | ?ssl=true                | sslmode        | verify-full |
            postgres://app:own@db.invalid/shop | ?ssl=true                | password       |             |
            ~?sslmode=verify-full              | ?ssl&sslrootcert=ca      | sslrootcert    | ca          |
            ~                                  | ?sslmode=disable         | sslmode        | prefer      | sslmode
            ~?sslrootcert=ca                   | ?sslmode=require&sslrootcert=ca | sslmode |             | sslmode
            ~                                  | ?channelBinding=disable  | channelBinding |             | channelBinding
            ~?sslmode=require                  | ?sslmode=verify-full     | sslmode        | require     | sslmode
            ~?ssl=true                         | ?sslmode=require         | sslmode        | verify-full | sslmode
            ~?ssl=true                         | ?ssl&sslfactory=TrustAll | sslfactory     |             | sslfactory
            postgres://db.invalid/shop?sslmode=require | ?sslmode=require&sslfactory=Any | sslfactory | | sslfactory
            postgres://db.invalid/shop         | ?sslmode=require&sslrootcert=unused | sslrootcert | | sslrootcert
            postgres://db.invalid/shop         | ?sslEnabled=true         | sslEnabled     |             | sslEnabled
            ~                                  | ?requireAuth=gss         | requireAuth    |             | requireAuth
            ~                                  | ?user=other              | user           | app         | user
            ~                                  | ?options=-c+role=a       | options        |             | the role
            ~                                  | 2?password=other         | password       | hunter      | the server
            """)
    void aUrlNeverWeakensTlsAndWarnsOfDifferences(
            String url, String ofPool, String name, String value, String warning, CapturedOutput output) {
        pool.setJdbcUrl(URL + ofPool);
        assertThat(parameters(following(url, pool)).get(name)).isEqualTo(value);
        if (warning == null) {
            assertThat(output.getAll()).doesNotContain("DataSource bean");
        } else {
            assertThat(output.getAll())
                    .contains("DataSource bean in " + warning)
                    .doesNotContain("hunter");
        }
    }

    @Test
    void aUrlKeepsItsTlsAndPasswordWhenThePoolMovesAway() {
        DatabaseLink link = following("~", with(pool, "jdbc-url=~?sslmode=verify-full, password=second"));
        String before = link.url();
        pool.setJdbcUrl(URL + "2");
        assertThat(link.url()).isEqualTo(before).contains("verify-full", "second");
    }

    @Test
    void aUrlWarnsIfItHasConnectedWithoutTheTlsOfTheBean(CapturedOutput output) {
        DatabaseLink link = link("~");
        assertThat(link.url()).as("of an import").doesNotContain("sslmode");
        beans.registerSingleton("pool", with(pool, "jdbc-url=~?sslmode=verify-full"));
        link.followDataSource(beans, false);
        assertThat(link.url()).contains("verify-full");
        assertThat(output.getAll()).contains("open connections differ from the DataSource bean in sslmode");
    }

    @ParameterizedTest
    @ValueSource(strings = {"datasource:", "~"})
    void followsNewCredentialsUnlessItHasItsOwn(String url) {
        DatabaseLink plain = following(url, pool);
        DatabaseLink withFile = following(url + "?database-password-file=f", pool);
        environment.withProperty("quorate.user", "app").withProperty("quorate.password", "own");
        DatabaseLink withUser = following(url, pool);
        with(pool, "username=next, password=second");
        assertThat(parameters(plain)).isEqualTo(Map.of("user", "next", "password", "second", "sslmode", "prefer"));
        assertThat(parameters(withFile)).doesNotContainKey("password");
        assertThat(parameters(withUser)).isEqualTo(Map.of("user", "app", "password", "own", "sslmode", "prefer"));
    }
}
