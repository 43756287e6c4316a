/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.discovery;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.discovery.DiscoverySettings;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ClientSettings;
import dev.quorate.ctl.client.KvCalls;
import dev.quorate.ctl.client.Watcher;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.io.Timer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registry in the keys of an etcd cluster. Connects with the first request. Not thread-safe. */
final class V3Registry implements Registry {
    private static final Logger LOG = LoggerFactory.getLogger(V3Registry.class);
    private static final String PREFIX = "/_etcd/registry/";

    private final ClientSettings settings;
    private final Duration requestTimeout;
    private final Timer timer;
    private final String directory;
    private @Nullable Client client;
    private long revision;

    private V3Registry(ClientSettings settings, Duration requestTimeout, Timer timer, String token) {
        this.settings = settings;
        this.requestTimeout = requestTimeout;
        this.timer = timer;
        this.directory = directoryOf(token);
    }

    /** Joins the prefix and a token as a path, as etcd does: without empty names, and with dots resolved. */
    static String directoryOf(String token) {
        Deque<String> names = new ArrayDeque<>();
        for (String name : (PREFIX + token).split("/", -1)) {
            if (name.equals("..")) {
                names.pollLast();
            } else if (!name.isEmpty() && !name.equals(".")) {
                names.add("/" + name);
            }
        }
        return String.join("", names);
    }

    static V3Registry open(DiscoverySettings settings, Timer timer) {
        DiscoverySettings.ClientSettings client = settings.client();
        DiscoverySettings.Certificates tls = client.tls();
        String[] user = client.password().isEmpty()
                ? client.user().split(":", 2)
                : new String[] {client.user(), client.password()};
        return new V3Registry(
                new ClientSettings(
                        settings.endpoints(),
                        new ClientSettings.Certificates(
                                tls.cert(), tls.key(), tls.authorities(), "", tls.insecure(), tls.skipVerify()),
                        new ClientSettings.Credentials(user[0], user.length > 1 ? user[1] : "", ""),
                        client.dialTimeout().toNanos(),
                        client.keepAliveTime().toNanos(),
                        client.keepAliveTimeout().toNanos(),
                        ClientSettings.Sizes.DEFAULT),
                client.requestTimeout(),
                timer,
                settings.token());
    }

    @Override
    public int size() throws IOException {
        RangeResponse found = call(kv -> kv.range(RangeRequest.of(Bytes.utf8(directory + "/_config/size"))));
        if (found.kvs().isEmpty()) {
            throw new IOException("discovery: size key not found");
        }
        String size = found.kvs().get(0).value().toUtf8();
        if (!size.matches("[1-9][0-9]{0,8}")) {
            throw new IOException("discovery: size key is bad");
        }
        return Integer.parseInt(size);
    }

    private KeyRange members() {
        return KeyRange.prefix(Bytes.utf8(directory + "/members"));
    }

    @Override
    public List<Entry> entries() throws IOException {
        RangeResponse found = call(kv -> kv.range(RangeRequest.of(members())));
        revision = found.header().revision();
        return found.kvs().stream()
                .map(key -> {
                    String name = key.key().toUtf8();
                    return new Entry(
                            name.substring(name.lastIndexOf('/') + 1),
                            key.value().toUtf8().strip(),
                            key.createRevision());
                })
                .filter(entry -> entry.value().contains("="))
                .sorted(Comparator.comparing(Entry::createdIndex))
                .toList();
    }

    @Override
    public void register(String id, String value) throws IOException {
        call(kv -> kv.put(PutRequest.of(Bytes.utf8(directory + "/members/" + id), Bytes.utf8(value))));
    }

    @Override
    public void awaitChange() throws IOException {
        try (Watcher watcher =
                new Watcher(connected(), WatchCreateRequest.of(members()).from(revision + 1), false)) {
            WatchResponse response = watcher.next();
            if (response.canceled()) {
                throw new UnavailableException("the watch was canceled: "
                        + (response.compactRevision() > 0 ? "its revision is compacted" : response.cancelReason()));
            }
        } catch (EtcdException e) {
            throw new UnavailableException(e);
        }
    }

    private Client connected() throws IOException {
        Client known = client;
        if (known == null) {
            try {
                known = Client.create(settings, timer, LOG::warn);
            } catch (EtcdException e) {
                throw new UnavailableException(e);
            }
            client = known;
        }
        return known;
    }

    /** Performs a call. As in etcd, every failure is retried. */
    private <T> T call(Function<KvCalls, T> request) throws IOException {
        Client limited = connected().within(Deadline.after(timer, requestTimeout.toNanos()));
        try {
            return request.apply(new KvCalls(limited));
        } catch (EtcdException e) {
            throw new UnavailableException(e);
        }
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
    }
}
