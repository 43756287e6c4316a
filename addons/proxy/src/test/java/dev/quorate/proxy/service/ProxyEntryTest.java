/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class ProxyEntryTest {
    private static final String ENTRY =
            "{\"Op\":0,\"Addr\":\"127.0.0.1:23790\",\"Metadata\":\"{\\\"name\\\":\\\"host\\\"}\"}";

    @Test
    void hasTheFormatOfEtcd() throws IOException {
        ProxyEntry proxy = new ProxyEntry("127.0.0.1:23790", "host");
        assertThat(proxy.encode()).isEqualTo(ENTRY);
        assertThat(ProxyEntry.decode(ENTRY)).isEqualTo(proxy);
    }

    @Test
    void acceptsEntriesOfOtherServices() throws IOException {
        assertThat(ProxyEntry.decode("{\"Addr\":\"a:1\",\"Metadata\":{\"weight\":[1]}}"))
                .isEqualTo(new ProxyEntry("a:1", ""));
    }
}
