/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.mutation.Mutations;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class EndpointTest {
    @Test
    void readsAddressesWithAndWithoutScheme() throws IOException {
        assertThat(Endpoint.parse("127.0.0.1:2379"))
                .isEqualTo(new Endpoint("127.0.0.1:2379", "127.0.0.1", 2379, "", Endpoint.Security.IF_CONFIGURED));
        assertThat(Endpoint.parse("https://[::1]:2379/").authority()).isEqualTo("[::1]:2379");
        assertThat(Endpoint.parse("http://h:1").security()).isEqualTo(Endpoint.Security.NONE);
        assertThat(Endpoint.parse("unix:///run/etcd.sock").socket()).isEqualTo("/run/etcd.sock");
        assertThat(Endpoint.parse("unixs:local.sock").security()).isEqualTo(Endpoint.Security.REQUIRED);
    }

    @Test
    void namesServersOfSocketFilesWithoutPort() throws IOException {
        assertThat(Endpoint.parse("unixs://localhost:20000").serverName()).isEqualTo("localhost");
        assertThat(Endpoint.parse("unixs:///run/etcd.sock").serverName()).isEqualTo("etcd.sock");
        assertThat(Endpoint.parse("https://[::1]:2379").serverName()).isEqualTo("::1");
    }

    @Test
    void refusesAddressesWithoutPort() {
        assertThatThrownBy(() -> Endpoint.parse("localhost")).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> Endpoint.parse("[::1]")).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> Endpoint.parse("localhost:0")).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> Endpoint.parse("ftp://localhost:1")).isInstanceOf(IOException.class);
    }

    @Test
    void parsesOrRefusesMutatedEndpoints() {
        new Mutations(
                        IOException.class,
                        text -> assertThat(Endpoint.parse(text).port()).isBetween(0, 0xFFFF))
                .checkMutationsOf("https://[::1]:2379/a", "host:1", "unix:///a/b", "unixs:a:0");
    }

    @Test
    void refusesASocketWithAnInvalidPath() {
        assertThatIOException().isThrownBy(() -> Endpoint.parse("unix:///a\0")).withMessageEndingWith("invalid path");
    }
}
