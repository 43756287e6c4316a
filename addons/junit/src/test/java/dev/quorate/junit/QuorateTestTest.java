/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@QuorateTest(settings = QuorateTestTest.STEADY)
class QuorateTestTest {
    /** An election on a machine that stalls could fail a write. */
    static final String STEADY = "election-timeout=10000";

    /** Under emulation, the first connection of a JVM takes longer than the default timeout. */
    private static QuorateBuilder client(String url) {
        return Quorate.builder(url).timeLimit(Duration.ofMinutes(2));
    }

    @BeforeEach
    void prepare(Quorate store) {
        assertThat(store.put("outer", "1"))
                .as("the first revision of a new store")
                .isEqualTo(2);
    }

    @AfterEach
    void inspect(Quorate store) {
        assertThat(store.get("outer")).isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b"})
    void givesEachInvocationANewStore(String key, Quorate store, Quorate same) {
        store.put(key, "");

        assertThat(same).isSameAs(store);
        assertThat(store.list("").map(Entry::key)).containsExactly(key, "outer");
    }

    @Test
    void opensNoPortUnlessAsked(Quorate store) {
        assertThat(store.services()
                        .cluster()
                        .memberList(false)
                        .join()
                        .members()
                        .get(0)
                        .clientUrls())
                .noneMatch(url -> url.contains("127.0.0.1"));
    }

    @Test
    void servesTheSameStoreAtTheEndpoint(@Endpoint URI endpoint) {
        try (Quorate remote = client(endpoint.toString()).open()) {
            assertThat(remote.get("outer")).isPresent();
        }
    }

    @Test
    @Tag("slow")
    void keepsTheEndpointsOfAClusterAcrossRestarts(
            @Members(3) TestCluster cluster, @Endpoint List<URI> all, @Endpoint String text) {
        TestMember member = cluster.members().get(1);
        cluster.restart(member);

        assertThat(all).doesNotHaveDuplicates().hasSize(3).element(1).isEqualTo(member.endpoint());
        for (String url : List.of(text, all.get(1).toString())) {
            try (Quorate remote = client(url).open()) {
                assertThat(remote.get("outer")).isPresent();
            }
        }
    }

    @Test
    @QuorateTest(
            tls = true,
            users = {
                @QuorateTest.User(name = "ada", password = "secret", prefix = "out"),
                @QuorateTest.User(name = "root", password = "top")
            })
    @Tag("slow")
    void servesTlsAndUsers(@Endpoint URI endpoint, TestCertificate certificate) throws IOException {
        String url = endpoint.toString();
        try (Quorate ada = client(url)
                        .trust(certificate.file())
                        .user("ada", "secret")
                        .open();
                Quorate root = client(url)
                        .trust(certificate.trustManager())
                        .user("root", "top")
                        .open();
                Quorate anonymous = client(url).trust(certificate.file()).open()) {
            assertThat(ada.get("outer")).isPresent();
            assertThatThrownBy(() -> ada.get("other")).hasMessageContaining("permission denied");
            assertThatThrownBy(() -> anonymous.get("outer")).hasMessageContaining("user name is empty");
            assertThat(root.services().auth().userList().join().names()).containsExactly("ada", "root");
        }
        try (var socket = (javax.net.ssl.SSLSocket)
                certificate.sslContext().getSocketFactory().createSocket(endpoint.getHost(), endpoint.getPort())) {
            socket.setSoTimeout(60_000);
            assertThat(socket.getSession().getPeerCertificates())
                    .containsExactly(certificate.trustManager().getAcceptedIssuers());
        }
    }

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    @QuorateTest(settings = {STEADY, "max-request-bytes=1000"})
    class Inner {
        @BeforeEach
        void prepare(@Members(2) TestCluster cluster) {
            assertThat(cluster.client().put("inner", "2")).isEqualTo(3);
        }

        @RepeatedTest(2)
        void sharesTheStoreWithAllMethodsAroundIt(Quorate store) {
            assertThat(store.list("").map(Entry::key)).containsExactly("inner", "outer");
            assertThat(store.services().cluster().memberList(true).join().members())
                    .hasSize(2);
            assertThatThrownBy(() -> store.put("large", "x".repeat(2000))).hasMessageContaining("too large");
        }
    }
}
