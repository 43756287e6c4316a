/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;

/**
 * Entry of a proxy in the list of proxies that etcd's clients read, as JSON.
 *
 * <p>Source: etcd v3.7.1, {@code client/v3/naming/endpoints}, {@code server/proxy/grpcproxy/register.go}.
 *
 * @param name host name of the proxy
 */
record ProxyEntry(String address, String name) {
    private static final JsonFactory JSON = new JsonFactory();

    String encode() {
        try {
            StringWriter metadata = new StringWriter();
            try (JsonGenerator json = JSON.createGenerator(metadata)) {
                json.writeStartObject();
                json.writeStringField("name", name);
                json.writeEndObject();
            }
            StringWriter entry = new StringWriter();
            try (JsonGenerator json = JSON.createGenerator(entry)) {
                json.writeStartObject();
                json.writeNumberField("Op", 0);
                json.writeStringField("Addr", address);
                json.writeStringField("Metadata", metadata.toString());
                json.writeEndObject();
            }
            return entry.toString();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory failed", e);
        }
    }

    /**
     * Decodes an entry.
     *
     * @throws IOException if the text is malformed
     */
    static ProxyEntry decode(String text) throws IOException {
        Map<String, String> entry = fields(text);
        String metadata = entry.getOrDefault("Metadata", "");
        return new ProxyEntry(
                entry.getOrDefault("Addr", ""),
                metadata.startsWith("{") ? fields(metadata).getOrDefault("name", "") : "");
    }

    /** Returns the simple values of an object. */
    private static Map<String, String> fields(String text) throws IOException {
        Map<String, String> fields = new HashMap<>();
        try (JsonParser json = JSON.createParser(text)) {
            json.nextToken();
            while (json.nextToken() == JsonToken.FIELD_NAME) {
                String field = json.currentName();
                if (json.nextToken().isScalarValue()) {
                    fields.put(field, json.getText());
                } else {
                    json.skipChildren();
                }
            }
        }
        return fields;
    }
}
