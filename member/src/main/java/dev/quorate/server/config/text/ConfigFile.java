/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import dev.quorate.api.platform.GoText;
import dev.quorate.api.text.SecretFlags;
import dev.quorate.api.text.Utf8Text;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.Setting;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.Reader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.ConstructNode;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.DocumentStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.parser.Parser;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.resolver.ScalarResolver;
import org.snakeyaml.engine.v2.scanner.StreamReader;
import org.snakeyaml.engine.v2.schema.Schema;

/**
 * Reads the YAML of a configuration file as etcd does: YAML 1.1, in which {@code yes} is a boolean and {@code 040} is
 * an octal number; the last of several equal keys wins.
 *
 * <p>Rejects a file that is nested more than {@value #DEPTH_MAX} levels deep, has more than {@value #NODES_MAX} keys
 * and values or one above {@value #SCALAR_CHARS_MAX} characters, or whose aliases expand it much further.
 *
 * <p>Sources: {@code resolve.go} and {@code decode.go} of go.yaml.in/yaml/v2, which etcd 3.7.1 uses.
 */
@API(status = API.Status.INTERNAL)
public final class ConfigFile {
    private static final Set<String> TRUE =
            Set.of("y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON");
    private static final Set<String> FALSE =
            Set.of("n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF");
    private static final Set<String> NULL = Set.of("", "~", "null", "Null", "NULL");
    private static final Pattern FLOAT = Pattern.compile("[-+]?(\\.[0-9]+|[0-9]+(\\.[0-9]*)?)([eE][-+]?[0-9]+)?");
    private static final String MERGE = "<<";
    private static final int DEPTH_MAX = 32;
    private static final int NODES_MAX = 10_000;
    private static final int SCALAR_CHARS_MAX = 16_384;
    private static final int NODE_UNITS = 64; // a node takes about as much memory as that many characters
    private static final int NAME_CHARS_MAX = 200;
    private static final BigDecimal SECOND_NANOS = BigDecimal.valueOf(1_000_000_000);

    private ConfigFile() {}

    /** Decodes a file with the parser's reader: as UTF-8, or as UTF-16 or UTF-32 after a byte order mark. */
    static String decode(byte[] content) throws IOException {
        try (Reader reader = new YamlUnicodeReader(new ByteArrayInputStream(content))) {
            String text = reader.readAllAsString();
            if (text.indexOf(0) >= 0) { // UTF-16 without a mark can be valid UTF-8
                throw new IOException("it has a zero byte; save the text as UTF-8");
            }
            return Utf8Text.withoutMarks(text);
        } catch (CharacterCodingException e) {
            throw new IOException("it is not valid UTF-8; save the text as UTF-8", e);
        }
    }

    /**
     * Reads the first document of a file.
     *
     * @return texts, booleans, {@link BigDecimal}, lists and maps by key, in the order of the keys; empty for an empty
     *     file
     * @throws IllegalArgumentException if the text is not YAML, or not a mapping
     */
    public static Map<String, Object> parse(String text) {
        Iterator<Node> documents = documents(text);
        if (!documents.hasNext()) {
            return Map.of();
        }
        Node root = documents.next();
        spend(root, (long) NODE_UNITS * NODES_MAX + text.length());
        if (valueOf(root) == null) {
            return Map.of();
        }
        if (root instanceof MappingNode mapping) {
            return entries(mapping);
        }
        throw new IllegalArgumentException("not a list of keys and values");
    }

    /**
     * Subtracts the size of a value with its aliases expanded from a budget: one unit for each character, and more for
     * each node. Returns the rest.
     */
    private static long spend(Node node, long budget) {
        refuseCycle(node);
        long rest = budget - NODE_UNITS;
        if (node instanceof MappingNode mapping) {
            for (NodeTuple entry : mapping.getValue()) {
                rest = spend(entry.getValueNode(), spend(entry.getKeyNode(), rest));
            }
        } else if (node instanceof SequenceNode sequence) {
            for (Node each : sequence.getValue()) {
                rest = spend(each, rest);
            }
        } else {
            rest -= ((ScalarNode) node).getValue().length();
        }
        if (rest < 0) {
            throw new IllegalArgumentException("aliases make the file too large");
        }
        return rest;
    }

    private static Iterator<Node> documents(String text) {
        LoadSettings settings = LoadSettings.builder()
                .setSchema(new GoSchema())
                .setCodePointLimit(Integer.MAX_VALUE) // the size of the file is limited
                .setBufferSize(text.length() + 1) // the parser copies a long token again for each buffer
                .build();
        refuseLargeTree(settings, text);
        return new Composer(settings, events(settings, text));
    }

    /** The module of the library does not export its shortcuts in {@code api.lowlevel}. */
    private static Parser events(LoadSettings settings, String text) {
        return new ParserImpl(settings, new StreamReader(settings, text));
    }

