/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.migrate.live.V2Client;
import dev.quorate.migrate.live.V2Client.Request;
import dev.quorate.migrate.live.V2Client.Response;
import dev.quorate.tests.migration.V2Tree.Change;
import dev.quorate.tests.migration.V2Tree.Node;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;

/** A new server of real etcd. Each write also checks that the model behaves like it. */
final class EtcdSource implements Source {
    private final String url;
    private final V2Client client;
    private final V2Tree tree;

    EtcdSource(String url) {
        this.url = url;
        this.client = new V2Client(List.of(URI.create(url)), null, null);
        this.tree = new V2Tree(index());
    }

    private Response send(Request request) {
        try {
            return client.send(request.limit(Duration.ofMinutes(1)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private long index() {
        return Long.parseLong(send(new Request("GET", Bytes.EMPTY)).headers().get("X-Etcd-Index"));
    }

    @Override
    public String url() {
        return url;
    }

    @Override
    public V2Tree tree() {
        return tree;
    }

    @Override
    public boolean write(Change change) {
        Node old = tree.nodes.get(change.path());
        if (change.action().equals("update") && old != null && (old.value() == null) != (change.value() == null)) {
            return false; // the request cannot state the kind of node that it expects
        }
        Bytes key = Bytes.utf8(change.path());
        Request request = switch (change.action()) {
            case "set" -> new Request("PUT", key);
            case "update" -> new Request("PUT", key).query("prevExist", "true");
            case "refresh" -> new Request("PUT", key).query("prevExist", "true").query("refresh", "true");
            case "compareAndDelete" ->
                new Request("DELETE", key).query("prevIndex", Long.toString(old == null ? 1 : old.modified()));
            default -> new Request("DELETE", key).query("recursive", "true"); // also in place of an expiry
        };
        if (change.value() != null) {
            request.form("value", change.value());
        } else if (change.action().equals("set") || change.action().equals("update")) {
            request.form("dir", "true");
        }
        if (change.ttl() > 0) {
            request.form("ttl", Long.toString(change.ttl()));
        }
        Response response = send(request);
        boolean accepted = tree.apply(change);
        assertThat(response.status() < 300)
                .as("%s: %s", change, response.body().toUtf8())
                .isEqualTo(accepted);
        assertThat(index()).as("index after %s", change).isEqualTo(tree.index);
        return accepted;
    }
}
