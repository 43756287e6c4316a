/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.line;

import dev.quorate.api.platform.DurationText;
import dev.quorate.api.platform.GoText;
import dev.quorate.ctl.text.Numbers;
import dev.quorate.ctl.text.Quoted;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Flag of a command.
 *
 * @param name name without dashes
 * @param letter short name; 0 if there is none
 * @param value default value as text
 * @param summary description of the effect
 * @param required whether the command needs the flag
 * @param choices values that completion proposes
 */
@API(status = API.Status.INTERNAL)
public record Flag(
        String name, char letter, Kind kind, String value, String summary, boolean required, List<String> choices) {
    Flag(String name, char letter, Kind kind, String value, String summary, boolean required) {
        this(name, letter, kind, value, summary, required, List.of());
    }

    /** Types of values. */
    public enum Kind {
        /** True without a value. */
        BOOL(""),
        /** Text or bytes. */
        STRING("string"),
        /** Signed integer. */
        INT("int"),
        /** Unsigned integer. */
        UINT("uint"),
        /** Duration with a unit. */
        DURATION("duration"),
        /** Comma-separated strings; the flag may be repeated. */
        STRINGS("strings");

        private final String shown;

        Kind(String shown) {
            this.shown = shown;
        }

        String shown() {
            return shown;
        }
    }

    /**
     * Creates a flag without a value.
     *
     * @param summary the description
     * @return the flag, false by default
     */
    public static Flag bool(String name, String summary) {
        return new Flag(name, '\0', Kind.BOOL, "false", summary, false);
    }

    /**
     * Creates a flag with text.
     *
     * @param value default value
     * @param summary the description
     */
    public static Flag string(String name, String value, String summary) {
        return new Flag(name, '\0', Kind.STRING, value, summary, false);
    }

    /**
     * Creates a flag with a signed integer.
     *
     * @param value default value
     * @param summary the description
     */
    public static Flag number(String name, long value, String summary) {
        return new Flag(name, '\0', Kind.INT, Long.toString(value), summary, false);
    }

    /**
     * Creates a flag with an unsigned integer.
     *
     * @param value default value
     * @param summary the description
     */
    public static Flag unsigned(String name, long value, String summary) {
        return new Flag(name, '\0', Kind.UINT, Long.toUnsignedString(value), summary, false);
    }

    /**
     * Creates a flag with a duration.
     *
     * @param value default value, such as {@code 5s}
     * @param summary the description
     */
    public static Flag duration(String name, String value, String summary) {
        return new Flag(name, '\0', Kind.DURATION, value, summary, false);
    }

    /**
     * Creates a flag with a list of texts.
     *
     * @param value default value, with commas between the texts
     * @param summary the description
     */
    public static Flag strings(String name, String value, String summary) {
        return new Flag(name, '\0', Kind.STRINGS, value, summary, false);
    }

    public Flag letter(char shortName) {
        return new Flag(name, shortName, kind, value, summary, required, choices);
    }

    /** Returns a copy that is true by default. */
    public Flag byDefault() {
        return new Flag(name, letter, kind, "true", summary, required, choices);
    }

    /** Returns a copy that is required. */
    public Flag mandatory() {
        return new Flag(name, letter, kind, value, summary, true, choices);
    }

    /** Returns a copy with the values that completion proposes. */
    public Flag proposing(String... values) {
        return new Flag(name, letter, kind, value, summary, required, List.of(values));
    }

    /** Checks a value. Throws {@link IllegalArgumentException} with Go's text if it is malformed. */
    void check(String text) {
        switch (kind) {
            case BOOL -> parseBool(text);
            case INT -> Numbers.signed(text, 0);
            case UINT -> Numbers.unsigned(text, 0);
            case DURATION -> DurationText.nanos(text);
            case STRING, STRINGS -> {}
        }
    }

    static boolean parseBool(String text) {
        Boolean value = GoText.bool(text);
        if (value == null) {
            throw new IllegalArgumentException("strconv.ParseBool: parsing " + Quoted.of(text) + ": invalid syntax");
        }
        return value;
    }

    /** Returns the flag as error messages name it. */
    String shownName() {
        return letter == 0 ? "--" + name : "-" + letter + ", --" + name;
    }
}
