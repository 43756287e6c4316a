/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.HashKvResponse;
import org.apiguardian.api.API;

/**
 * Hash of the keys of a member, which members exchange as JSON to detect corruption.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/corrupt.go}.
 *
 * @param revision current revision of the member
 * @param hash the hash, unsigned
 * @param compactRevision compacted revision of the member
 * @param hashRevision revision up to which keys are hashed
 */
@API(status = API.Status.INTERNAL)
public record HashRecord(long revision, int hash, long compactRevision, long hashRevision) {
    public static HashRecord of(HashKvResponse response) {
        return new HashRecord(
                response.header().revision(), response.hash(), response.compactRevision(), response.hashRevision());
    }

    /**
     * Encodes the request for a hash.
     *
     * @param revision the revision up to which to hash; 0 for the current revision
     * @return the JSON
     */
    public static Bytes encodeRequest(long revision) {
        return Bytes.utf8(revision == 0 ? "{}" : "{\"revision\":" + revision + "}");
    }

    /**
     * Decodes the request for a hash.
     *
     * @return the revision up to which to hash; 0 for the current revision
     * @throws IllegalArgumentException if the JSON is malformed
     */
    public static long decodeRequest(Bytes json) {
        long revision = 0;
        JsonReader reader = new JsonReader(json);
        while (reader.next()) {
            if (reader.name().equals("revision")) {
                revision = reader.number();
            } else {
                reader.skip();
            }
        }
        return revision;
    }

    /**
     * Decodes a record.
     *
     * @return the record; 0 for absent fields
     * @throws IllegalArgumentException if the JSON is malformed
     */
    public static HashRecord decode(Bytes json) {
        long revision = 0;
        int hash = 0;
        long compactRevision = 0;
        long hashRevision = 0;
        JsonReader reader = new JsonReader(json);
        while (reader.next()) {
            switch (reader.name()) {
                case "header" -> revision = decodeRequest(reader.object());
                case "hash" -> hash = (int) reader.number();
                case "compact_revision" -> compactRevision = reader.signedNumber();
                case "hash_revision" -> hashRevision = reader.number();
                default -> reader.skip();
            }
        }
        return new HashRecord(revision, hash, compactRevision, hashRevision);
    }

    /**
     * Encodes the record. Like etcd, it omits fields that are 0.
     *
     * @return the JSON
     */
    public Bytes encode() {
        StringBuilder json = new StringBuilder("{\"header\":{");
        if (revision != 0) {
            json.append("\"revision\":").append(revision);
        }
        json.append('}');
        append(json, "hash", Integer.toUnsignedLong(hash));
        append(json, "compact_revision", compactRevision);
        append(json, "hash_revision", hashRevision);
        return Bytes.utf8(json.append('}').toString());
    }

    private static void append(StringBuilder json, String name, long number) {
        if (number != 0) {
            json.append(",\"").append(name).append("\":").append(number);
        }
    }
}
