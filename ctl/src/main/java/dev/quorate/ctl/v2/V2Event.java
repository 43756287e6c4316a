/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.v2;

import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.print.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Result of a request for a key, in the output formats of the old program.
 *
 * @param previous the node before a write; null if there was none
 * @param index index of the store at the time of the response
 */
record V2Event(String action, Node node, @Nullable Node previous, long index) {
    /**
     * Key or directory.
     *
     * @param expiration time in the format of RFC 3339; empty without a TTL
     */
    // More than seven components: the fields of a node of the v2 API
    record Node(
            String key,
            boolean dir,
            String value,
            List<Node> nodes,
            long createdIndex,
            long modifiedIndex,
            String expiration,
            long ttl) {}

    void printSimple(Output out) {
        out.println(action.equals("delete") && previous != null ? "PrevNode.Value: " + previous.value : node.value);
    }

    void printExtended(Output out) {
        out.println("Key: " + node.key)
                .println("Created-Index: " + node.createdIndex)
                .println("Modified-Index: " + node.modifiedIndex);
        if (previous != null) {
            out.println("PrevNode.Value: " + previous.value);
        }
        out.println("TTL: " + node.ttl).println("Index: " + index);
        if (!action.equals("delete")) {
            out.print("\n").println(node.value);
        }
    }

    void printJson(Output out) {
        Json json = new Json(out).open("{").name("action").textValue(action);
        write(node, json.name("node"));
        write(previous, json.name("prevNode"));
        json.close("}").endLine();
    }

    private static void write(@Nullable Node node, Json json) {
        if (node == null) {
            json.literal("null");
            return;
        }
        json.open("{").name("key").textValue(node.key).bool("dir", node.dir);
        json.name("value").textValue(node.value).name("nodes");
        if (node.nodes.isEmpty()) {
            json.literal("null");
        } else {
            json.open("[");
            for (Node child : node.nodes) {
                write(child, json);
            }
            json.close("]");
        }
        json.name("createdIndex").literal(Long.toString(node.createdIndex));
        json.name("modifiedIndex").literal(Long.toString(node.modifiedIndex));
        json.text("expiration", node.expiration).number("ttl", node.ttl).close("}");
    }
}
