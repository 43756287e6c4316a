/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.quorate.Quorate;
import dev.quorate.junit.Endpoint;
import dev.quorate.junit.QuorateTest;
import dev.quorate.junit.TestCertificate;
import dev.quorate.junit.TestCluster;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import java.net.URI;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

@QuorateTest(settings = "election-timeout=10000")               // for a build machine that stalls
class JetcdTest {
    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    @Test
    void writesWithJetcd(@Endpoint URI endpoint, Quorate store) throws Exception {
        try (Client client = Client.builder().endpoints(endpoint).build()) {
            client.getKVClient().put(bytes("greeting"), bytes("hello")).get();
        }
        assertEquals("hello", store.get("greeting").orElseThrow().text());
    }

    @Test
    @QuorateTest(tls = true, users = @QuorateTest.User(name = "shop", password = "secret", prefix = "shop/"))
    void logsInOverTls(@Endpoint URI endpoint, TestCertificate certificate) throws Exception {
        try (Client client = Client.builder()
                .endpoints(endpoint)
                .sslContext(tls -> tls.trustManager(certificate.file().toFile()))
                .authority("localhost")
                .user(bytes("shop"))
                .password(bytes("secret"))
                .build()) {
            assertEquals(0, client.getKVClient().get(bytes("shop/tea")).get().getCount());
        }
    }

    @Test
    void seesALeaseExpire(@Endpoint URI endpoint, TestCluster cluster) throws Exception {
        BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
        ByteSequence key = bytes("services/a");
        try (Client client = Client.builder().endpoints(endpoint).build()) {
            long lease = client.getLeaseClient().grant(3600).get().getID();
            PutOption leased = PutOption.builder().withLeaseId(lease).build();
            long revision = client.getKVClient().put(key, bytes("up"), leased).get().getHeader().getRevision();
            assertEquals(3600, client.getLeaseClient().keepAliveOnce(lease).get().getTTL());

            WatchOption sincePut = WatchOption.builder().withRevision(revision).build();
            try (Watch.Watcher watcher = client.getWatchClient().watch(key, sincePut, response -> events.addAll(response.getEvents()))) {
                assertEquals(WatchEvent.EventType.PUT, events.take().getEventType());
                cluster.expire(lease);
                assertEquals(WatchEvent.EventType.DELETE, events.take().getEventType());
            }
        }
    }
}
