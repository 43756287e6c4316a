/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.url;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.mutation.Mutations;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MemberUrlTest {
    @ParameterizedTest
    @CsvFileSource(
            resources = "urls.tsv",
            delimiter = '\t',
            numLinesToSkip = 1,
            quoteCharacter = '\0',
            ignoreLeadingAndTrailingWhitespace = false,
            emptyValue = "",
            nullValues = "")
    void parsesUrlsLikeEtcd(String url, String text, String addressOrMessage, String isIpAddress) {
        String given = url == null ? "" : url;
        if (text.equals("refused")) {
            assertThatThrownBy(() -> MemberUrl.list(List.of(given))).hasMessage(addressOrMessage);
            return;
        }
        MemberUrl read = MemberUrl.list(List.of(given)).get(0);
        assertThat(read.text()).isEqualTo(text);
        assertThat(read.address()).isEqualTo(addressOrMessage == null ? "" : addressOrMessage);
        assertThat(IpAddresses.isIpAddress(read.host())).isEqualTo(Boolean.parseBoolean(isIpAddress));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"http://[1:2:3]:1", "http://[12345::]:1", "http://[1::2::3]:1", "http://[1:2:3:4:5:6:7:8:9]:1"})
    void refusesMalformedIpv6Addresses(String url) {
        assertThatThrownBy(() -> MemberUrl.list(List.of(url))).hasMessageContaining("invalid host: ParseAddr(");
    }

    @Test
    void refusesControlCharacters() {
        assertThatThrownBy(() -> MemberUrl.list(List.of("http://a\tb\u0001:1")))
                .hasMessage("parse \"http://a\\tb\\x01:1\": net/url: invalid control character in URL");
    }

    @Test
    void sortsByText() {
        assertThat(MemberUrl.list(List.of(" http://b:2380 ", "https://[::1]:2380", "HTTP://127.0.0.1:2380")))
                .extracting(MemberUrl::text)
                .containsExactly("http://127.0.0.1:2380", "http://b:2380", "https://[::1]:2380");
    }

    @Test
    void refusesAnEmptyList() {
        assertThatThrownBy(() -> MemberUrl.list(List.of())).hasMessage("no valid URLs given");
    }

    @ParameterizedTest
    @CsvSource({
        "http://h:2379, h, 2379",
        "http://[::1]:2379, ::1, 2379",
        "http://:2379, '', 2379",
        "http://h, h, -1",
        "http://[::1], ::1, -1",
        "http://h:, h, -1",
        "http://h:00080, h, 80",
        "http://h:99999999999, h, 65536",
    })
    void separatesHostAndPort(String url, String host, int port) {
        assertThat(MemberUrl.parse(url).host()).isEqualTo(host);
        assertThat(MemberUrl.parse(url).port()).isEqualTo(port);
    }

    @Test
    @Timeout(60)
    void throwsOnlyItsOwnExceptionForMutationsAndLongInputs() {
        Mutations mutations = new Mutations(IllegalArgumentException.class, text -> {
            MemberUrl url = MemberUrl.list(List.of(text)).get(0);
            assertThat(url.address()).contains(url.host());
            assertThat(url.port()).isBetween(-1, 65_536);
        });

        mutations.checkMutationsOf(
                "http://u:p%41@host:2379", "https://[fe80::1.2.3.4%25eth0]:1?a#b", "unix://a:0", "unixs:///a:/%2f");
        assertThat(mutations.checkLargest(1 << 17, "unix:///", "%41", "")).isTrue();
        assertThat(mutations.checkLargest(1 << 17, "http://", "a", ":1")).isTrue();
        assertThat(mutations.checkLargest(1 << 17, "http://[", "1:", "]:1")).isFalse();
    }
}