    /** The library builds its tree by recursion, and limits neither its depth nor its size. */
    private static void refuseLargeTree(LoadSettings settings, String text) {
        int depth = 0;
        int nodes = 0;
        try {
            for (Parser events = events(settings, text); events.hasNext(); ) {
                Event event = events.next();
                if (event instanceof NodeEvent && ++nodes > NODES_MAX) {
                    throw new IllegalArgumentException("there are more than " + NODES_MAX + " keys and values");
                } else if (event instanceof ScalarEvent scalar
                        && scalar.getValue().length() > SCALAR_CHARS_MAX) {
                    throw new IllegalArgumentException(
                            "line " + (event.getStartMark().orElseThrow().getLine() + 1)
                                    + ": a key or value has more than " + SCALAR_CHARS_MAX + " characters");
                } else if (event instanceof DocumentStartEvent start
                        && start.getTags().values().stream().anyMatch(prefix -> prefix.length() > NAME_CHARS_MAX)) {
                    throw new IllegalArgumentException("a TAG directive is too long"); // each node would get a copy
                } else if (event instanceof CollectionEndEvent) {
                    depth--;
                } else if (event instanceof CollectionStartEvent && ++depth > DEPTH_MAX) {
                    throw new IllegalArgumentException(
                            "lists and maps are nested deeper than " + DEPTH_MAX + " levels");
                }
            }
        } catch (YamlEngineException e) {
            // Reported when the tree is built, unless it is in a later document.
        }
    }

    /**
     * Locates the keys of a file that {@link #parse} has accepted.
     *
     * @param warnings receives each part of the file that has no effect: a repeated key, a further document
     * @return line by key; a key in a section is {@code section.key}, and case is ignored
     */
    static Map<String, Integer> lines(String text, Consumer<String> warnings) {
        Map<String, Integer> lines = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        Iterator<Node> documents = documents(text);
        if (documents.hasNext()) {
            locate("", documents.next(), lines, warnings);
        }
        boolean further = false;
        try {
            while (!further && documents.hasNext()) {
                further = !documents.next().getTag().equals(Tag.NULL);
            }
        } catch (YamlEngineException e) { // etcd does not read that far
            further = true;
        }
        if (further) {
            warnings.accept("the configuration file has several YAML documents; only the first is read");
        }
        return lines;
    }

    private static void locate(String section, Node node, Map<String, Integer> lines, Consumer<String> warnings) {
        for (NodeTuple entry : node instanceof MappingNode mapping ? mapping.getValue() : List.<NodeTuple>of()) {
            String key = section + ((ScalarNode) entry.getKeyNode()).getValue();
            int line = lineOf(entry.getKeyNode());
            Integer earlier = lines.put(key, line);
            if (earlier != null && !key.endsWith(MERGE)) {
                warnings.accept(key + " is set twice in the configuration file (lines " + earlier + " and " + line
                        + "); only one of the values is used");
            }
            if (key.length() < NAME_CHARS_MAX) {
                locate(key + ".", entry.getValueNode(), lines, earlier == null ? warnings : ignored -> {});
            }
        }
    }

    private static int lineOf(Node node) {
        return node.getStartMark().map(mark -> mark.getLine() + 1).orElse(1);
    }

    private static Map<String, Object> entries(MappingNode node) {
        Map<String, Object> entries = new TreeMap<>();
        for (NodeTuple entry : node.getValue()) {
            if (!(entry.getKeyNode() instanceof ScalarNode key)) {
                throw new IllegalArgumentException("a key is a list or a map");
            }
            if (key.getValue().equals(MERGE)) {
                merge(entries, entry.getValueNode());
                continue;
            }
            Object value = valueOf(entry.getValueNode());
            if (value == null) {
                entries.remove(key.getValue());
            } else {
                entries.put(key.getValue(), value);
            }
        }
        return entries;
    }

    private static void refuseCycle(Node node) {
        if (node.isRecursive()) {
            throw new IllegalArgumentException("line " + lineOf(node) + ": an anchor contains itself");
        }
    }

    private static void merge(Map<String, Object> target, Node source) {
        if (source instanceof MappingNode mapping) {
            target.putAll(entries(mapping));
        } else if (source instanceof SequenceNode sequence) {
            for (int i = sequence.getValue().size() - 1; i >= 0; i--) { // for equal keys, the first map has precedence
                merge(target, sequence.getValue().get(i));
            }
        } else {
            throw new IllegalArgumentException("map merge requires map or sequence of maps as the value");
        }
    }

