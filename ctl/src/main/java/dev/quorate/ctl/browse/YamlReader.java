/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import java.io.InputStream;
import java.util.Base64;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * Reads string maps from YAML: either a list of maps, as {@link YamlWriter} writes it, or one map per document. Keeps
 * only one map in memory.
 */
final class YamlReader {
    private final Iterator<Event> events;

    private YamlReader(Iterator<Event> events) {
        this.events = events;
    }

    /**
     * Reads all maps.
     *
     * @throws IllegalArgumentException if the input is malformed or has another structure; the message has the line
     */
    static void read(InputStream in, Consumer<Map<String, Bytes>> consumer) {
        LoadSettings settings =
                LoadSettings.builder().setCodePointLimit(Integer.MAX_VALUE).build();
        try {
            new YamlReader(new Parse(settings).parseInputStream(in).iterator()).documents(consumer);
        } catch (MarkedYamlEngineException e) {
            throw new IllegalArgumentException(
                    e.getProblemMark()
                                    .map(mark -> "line " + (mark.getLine() + 1) + ": ")
                                    .orElse("")
                            + e.getProblem(),
                    e);
        } catch (YamlEngineException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private void documents(Consumer<Map<String, Bytes>> consumer) {
        while (events.hasNext()) {
            Event event = events.next();
            switch (event.getEventId()) {
                case MappingStart -> consumer.accept(map());
                case Scalar -> {
                    if (!((ScalarEvent) event).getValue().isEmpty()) { // an empty document
                        throw problem(event, "expected a list of maps");
                    }
                }
                case Alias -> throw problem(event, "expected a list of maps");
                default -> {} // starts and ends of documents and lists
            }
        }
    }

    private Map<String, Bytes> map() {
        Map<String, Bytes> fields = new HashMap<>();
        Event event = events.next();
        while (event.getEventId() != Event.ID.MappingEnd) {
            String name = scalar(event).getValue();
            if (fields.put(name, bytes(scalar(events.next()))) != null) {
                throw problem(event, name + " appears twice");
            }
            event = events.next();
        }
        return fields;
    }

    private static ScalarEvent scalar(Event event) {
        if (event instanceof ScalarEvent scalar) {
            return scalar;
        }
        throw problem(event, "expected a text");
    }

    private static Bytes bytes(ScalarEvent scalar) {
        if (!scalar.getTag().equals(Optional.of(YamlWriter.BINARY))) {
            return Bytes.utf8(scalar.getValue());
        }
        try {
            return Bytes.wrap(Base64.getMimeDecoder().decode(scalar.getValue()));
        } catch (IllegalArgumentException e) {
            throw problem(scalar, "malformed Base64: " + e.getMessage());
        }
    }

    private static IllegalArgumentException problem(Event event, String text) {
        return new IllegalArgumentException(event.getStartMark()
                        .map(mark -> "line " + (mark.getLine() + 1) + ": ")
                        .orElse("")
                + text);
    }
}
