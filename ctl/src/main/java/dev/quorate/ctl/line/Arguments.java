/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.line;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.DurationText;
import dev.quorate.ctl.text.Numbers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Flags and arguments of a command. Immutable.
 *
 * <p>An argument is a sequence of bytes: {@link #bytes(int)} returns it unchanged, {@link #text(int)} as text.
 */
@API(status = API.Status.INTERNAL)
public final class Arguments {
    private final String program;
    private final Map<String, Flag> flags;
    private final Map<String, String> values;
    private final List<String> words;
    private final int wordsBeforeDashes;

    /**
     * @param program name of the program
     * @param flags all flags of the command
     * @param values raw values of the flags that are set
     * @param words raw arguments that are not flags
     * @param wordsBeforeDashes number of words before {@code --}; -1 if there is none
     */
    Arguments(
            String program,
            Map<String, Flag> flags,
            Map<String, String> values,
            List<String> words,
            int wordsBeforeDashes) {
        this.program = program;
        this.flags = flags;
        this.values = values;
        this.words = words;
        this.wordsBeforeDashes = wordsBeforeDashes;
    }

    /** Returns the name of the program, such as {@code etcdctl}. */
    public String program() {
        return program;
    }

    private String value(String flag) {
        String value = values.get(flag);
        if (value != null) {
            return value;
        }
        Flag described = flags.get(flag);
        if (described == null) {
            throw new IllegalArgumentException("the command has no flag " + flag);
        }
        return described.value();
    }

    /**
     * Returns whether the command line contains a flag.
     *
     * @param flag name of the flag
     * @return true if it does, whatever the value
     */
    public boolean isSet(String flag) {
        return values.containsKey(flag);
    }

    /**
     * Returns the value of a flag.
     *
     * @param flag name of the flag
     */
    public boolean bool(String flag) {
        return Flag.parseBool(value(flag));
    }

    /**
     * Returns the value of a flag.
     *
     * @param flag name of the flag
     */
    public String text(String flag) {
        return ByteText.decode(value(flag));
    }

    /**
     * Returns the value of a flag.
     *
     * @param flag name of the flag
     * @return the bytes as they were given
     */
    public Bytes bytes(String flag) {
        return ByteText.bytes(value(flag));
    }

    /**
     * Returns the value of a flag.
     *
     * @param flag name of the flag
     * @return the value; for flags of type {@code uint}, unsigned
     */
    public long number(String flag) {
        String value = value(flag);
        Flag described = flags.get(flag);
        return described != null && described.kind() == Flag.Kind.UINT
                ? Numbers.unsigned(value, 0)
                : Numbers.signed(value, 0);
    }

    /**
     * Returns the value of a flag.
     *
     * @param flag name of the flag
     * @return nanoseconds
     */
    public long nanos(String flag) {
        return DurationText.nanos(text(flag));
    }

    /**
     * Returns the value of a flag.
     *
     * @param flag name of the flag
     * @return the texts, without the commas between them and the double quotes around each
     */
    public List<String> texts(String flag) {
        List<String> texts = new ArrayList<>();
        for (String each : text(flag).split(",", -1)) {
            String text = each.strip();
            if (text.length() > 1 && text.startsWith("\"") && text.endsWith("\"")) { // pflag reads a record of CSV
                text = text.substring(1, text.length() - 1);
            }
            if (!text.isEmpty()) {
                texts.add(text);
            }
        }
        return texts;
    }

    /**
     * Returns the number of arguments.
     *
     * @return number of words that are not flags
     */
    public int count() {
        return words.size();
    }

    /**
     * Returns an argument.
     *
     * @param index its position
     * @return the bytes as they were given
     */
    public Bytes bytes(int index) {
        return ByteText.bytes(words.get(index));
    }

    /**
     * Returns an argument.
     *
     * @param index its position
     */
    public String text(int index) {
        return ByteText.decode(words.get(index));
    }

    /**
     * Returns the arguments from an index on.
     *
     * @param start first position
     */
    public List<String> textsFrom(int start) {
        List<String> texts = new ArrayList<>();
        for (int i = start; i < words.size(); i++) {
            texts.add(text(i));
        }
        return texts;
    }

    /**
     * Returns the arguments from an index on.
     *
     * @param start first position
     * @return the bytes as they were given
     */
    public List<Bytes> bytesFrom(int start) {
        return words.subList(start, words.size()).stream().map(ByteText::bytes).toList();
    }

    /**
     * Returns the number of arguments before {@code --}.
     *
     * @return the number; -1 if the command line has no {@code --}
     */
    public int countBeforeDashes() {
        return wordsBeforeDashes;
    }

    /**
     * Returns a copy in which flags that are not set have other values.
     *
     * @param defaults values by name of the flag
     * @throws IllegalArgumentException if a value is malformed
     */
    public Arguments withDefaults(Map<String, String> defaults) {
        Map<String, String> merged = new java.util.HashMap<>(defaults);
        for (Map.Entry<String, String> each : defaults.entrySet()) {
            Flag flag = flags.get(each.getKey());
            if (flag != null) {
                flag.check(each.getValue());
            }
        }
        merged.putAll(values);
        return new Arguments(program, flags, merged, words, wordsBeforeDashes);
    }

    /**
     * Returns a flag of the command.
     *
     * @return the flag, or null
     */
    public @Nullable Flag flag(String name) {
        return flags.get(name);
    }
}
