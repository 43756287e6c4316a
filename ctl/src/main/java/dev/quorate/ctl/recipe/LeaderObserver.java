/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.KvCalls;
import dev.quorate.ctl.client.Watcher;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.print.Display;
import dev.quorate.ctl.print.KvReports;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Prints the leaders of an election. One thread runs it; any thread may close it. */
final class LeaderObserver implements AutoCloseable {
    private final Client client;
    private final KeyRange keys;
    private final Display display;
    private @Nullable Watcher watcher;
    private boolean closed;

    LeaderObserver(Client client, Bytes name, Display display) {
        this.client = client;
        this.keys = KeyRange.prefix(name.concat(Bytes.utf8("/")));
        this.display = display;
    }

    void run() {
        RangeRequest oldest = RangeRequest.builder(keys)
                .sort(SortTarget.CREATE, SortOrder.ASCEND)
                .limit(1)
                .build();
        try {
            while (!isClosed()) {
                RangeResponse response = new KvCalls(client).range(oldest);
                if (response.kvs().isEmpty()) {
                    follow(WatchCreateRequest.of(keys).from(response.header().revision() + 1), false);
                } else {
                    KeyValue leader = response.kvs().get(0);
                    show(response.header(), leader);
                    follow(
                            WatchCreateRequest.of(KeyRange.single(leader.key()))
                                    .from(response.header().revision() + 1),
                            true);
                }
            }
        } catch (EtcdException e) {
            if (!isClosed()) {
                throw new ExitException(ExitException.FAILED, "elect: observer lost");
            }
        }
    }

    /** Waits for the next leader: the first event of the prefix, or the deletion of the key of the current leader. */
    private void follow(WatchCreateRequest request, boolean leader) {
        try (Watcher events = open(request)) {
            while (true) {
                WatchResponse response = events.next();
                if (response.canceled()) {
                    return;
                }
                for (Event event : response.events()) {
                    if (!leader || event.type() == EventType.DELETE) {
                        return;
                    }
                    show(response.header(), event.kv()); // the same leader has proclaimed a new value
                }
            }
        }
    }

    private void show(ResponseHeader header, KeyValue leader) {
        display.show(KvReports.of(new RangeResponse(header, KeyValues.of(List.of(leader)), false, 0)));
    }

    private synchronized Watcher open(WatchCreateRequest request) {
        if (closed) {
            throw EtcdError.CONTEXT_CANCELED.exception();
        }
        Watcher opened = new Watcher(client, request, false);
        watcher = opened;
        return opened;
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (watcher != null) {
            watcher.close();
        }
    }
}
