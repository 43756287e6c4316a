/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import org.junit.jupiter.api.Test;

class AddressTextTest {
    @Test
    void printsEachKindOfAddress() {
        assertThat(AddressText.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), 80)))
                .isEqualTo("127.0.0.1:80");
        assertThat(AddressText.of(new InetSocketAddress("1:2:3:4:5:6:7:8", 80))).isEqualTo("[1:2:3:4:5:6:7:8]:80");
        assertThat(AddressText.of(InetSocketAddress.createUnresolved("member", 80)))
                .isEqualTo("member:80");
        assertThat(AddressText.of(UnixDomainSocketAddress.of("client.sock"))).isEqualTo("client.sock");
        assertThat(AddressText.of(null)).isEmpty();
    }
}
