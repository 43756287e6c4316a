/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.JsonWriter;
import org.apiguardian.api.API;

/**
 * Versions of a member, which members exchange as JSON.
 *
 * <p>Source: etcd v3.7.1, {@code api/version/version.go}.
 *
 * @param cluster cluster version; {@code not_decided} until it is set
 * @param storage version of the storage schema; {@code unknown} until it is set
 */
@API(status = API.Status.INTERNAL)
public record VersionsRecord(String server, String cluster, String storage) {
    /**
     * Encodes versions.
     *
     * @return the JSON
     */
    public Bytes encode() {
        return new JsonWriter()
                .string("etcdserver", server)
                .string("etcdcluster", cluster)
                .string("storage", storage)
                .toBytes();
    }

    /**
     * Decodes versions.
     *
     * @return the versions; empty for absent fields
     * @throws IllegalArgumentException if the JSON is malformed
     */
    public static VersionsRecord decode(Bytes json) {
        String server = "";
        String cluster = "";
        String storage = "";
        JsonReader reader = new JsonReader(json);
        while (reader.next()) {
            switch (reader.name()) {
                case "etcdserver" -> server = reader.string();
                case "etcdcluster" -> cluster = reader.string();
                case "storage" -> storage = reader.string();
                default -> reader.skip();
            }
        }
        return new VersionsRecord(server, cluster, storage);
    }
}
