/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import java.io.IOException;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.scanner.StreamReader;

/**
 * Reads entries from YAML: either a list of maps, as {@link YamlWriter} writes it, or one map per document. Scalars
 * without quotes are text. Keeps only one entry in memory.
 */
final class YamlReader {
    /** The parser copies an unfinished scalar each time it fills its buffer. */
    private static final int BUFFER = 1 << 16;

    private static final int DEPTH_MAX = 100;
    private static final String TEXT_TAGS = "tag:yaml\\.org,2002:(str|int|float|bool)";

    private final EntryText text;
    private final Iterator<Event> events;
    private long line = 1;
    private @Nullable ScalarEvent last;

    private YamlReader(EntryText text) {
        LoadSettings settings = LoadSettings.builder()
                .setCodePointLimit(Integer.MAX_VALUE) // the text has the limit
                .setBufferSize(BUFFER)
                .build();
        this.text = text;
        this.events = new Parse(settings).parseReader(text).iterator();
        text.require(YamlReader::checkPrintable);
    }

    private static String checkPrintable(char next) {
        return !Character.isSurrogate(next) && !StreamReader.isPrintable(next)
                ? "malformed YAML: write the character \\u" + HexFormat.of().toHexDigits(next)
                        + " as this escape, in double quotes"
                : "";
    }

    /**
     * Reads all entries.
     *
     * @throws InputException if the input is malformed or has another structure
     */
    static void read(EntryText text, Consumer<Entry> consumer) throws IOException {
        YamlReader reader = new YamlReader(text);
        reader.documents(consumer);
        reader.checkEnd();
    }

    private void documents(Consumer<Entry> consumer) throws IOException {
        int lists = 0;
        for (Event event = next(); event.getEventId() != Event.ID.StreamEnd; event = next()) {
            switch (event.getEventId()) {
                case MappingStart -> consumer.accept(map());
                case SequenceStart -> lists++;
                case SequenceEnd -> lists--;
                case Scalar, Alias -> {
                    boolean emptyDocument = lists == 0
                            && event instanceof ScalarEvent scalar
                            && scalar.getValue().isEmpty();
                    if (!emptyDocument) {
                        boolean pasted = event instanceof ScalarEvent scalar
                                && scalar.getValue().contains("\u00a0");
                        throw new InputException(
                                line,
                                "expected a list of maps" + (pasted ? "; replace the no-break spaces by spaces" : ""));
                    }
                }
                default -> {} // starts and ends of documents
            }
            if (lists > DEPTH_MAX) {
                throw new InputException(line, "lists are nested too deeply");
            }
        }
    }

    private Entry map() throws IOException {
        Entry entry = text.startEntry(line);
        for (Event event = next(); event.getEventId() != Event.ID.MappingEnd; event = next()) {
            String name = scalar(event).getValue();
            entry.checkName(line, name);
            ScalarEvent value = scalar(next());
            String tag = value.getTag().orElse("!");
            if (!tag.equals("!") && !tag.equals(YamlWriter.BINARY) && !tag.matches(TEXT_TAGS)) {
                throw new InputException(line, "unknown tag " + tag + "; write bytes as !!binary");
            }
            entry.set(line, name, value.getValue(), tag.equals(YamlWriter.BINARY));
            last = value;
        }
        return entry;
    }

    private ScalarEvent scalar(Event event) {
        if (event instanceof ScalarEvent scalar) {
            return scalar;
        }
        throw new InputException(line, "expected a text, not a list, a map or an alias; write it in quotes");
    }

    /**
     * Each part of a block is valid YAML, and so is a field without its value. Only the missing line end shows a cut.
     */
    private void checkEnd() {
        ScalarEvent value = last;
        if (value != null
                && !text.isAtLineStart()
                && (value.isLiteral()
                        || value.isFolded()
                        || (value.isPlain() && value.getValue().isEmpty()))) {
            throw new InputException(
                    text.line(), "the last value may be cut short; if it is complete, add a line end to the input");
        }
    }

    private Event next() throws IOException {
        try {
            Event event = events.next();
            line = lineOf(event.getStartMark());
            return event;
        } catch (MarkedYamlEngineException e) {
            String context = e.getContext() == null || e.getContext().isEmpty()
                    ? ""
                    : " " + e.getContext() + " from line " + lineOf(e.getContextMark());
            throw new InputException(lineOf(e.getProblemMark()), "malformed YAML" + context + ": " + e.getProblem());
        } catch (IllegalArgumentException e) { // the parser reads ahead, and names no position
            throw new InputException(line, "malformed YAML: an escape in this or the next value is beyond Unicode");
        } catch (YamlEngineException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw new InputException(line, "malformed YAML: " + e.getMessage());
        }
    }

    private long lineOf(Optional<Mark> mark) {
        return mark.map(each -> each.getLine() + 1L).orElse(line);
    }
}
