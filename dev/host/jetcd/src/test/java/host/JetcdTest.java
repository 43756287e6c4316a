/* SPDX-License-Identifier: Apache-2.0 */
package host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.quorate.junit.Endpoint;
import dev.quorate.junit.QuorateTest;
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
import org.junit.jupiter.api.Timeout;

@QuorateTest
@Timeout(600)
class JetcdTest {
    private static final ByteSequence KEY = ByteSequence.from("key", UTF_8);
    private static final ByteSequence VALUE = ByteSequence.from("value", UTF_8);

    @Test
    void putsGetsAndWatches(@Endpoint URI endpoint) throws Exception {
        BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
        try (Client client = Client.builder().endpoints(endpoint).build()) {
            long revision = client.getKVClient().put(KEY, VALUE).get().getHeader().getRevision();
            assertEquals(VALUE, client.getKVClient().get(KEY).get().getKvs().get(0).getValue());

            WatchOption sincePut = WatchOption.builder().withRevision(revision).build();
            try (Watch.Watcher watcher = client.getWatchClient().watch(KEY, sincePut, response -> events.addAll(response.getEvents()))) {
                assertEquals(VALUE, events.take().getKeyValue().getValue());
                client.getKVClient().delete(KEY).get();
                assertEquals(WatchEvent.EventType.DELETE, events.take().getEventType());
            }
        }
    }

    @Test
    void renewsAndRevokesALease(@Endpoint URI endpoint) throws Exception {
        try (Client client = Client.builder().endpoints(endpoint).build()) {
            long lease = client.getLeaseClient().grant(3600).get().getID();
            client.getKVClient().put(KEY, VALUE, PutOption.builder().withLeaseId(lease).build()).get();
            assertEquals(3600, client.getLeaseClient().keepAliveOnce(lease).get().getTTL());
            assertEquals(1, client.getKVClient().get(KEY).get().getCount());

            client.getLeaseClient().revoke(lease).get();
            assertEquals(0, client.getKVClient().get(KEY).get().getCount());
        }
    }
}
