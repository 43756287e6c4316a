/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.Security;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DnsCacheTest {
    private static final String TTL = "sun.net.inetaddr.ttl";
    private static final String NEGATIVE_TTL = "sun.net.inetaddr.negative.ttl";
    private static final String SECURITY_NEGATIVE_TTL = "networkaddress.cache.negative.ttl";

    private final String original = Security.getProperty(SECURITY_NEGATIVE_TTL);

    @AfterEach
    void restore() {
        System.clearProperty(TTL);
        System.clearProperty(NEGATIVE_TTL);
        Security.setProperty(SECURITY_NEGATIVE_TTL, original);
    }

    @Test
    void shortensTheDefaultsOfTheJdk() {
        DnsCache.shorten();

        assertThat(System.getProperty(TTL)).isEqualTo("2");
        assertThat(Security.getProperty(SECURITY_NEGATIVE_TTL)).isEqualTo("2");
    }

    @Test
    void followsTheOptionsOfTheUser() {
        System.setProperty(TTL, "60");
        System.setProperty(NEGATIVE_TTL, "0");

        DnsCache.shorten();

        assertThat(System.getProperty(TTL)).isEqualTo("60");
        assertThat(Security.getProperty(SECURITY_NEGATIVE_TTL)).isEqualTo("0");
    }

    @Test
    void keepsAChangedSecurityProperty() {
        Security.setProperty(SECURITY_NEGATIVE_TTL, "5");

        DnsCache.shorten();

        assertThat(Security.getProperty(SECURITY_NEGATIVE_TTL)).isEqualTo("5");
    }
}
