/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.mock.env.MockEnvironment;

/** Which of the application's settings reach which database. Nothing connects. */
class DatabaseUrlTest {
    private static final String OWN = "jdbc:postgresql://db.invalid/shop";

    private final MockEnvironment environment = new MockEnvironment()
            .withProperty("spring.datasource.url", OWN)
            .withProperty("spring.datasource.username", "app")
            .withProperty("spring.datasource.password", "a&b +");

    private String complete(String url) {
        return DatabaseUrl.complete(url, "", "", environment);
    }

    @ParameterizedTest
    @CsvSource({
        "'', '', ?password=a%26b%20%2B&user=app",
        "'', &database-schema=s, ?database-schema=s&password=a%26b%20%2B&user=app",
        "?password=p, ?database-schema=s, ?password=p&database-schema=s&user=app",
        "?user=u, '', ?user=u&password=a%26b%20%2B",
        "'', ?user=other, ?user=other",
        "'', ?database-password-file=f, ?database-password-file=f&user=app"
    })
    void addsTheCredentialsThatTheUrlLacks(String own, String further, String expected) {
        environment.setProperty("spring.datasource.url", OWN + own);
        assertThat(complete(OWN + own + further)).isEqualTo(OWN + expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "jdbc:postgresql://other.invalid/shop",
                OWN + "2",
                OWN + "?host=other.invalid",
                OWN + "?ssl=true&port=1",
                OWN + "?socketFactory=Other"
            })
    void copiesNothingToAnotherDatabase(String url) {
        assertThat(complete(url)).isEqualTo(url);
    }

    @Test
    void followsTheSettingsOfThePool() {
        String hikari = "spring.datasource.hikari.";
        environment
                .withProperty(hikari + "jdbc-url", OWN + "2")
                .withProperty(hikari + "username", "u")
                .withProperty(hikari + "password", "p")
                .withProperty(hikari + "data-source-properties.channelBinding", "require")
                .withProperty(hikari + "data-source-properties.host", "other.invalid")
                .withProperty(hikari + "data-source-properties.cache-size", "1")
                .withProperty("spring.datasource.tomcat.connection-properties", "sslmode=require;");
        assertThat(complete(OWN)).isEqualTo(OWN);
        assertThat(complete(OWN + "2")).isEqualTo(OWN + "2?channelBinding=require&password=p&sslmode=require&user=u");
    }

    @Test
    void prefersTheUserOfTheStore() {
        assertThat(DatabaseUrl.complete(OWN, "u", "p", environment)).isEqualTo(OWN + "?password=p&user=u");
    }

    @Test
    void namesAMissingPropertyAndNoticesALaterValue() {
        MockEnvironment bare = new MockEnvironment().withProperty("quorate.url", "${spring.datasource.url}?password=p");
        QuorateProperties properties = QuorateProperties.of(bare);
        assertThatThrownBy(() -> properties.open(null, () -> properties.ssl().bundleOf(bare), null))
                .hasMessageEndingWith("quorate.url refers to spring.datasource.url, which is not set");
        assertThat(QuorateProperties.written(bare))
                .isNotEqualTo(QuorateProperties.written(bare.withProperty("spring.datasource.url", OWN)));
    }
}
