/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import org.apiguardian.api.API;

/**
 * Key-value pair with its revisions.
 *
 * @param key the key; never empty in the store
 * @param createRevision main revision of the creation of the key; 0 in a tombstone
 * @param modRevision main revision of the last change
 * @param version number of changes since the creation, from 1; 0 in a tombstone
 * @param value the value; may be empty
 * @param lease id of the attached lease; 0 for none
 */
@API(status = API.Status.STABLE)
public record KeyValue(Bytes key, long createRevision, long modRevision, long version, Bytes value, long lease) {

    /**
     * Decodes an {@code mvccpb.KeyValue} message.
     *
     * @return the pair; its key and value share the array of the message
     * @throws dev.quorate.api.bytes.MalformedProtoException if the message is malformed
     */
    public static KeyValue decode(Bytes encoded) {
        Bytes key = Bytes.EMPTY;
        Bytes value = Bytes.EMPTY;
        long create = 0;
        long mod = 0;
        long version = 0;
        long lease = 0;
        ProtoReader reader = new ProtoReader(encoded);
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> key = reader.bytes();
                case 2 -> create = reader.varint();
                case 3 -> mod = reader.varint();
                case 4 -> version = reader.varint();
                case 5 -> value = reader.bytes();
                case 6 -> lease = reader.varint();
                default -> reader.skip();
            }
        }
        return new KeyValue(key, create, mod, version, value, lease);
    }

    /**
     * Appends the fields of {@code mvccpb.KeyValue}. Fields are in the order of their numbers and zero ones are
     * omitted, since the store hashes the encoded bytes.
     */
    public void encodeTo(ProtoWriter writer) {
        writer.bytes(1, key)
                .varint(2, createRevision)
                .varint(3, modRevision)
                .varint(4, version)
                .bytes(5, value)
                .varint(6, lease);
    }

    /** Encodes the pair as {@code mvccpb.KeyValue}. */
    public Bytes encode() {
        ProtoWriter writer = new ProtoWriter(key.length() + value.length() + 48);
        encodeTo(writer);
        return writer.toBytes();
    }
}
