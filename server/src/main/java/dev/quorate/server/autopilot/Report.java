/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import org.apiguardian.api.API;

/**
 * Request and response of the one call between instances. Immutable.
 *
 * @param instance the sender
 * @param seeds its initial cluster; only in a request
 * @param token its cluster token; only in a request
 * @param removed whether the id in the request was removed from the cluster
 * @param obstacle why the leader does not admit the sender of the request; otherwise empty
 */
@API(status = API.Status.INTERNAL)
public record Report(Instance instance, String seeds, String token, boolean removed, String obstacle) {
    /** Name of the call. */
    public static final String CALL = "autopilot";

    Bytes encode() {
        return new ProtoWriter()
                .bytes(1, instance.encode())
                .string(2, seeds)
                .string(3, token)
                .bool(4, removed)
                .string(5, obstacle)
                .toBytes();
    }

    /** Throws an unchecked exception if the bytes are no report. */
    public static Report decode(Bytes bytes) {
        Bytes instance = Bytes.EMPTY;
        String seeds = "";
        String token = "";
        boolean removed = false;
        String obstacle = "";
        for (ProtoReader in = new ProtoReader(bytes); in.next(); ) {
            switch (in.field()) {
                case 1 -> instance = in.bytes();
                case 2 -> seeds = in.string();
                case 3 -> token = in.string();
                case 4 -> removed = in.bool();
                case 5 -> obstacle = in.string();
                default -> in.skip();
            }
        }
        return new Report(Instance.decode(instance), seeds, token, removed, obstacle);
    }
}