    private static @Nullable Object valueOf(Node node) {
        if (node instanceof MappingNode mapping) {
            return entries(mapping);
        }
        if (node instanceof SequenceNode sequence) {
            List<Object> values = new ArrayList<>();
            for (Node each : sequence.getValue()) {
                Object value = valueOf(each);
                values.add(value == null ? "" : value);
            }
            return values;
        }
        String text = ((ScalarNode) node).getValue();
        Tag tag = node.getTag();
        if (tag.equals(Tag.NULL)) {
            return null;
        } else if (tag.equals(Tag.BOOL)) {
            return TRUE.contains(text);
        } else if (tag.equals(Tag.INT) || tag.equals(Tag.FLOAT)) {
            return number(text);
        }
        return text;
    }

    /** Reads a number with underscores anywhere. Floating-point numbers are rounded to 64 bits, as in Go. */
    private static BigDecimal number(String text) {
        String digits = text.replace("_", "");
        BigInteger integer = GoText.integer(digits, 0);
        if (integer != null && integer.bitLength() <= Long.SIZE) {
            return new BigDecimal(integer);
        }
        if (!FLOAT.matcher(digits).matches() || Double.isInfinite(Double.parseDouble(digits))) {
            throw new IllegalArgumentException("cannot decode `" + text + "` as a number");
        }
        return BigDecimal.valueOf(Double.parseDouble(digits));
    }

    /**
     * Returns a value in the format of a flag. Types are those of etcd: numbers are not accepted as strings, durations
     * are nanoseconds.
     *
     * @param place position of the key, for the message
     */
    static String textOf(Setting<?> setting, Object value, String place) {
        if (setting.type() == Setting.Type.DURATION && setting.isOwn()) {
            return ownDuration(setting, value, place);
        }
        String expected;
        switch (setting.type()) {
            case BOOL -> {
                if (value instanceof Boolean) {
                    return value.toString();
                }
                expected = "true or false";
            }
            case UINT, UINT32, INT, DURATION -> {
                if (value instanceof BigDecimal number
                        && number.stripTrailingZeros().scale() <= 0) {
                    return number.toBigInteger() + (setting.type() == Setting.Type.DURATION ? "ns" : "");
                }
                expected = setting.type() == Setting.Type.DURATION ? "an integer of nanoseconds" : "an integer";
            }
            case STRINGS -> {
                if (value instanceof List<?> list && list.stream().allMatch(String.class::isInstance)) {
                    return list.stream().map(String.class::cast).collect(Collectors.joining(","));
                }
                expected = "a list of strings";
            }
            default -> {
                if (value instanceof String text) {
                    return text;
                }
                expected = "a string (in quotes if it looks like a number or a boolean)";
            }
        }
        boolean quoted = value instanceof String text
                && setting.type() != Setting.Type.STRINGS
                && !new GoSchema().resolve(text, true).equals(Tag.STR)
                && !text.isEmpty();
        throw new InvalidSettingException(
                mustBe(expected, setting, value, place) + (quoted ? "; remove the quotes" : ""));
    }

    /** Parses a duration setting that etcd lacks. Rejects bare nanoseconds below 1 s as a forgotten unit. */
    private static String ownDuration(Setting<?> setting, Object value, String place) {
        boolean nanos = value instanceof BigDecimal number
                && number.stripTrailingZeros().scale() <= 0
                && (number.signum() == 0 || number.compareTo(SECOND_NANOS) >= 0);
        String text = nanos ? ((BigDecimal) value).toBigInteger() + "ns" : value.toString();
        try {
            setting.check(text);
            return text;
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException(mustBe("a duration with a unit, such as 30s or 6h", setting, value, place)
                    + "; a bare number counts nanoseconds, and must be 0 or at least one second");
        }
    }

    private static String mustBe(String expected, Setting<?> setting, Object value, String place) {
        return setting.key() + " in the configuration file" + place + " must be " + expected + ", but is "
                + SecretFlags.hideDatabaseUrls(
                        value instanceof String ? "the string \"" + value + "\"" : value.toString());
    }

    /** Types of scalars without quotes and without a tag. */
    private static final class GoSchema implements Schema, ScalarResolver {
        @Override
        public ScalarResolver getScalarResolver() {
            return this;
        }

        @Override
        public Map<Tag, ConstructNode> getSchemaTagConstructors() {
            return Map.of();
        }

        @Override
        public Tag resolve(String value, Boolean plain) {
            if (!plain) {
                return Tag.STR;
            } else if (NULL.contains(value)) {
                return Tag.NULL;
            } else if (TRUE.contains(value) || FALSE.contains(value)) {
                return Tag.BOOL;
            }
            String digits = value.replace("_", "");
            boolean number = "-+0123456789.".indexOf(value.charAt(0)) >= 0
                    && (GoText.integer(digits, 0) != null
                            || FLOAT.matcher(digits).matches());
            return number ? Tag.INT : Tag.STR;
        }
    }
}
