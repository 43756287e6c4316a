/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.v2;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.migrate.live.V2Client.Response;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Turns a response of the v2 API into its event, or into the error of the command. */
final class ResponseReader {
    /** Bounds the recursion of reading and printing. */
    private static final int DIRECTORY_LEVELS_MAX = 1000;

    private static final JsonFactory JSON = new JsonFactoryBuilder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNestingDepth(2 * DIRECTORY_LEVELS_MAX + 2)
                    .build())
            .build();

    /** Members of a JSON object: those with the value of a node, and all that are not objects or arrays as text. */
    private record Fields(Map<String, String> texts, Map<String, List<V2Event.Node>> nodes) {
        String text(String name) {
            return texts.getOrDefault(name, "");
        }

        long number(String name) {
            return Long.parseLong(texts.getOrDefault(name, "0"));
        }

        List<V2Event.Node> all(String name) {
            return nodes.getOrDefault(name, List.of());
        }

        V2Event.Node toNode() {
            return new V2Event.Node(
                    text("key"),
                    text("dir").equals("true"),
                    text("value"),
                    all("nodes"),
                    number("createdIndex"),
                    number("modifiedIndex"),
                    text("expiration"),
                    number("ttl"));
        }
    }

    private ResponseReader() {}

    /**
     * Returns the event of a response.
     *
     * @throws ExitException if the response is an error or is malformed
     */
    static V2Event read(Response response) {
        try (JsonParser parser = JSON.createParser(response.body().toArray())) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw malformed(response);
            }
            Fields body = fields(parser);
            if (response.status() >= HttpURLConnection.HTTP_MULT_CHOICE) {
                throw V2Session.failure(
                        V2Session.SERVER_ERROR,
                        body.number("errorCode") + ": " + body.text("message") + " (" + body.text("cause") + ") ["
                                + body.number("index") + "]");
            }
            if (body.all("node").isEmpty()) {
                throw malformed(response);
            }
            return new V2Event(
                    body.text("action"),
                    body.all("node").get(0),
                    body.all("prevNode").isEmpty() ? null : body.all("prevNode").get(0),
                    Long.parseLong(response.headers().getOrDefault("X-Etcd-Index", "0")));
        } catch (StreamConstraintsException e) {
            throw V2Session.failure(
                    V2Session.SERVER_ERROR,
                    "the response has more than " + DIRECTORY_LEVELS_MAX + " levels of directories: list a deeper one");
        } catch (IOException | NumberFormatException e) {
            throw malformed(response);
        }
    }

    /** Reads the rest of an object. */
    private static Fields fields(JsonParser parser) throws IOException {
        Fields fields = new Fields(new HashMap<>(), new HashMap<>());
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String name = parser.currentName();
            JsonToken token = parser.nextToken();
            if (token == JsonToken.START_OBJECT) {
                fields.nodes.put(name, List.of(fields(parser).toNode()));
            } else if (token == JsonToken.START_ARRAY) {
                List<V2Event.Node> nodes = new ArrayList<>();
                while (parser.nextToken() == JsonToken.START_OBJECT) {
                    nodes.add(fields(parser).toNode());
                }
                if (parser.currentToken() != JsonToken.END_ARRAY) {
                    throw new IOException("an element of " + name + " is not a node");
                }
                fields.nodes.put(name, nodes);
            } else if (token != JsonToken.VALUE_NULL) {
                fields.texts.put(name, parser.getText());
            }
        }
        return fields;
    }

    private static ExitException malformed(Response response) {
        return V2Session.failure(
                V2Session.SERVER_ERROR,
                "client: response is invalid json. The endpoint is probably not valid etcd cluster endpoint"
                        + (response.status() == HttpURLConnection.HTTP_NOT_FOUND
                                ? "\nThe server does not serve the v2 API: start it with --enable-v2, or set ETCDCTL_API=3."
                                : ""));
    }
}
