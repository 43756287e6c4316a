/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.store;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Request of the v2 API in the Raft log: the message {@code etcdserverpb.Request} of etcd 2.0 to 3.5. Immutable. */
@API(status = API.Status.INTERNAL)
public final class V2Request {
    private String method = "";
    private String path = "";
    private Bytes value = Bytes.EMPTY;
    private boolean directory;
    private Bytes expectedValue = Bytes.EMPTY;
    private long expectedIndex;
    private @Nullable Boolean expectedToExist;
    private long expiryNanos;
    private boolean recursive;
    private long timeNanos;
    private boolean refresh;

    private V2Request() {}

    /**
     * Decodes a request.
     *
     * @throws dev.quorate.api.bytes.MalformedProtoException if the message is malformed
     */
    public static V2Request decode(Bytes message) {
        V2Request request = new V2Request();
        ProtoReader reader = new ProtoReader(message);
        while (reader.next()) {
            switch (reader.field()) {
                case 2 -> request.method = reader.string();
                case 3 -> request.path = ByteText.raw(reader.bytes());
                case 4 -> request.value = reader.bytes().compact();
                case 5 -> request.directory = reader.bool();
                case 6 -> request.expectedValue = reader.bytes();
                case 7 -> request.expectedIndex = reader.varint();
                case 8 -> request.expectedToExist = reader.bool();
                case 9 -> request.expiryNanos = reader.varint();
                case 12 -> request.recursive = reader.bool();
                case 15 -> request.timeNanos = reader.varint();
                case 17 -> request.refresh = reader.bool();
                default -> reader.skip();
            }
        }
        return request;
    }

    /**
     * Returns the path.
     *
     * @return {@linkplain ByteText raw text}
     */
    public String path() {
        return path;
    }

    /**
     * Returns the value.
     *
     * @return the value; may be empty
     */
    public Bytes value() {
        return value;
    }

    /**
     * Returns whether the request replaces a node without a condition.
     *
     * @return whether it is a plain {@code PUT}
     */
    public boolean isPlainPut() {
        return method.equals("PUT") && expectedToExist == null && !hasExpectedContent();
    }

    private boolean hasExpectedContent() {
        return expectedIndex != 0 || !expectedValue.isEmpty();
    }

    /**
     * Applies the request.
     *
     * @throws IllegalArgumentException if the method is unknown
     */
    public void applyTo(V2Store store) {
        V2Store.Expected expected = new V2Store.Expected(expectedValue, expectedIndex);
        switch (method) {
            case "PUT" -> put(store, expected);
            case "POST" -> store.create(path, directory, true, content());
            case "DELETE" -> {
                if (hasExpectedContent()) {
                    store.compareAndDelete(path, expected);
                } else {
                    store.delete(path, directory, recursive);
                }
            }
            case "SYNC" -> store.expire(timeNanos);
            case "QGET" -> {} // a read
            default -> throw new IllegalArgumentException("unknown method \"" + method + "\" of a v2 request");
        }
    }

    private void put(V2Store store, V2Store.Expected expected) {
        Boolean exists = expectedToExist;
        if (exists != null && !exists) {
            store.create(path, directory, false, content());
        } else if (hasExpectedContent()) {
            store.compareAndSwap(path, expected, content());
        } else if (exists != null) {
            store.update(path, content());
        } else {
            store.set(path, directory, content());
        }
    }

    private V2Store.Content content() {
        return new V2Store.Content(value, expiryNanos, refresh);
    }
}
