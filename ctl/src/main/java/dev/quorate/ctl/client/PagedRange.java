/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Reads all keys of a range at one revision, in responses of limited size. Not thread-safe.
 *
 * <p>Only the server knows the size of a value before it is sent, so {@code RangeStream} comes first. Without it (etcd
 * before 3.7, the gRPC proxy), each page has as many keys as the size of the previous page suggests.
 */
@API(status = API.Status.INTERNAL)
public final class PagedRange {
    private static final long PAGE_BYTES = 2 << 20;
    private static final long PAGE_KEYS_MAX = 1000;
    /** etcd limits a response only by its number of keys. A larger one is refused, and read again in parts. */
    private static final ResponseMemory SEVERAL_KEYS = new ResponseMemory(new MemoryShare(16 << 20));

    private final Client client;
    private final boolean keysOnly;
    private final long revision;
    private final long total;
    private KeyRange rest;
    private long pageKeys = 1;
    private boolean streaming = true;
    private @Nullable RangeStream stream;

    /**
     * Selects the current revision.
     *
     * @param client client whose time limit applies to each response
     * @param range keys to read; not a single key
     * @param keysOnly whether to omit the values
     */
    public PagedRange(Client client, KeyRange range, boolean keysOnly) {
        RangeResponse counted =
                client.range(RangeRequest.builder(range).countOnly(true).build());
        this.client = client;
        this.keysOnly = keysOnly;
        this.revision = counted.header().revision();
        this.total = counted.count();
        this.rest = range;
    }

    /** Returns the revision of all keys. */
    public long revision() {
        return revision;
    }

    /**
     * Passes each key to a consumer, in key order. May be called once.
     *
     * @throws ExitException if the revision is compacted before the last key is read
     */
    public void forEach(Progress progress, Consumer<KeyValue> consumer) {
        long done = 0;
        while (done < total) {
            KeyValues page = streaming ? nextChunk() : KeyValues.EMPTY;
            if (page.isEmpty()) {
                page = nextPage();
            }
            if (page.isEmpty()) {
                throw new ExitException(
                        ExitException.FAILED,
                        "the server has sent " + done + " of the " + total + " keys of revision " + revision);
            }
            page.forEach(consumer);
            done += page.size();
            rest = new KeyRange(page.get(page.size() - 1).key().concat(KeyRange.FROM_KEY), rest.end());
            progress.update(done, total);
        }
        progress.end();
    }

    private RangeRequest request(long limit) {
        return RangeRequest.builder(rest)
                .revision(revision)
                .keysOnly(keysOnly)
                .limit(limit)
                .build();
    }

    /** Returns no keys if the stream fails. A page then changes the endpoint or the token, or reports the error. */
    private KeyValues nextChunk() {
        try {
            if (stream == null) {
                stream = client.kv(kv -> kv.within(SEVERAL_KEYS).rangeStream(request(0)));
            }
            RangeResponse chunk = client.read(stream::next);
            if (chunk != null && !chunk.kvs().isEmpty()) {
                return chunk.kvs();
            }
            streaming = false;
        } catch (EtcdException e) {
            if (e.is(EtcdError.CONTEXT_CANCELED) || e.is(EtcdError.CONTEXT_DEADLINE_EXCEEDED)) {
                throw e;
            }
            streaming = e.code() != StatusCode.UNIMPLEMENTED && e.code() != StatusCode.RESOURCE_EXHAUSTED;
        }
        if (stream != null) {
            stream.close();
            stream = null;
        }
        return KeyValues.EMPTY;
    }

    private KeyValues nextPage() {
        while (true) {
            try {
                ResponseMemory memory = pageKeys == 1 ? ResponseMemory.UNLIMITED : SEVERAL_KEYS;
                KeyValues page = client.kv(kv -> kv.within(memory).range(request(pageKeys)))
                        .kvs();
                long fitting =
                        PAGE_BYTES * page.size() / Math.max(1, page.packed().length());
                pageKeys = Math.max(1, Math.min(fitting, Math.min(2 * pageKeys, PAGE_KEYS_MAX)));
                return page;
            } catch (EtcdException e) {
                if (e.is(EtcdError.COMPACTED)) {
                    throw new ExitException(
                            ExitException.FAILED,
                            ErrorText.of(e) + ": revision " + revision + " was compacted before all its keys were"
                                    + " read; run the command again, or let the cluster keep more revisions");
                } else if (e.code() != StatusCode.RESOURCE_EXHAUSTED || pageKeys == 1) {
                    throw e;
                }
                pageKeys /= 2;
            }
        }
    }
}
