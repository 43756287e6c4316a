/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.ctl.io.Output;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.StreamDataWriter;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.emitter.Emitter;
import org.snakeyaml.engine.v2.events.DocumentEndEvent;
import org.snakeyaml.engine.v2.events.DocumentStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.ImplicitTuple;
import org.snakeyaml.engine.v2.events.MappingEndEvent;
import org.snakeyaml.engine.v2.events.MappingStartEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.events.SequenceEndEvent;
import org.snakeyaml.engine.v2.events.SequenceStartEvent;
import org.snakeyaml.engine.v2.events.StreamEndEvent;
import org.snakeyaml.engine.v2.events.StreamStartEvent;

/**
 * Writes keys and values as a list in YAML, one after the other. Strings are quoted, so that no parser reads them as
 * numbers or booleans. Multi-line strings are written as blocks.
 */
final class YamlWriter implements AutoCloseable {
    static final String BINARY = "tag:yaml.org,2002:binary";

    private final Emitter emitter;

    YamlWriter(Output out) {
        DumpSettings settings = DumpSettings.builder().setSplitLines(false).build();
        emitter = new Emitter(settings, new StreamDataWriter() {
            @Override
            public void write(String text) {
                out.print(text);
            }

            @Override
            public void write(String text, int offset, int length) {
                out.print(text.substring(offset, offset + length));
            }
        });
        emit(new StreamStartEvent());
        emit(new DocumentStartEvent(false, Optional.empty(), Map.of()));
        emit(new SequenceStartEvent(Optional.empty(), Optional.empty(), true, FlowStyle.BLOCK));
    }

    private void emit(Event event) {
        emitter.emit(event);
    }

    void write(KeyValue row) {
        emit(new MappingStartEvent(Optional.empty(), Optional.empty(), true, FlowStyle.BLOCK));
        emit(scalar("key", ScalarStyle.PLAIN));
        emit(scalar(row.key()));
        emit(scalar("value", ScalarStyle.PLAIN));
        emit(scalar(row.value()));
        emit(new MappingEndEvent());
    }

    private static Event scalar(String text, ScalarStyle style) {
        return new ScalarEvent(Optional.empty(), Optional.empty(), new ImplicitTuple(true, true), text, style);
    }

    private static Event scalar(Bytes bytes) {
        String text = bytes.toUtf8();
        if (Bytes.utf8(text).equals(bytes)) {
            return scalar(text, style(text));
        }
        return new ScalarEvent(
                Optional.empty(),
                Optional.of(BINARY),
                new ImplicitTuple(false, false),
                Base64.getEncoder().encodeToString(bytes.toArray()),
                ScalarStyle.SINGLE_QUOTED);
    }

    /**
     * Returns the scalar style of a string: double-quoted with escapes if it has a character that is neither a letter
     * nor printable ASCII.
     */
    private static ScalarStyle style(String text) {
        if (!text.codePoints()
                .allMatch(each -> each == '\n' || (each >= ' ' && each <= '~') || Character.isLetter(each))) {
            return ScalarStyle.DOUBLE_QUOTED;
        }
        if (text.indexOf('\n') < 0) {
            return ScalarStyle.SINGLE_QUOTED;
        }
        return Character.isWhitespace(text.charAt(0)) ? ScalarStyle.DOUBLE_QUOTED : ScalarStyle.LITERAL;
    }

    /** Ends the list. Does not close the output. */
    @Override
    public void close() {
        emit(new SequenceEndEvent());
        emit(new DocumentEndEvent(false));
        emit(new StreamEndEvent());
    }
}
