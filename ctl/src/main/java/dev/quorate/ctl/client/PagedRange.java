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
import java.util.Iterator;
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
    private final long clusterId;
    private final boolean past;
    private Iterator<KeyValue> page = KeyValues.EMPTY.iterator();
    private long received;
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
        this(client, range, keysOnly, 0);
    }

    /** Selects a revision; 0 for the current one. Throws {@link ExitException} if it is compacted. */
    public PagedRange(Client client, KeyRange range, boolean keysOnly, long revision) {
        RangeResponse counted;
        try {
            counted = client.range(RangeRequest.builder(range)
                    .revision(revision)
                    .countOnly(true)
                    .build());
        } catch (EtcdException e) {
            throw e.is(EtcdError.COMPACTED) ? compacted(e, revision, true) : e;
        }
        this.client = client;
        this.keysOnly = keysOnly;
        this.revision = revision == 0 ? counted.header().revision() : revision;
        this.past = revision != 0;
        this.clusterId = counted.header().clusterId();
        this.total = counted.count();
        this.rest = range;
    }

    /** Returns the revision of all keys. */
    public long revision() {
        return revision;
    }

    public long total() {
        return total;
    }

    public long clusterId() {
        return clusterId;
    }

    /**
     * Passes each key to a consumer, in key order. May be called once.
     *
     * @throws ExitException if the revision is compacted before the last key is read
     */
    public void forEach(Progress progress, Consumer<KeyValue> consumer) {
        for (KeyValue each = next(); each != null; each = next()) {
            consumer.accept(each);
            if (!page.hasNext()) {
                progress.update(received, total);
            }
        }
        progress.end();
    }

    /** Returns the next key, or null after the last one. Fails as {@link #forEach} does. */
    public @Nullable KeyValue next() {
        if (!page.hasNext() && received < total) {
            KeyValues keys = streaming ? nextChunk() : KeyValues.EMPTY;
            if (keys.isEmpty()) {
                keys = nextPage();
            }
            if (keys.isEmpty()) {
                throw new ExitException(
                        ExitException.FAILED,
                        "the server has sent " + received + " of the " + total + " keys of revision " + revision);
            }
            page = keys.iterator();
            received += keys.size();
            rest = new KeyRange(keys.getLast().key().concat(KeyRange.FROM_KEY), rest.end());
        }
        return page.hasNext() ? page.next() : null;
    }

    private static ExitException compacted(EtcdException e, long revision, boolean past) {
        String remedy = past
                ? " is no longer in the cluster; read the keys from a backup, with --snapshot FILE"
                : " was compacted before all its keys were read; run the command again, or let the cluster keep more"
                        + " revisions";
        return new ExitException(ExitException.FAILED, ErrorText.of(e) + ": revision " + revision + remedy);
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
                KeyValues keys = client.kv(kv -> kv.within(memory).range(request(pageKeys)))
                        .kvs();
                long fitting =
                        PAGE_BYTES * keys.size() / Math.max(1, keys.packed().length());
                pageKeys = Math.clamp(Math.min(fitting, 2 * pageKeys), 1, PAGE_KEYS_MAX);
                return keys;
            } catch (EtcdException e) {
                if (e.is(EtcdError.COMPACTED)) {
                    throw compacted(e, revision, past);
                } else if (e.code() != StatusCode.RESOURCE_EXHAUSTED || pageKeys == 1) {
                    throw e;
                }
                pageKeys /= 2;
            }
        }
    }
}
