/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.DowngradeInfo;
import dev.quorate.api.text.JsonWriter;
import org.apiguardian.api.API;

/** Encoding of the downgrade status in bucket {@code cluster}: a JSON object. */
@API(status = API.Status.INTERNAL)
public final class DowngradeRecord {
    private DowngradeRecord() {}

    /**
     * Encodes a downgrade.
     *
     * @return the JSON
     */
    public static Bytes encode(DowngradeInfo downgrade) {
        return new JsonWriter()
                .string("target-version", downgrade.targetVersion())
                .bool("enabled", downgrade.enabled())
                .toBytes();
    }

    /**
     * Decodes a downgrade.
     *
     * @throws IllegalArgumentException if the JSON is malformed
     */
    public static DowngradeInfo decode(Bytes json) {
        String version = "";
        boolean enabled = false;
        JsonReader reader = new JsonReader(json);
        while (reader.next()) {
            switch (reader.name()) {
                case "target-version" -> version = reader.string();
                case "enabled" -> enabled = reader.bool();
                default -> reader.skip();
            }
        }
        return new DowngradeInfo(enabled, version);
    }
}
