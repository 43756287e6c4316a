/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import dev.quorate.api.platform.DurationText;
import dev.quorate.server.config.InvalidSettingException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Declaration of one setting, see {@link Declarations}.
 *
 * <p>Each of the methods from {@link #bool} to {@link #gates} completes the declaration: it sets the type, takes the
 * current value as the default, and returns the given value or else the current one.
 */
@API(status = API.Status.INTERNAL)
public final class Setting {
    /** Syntax of a value. */
    public enum Type {
        BOOL,
        INT,
        UINT,
        UINT32,
        DURATION,
        STRING,
        /** Texts with commas between them; a list in the configuration file. */
        STRINGS,
        URLS,
        /** URLs, or {@code *}. */
        ORIGINS,
        GATES,
        /** One of some words. */
        CHOICE,
        /** Some words, with commas between them. The configuration file cannot change it, as in etcd. */
        CHOICES
    }

    /** Whether a setting has an effect. */
    public enum Effect {
        SERVED(""),
        /** The server always behaves as if it were set. */
        BUILT_IN(""),
        /** The JVM has its own mechanism. */
        REPLACED(" has no effect on the Java virtual machine; docs/operators/maintenance.md names the alternative"),
        /** A flag of old versions of etcd, which takes no argument and is not listed. */
        IGNORED(" has no effect; etcd ignores it too");

        private final String warning;

        Effect(String warning) {
            this.warning = warning;
        }

        String warning() {
            return warning;
        }
    }

    private final String name;
    private final String group;
    private final String description;
    private final @Nullable String given;
    private String key;
    private Effect effect = Effect.SERVED;
    private boolean own;
    private Type type = Type.STRING;
    private List<String> choices = List.of();
    private Object fallback = "";

    Setting(String name, String group, String description, @Nullable String given) {
        this.name = name;
        this.group = group;
        this.description = description;
        this.given = given;
        key = name;
    }

    /** Sets the key in the configuration file, nested with dots, if it differs from the name. */
    public Setting withKey(String value) {
        key = value;
        return this;
    }

    /** Declares that the configuration file has no key for the setting. */
    public Setting withoutKey() {
        return withKey("");
    }

    /** Declares that the setting has no effect. */
    public Setting without(Effect reason) {
        effect = reason;
        return this;
    }

    /** Declares that etcd has no such setting. It gets a second variable, which begins with {@code QUORATE_}. */
    public Setting own() {
        own = true;
        return this;
    }

    /** Declares a boolean. */
    public boolean bool(boolean now) {
        declare(Type.BOOL, now);
        return given == null ? now : Values.bool(given);
    }

    /** Declares an integer. */
    public long number(long now) {
        declare(Type.INT, now);
        return given == null ? now : Values.number(given);
    }

    /** Declares an integer; a value beyond 32 bits becomes the nearest {@code int}. */
    public int number(int now) {
        return Math.clamp(number((long) now), Integer.MIN_VALUE, Integer.MAX_VALUE);
    }

    /** Declares an integer without a sign. */
    public long unsigned(long now) {
        declare(Type.UINT, now);
        return given == null ? now : Values.unsigned(given);
    }

    /** Declares an integer without a sign; a value beyond 31 bits becomes the largest {@code int}. */
    public int unsigned(int now) {
        return Math.toIntExact(Math.min(Integer.MAX_VALUE, unsigned((long) now)));
    }

    /** Declares an integer of 32 bits without a sign. */
    public long unsigned32(long now) {
        declare(Type.UINT32, now);
        return given == null ? now : Values.unsigned(given);
    }

    /** Declares a duration. */
    public Duration duration(Duration now) {
        declare(Type.DURATION, now);
        return given == null ? now : Values.duration(given);
    }

    /** Declares a text. */
    public String text(String now) {
        declare(Type.STRING, now);
        return given == null ? now : given;
    }

    /** Declares one of some words. */
    public String choice(String now, String... words) {
        declare(Type.CHOICE, now);
        choices = List.of(words);
        return given == null ? now : given;
    }

    /** Declares a list of texts. */
    public List<String> list(List<String> now) {
        declare(Type.STRINGS, now);
        return given == null ? now : given.isEmpty() ? List.of() : List.of(given.split(",", -1));
    }

    String choices(String now, String... words) {
        String value = choice(now, words);
        type = Type.CHOICES;
        return value;
    }

    Optional<Path> path(Optional<Path> now) {
        declare(Type.STRING, now.isPresent() ? now.get() : "");
        try {
            return given == null ? now : given.isEmpty() ? Optional.empty() : Optional.of(Path.of(given));
        } catch (InvalidPathException e) {
            throw new InvalidSettingException("invalid value for --" + name + ": " + e.getMessage());
        }
    }

    Set<String> set(Type syntax, Set<String> now) {
        declare(syntax, now);
        return given == null ? now : Values.set(given);
    }

    /** An empty text means the default, as in etcd. */
    List<String> urls(List<String> now) {
        declare(Type.URLS, now);
        return given == null || given.isEmpty() ? now : Values.urls(given);
    }

    Map<String, Boolean> gates() {
        declare(Type.GATES, "");
        return given == null ? Map.of() : Values.gates(given);
    }

    private void declare(Type syntax, Object now) {
        type = syntax;
        fallback = now;
    }

    /** Throws an {@link IllegalArgumentException} with the message of Go if a text is not of the setting's type. */
    public void check(String text) {
        switch (type) {
            case BOOL -> Values.bool(text);
            case INT -> Values.number(text);
            case UINT -> Values.unsigned(text);
            case UINT32 -> Values.checkUnsigned32(text);
            case DURATION -> Values.duration(text);
            case URLS -> Values.urls(text);
            case ORIGINS -> Values.checkOrigins(text);
            case GATES -> Values.gates(text);
            case CHOICE, CHOICES -> Values.checkChoice(text, type == Type.CHOICES, choices);
            case STRING, STRINGS -> {}
        }
    }

    /**
     * Like {@link #check(String)}, but throws an {@link InvalidSettingException}.
     *
     * @param source the variable, key or name that has the value
     */
    public void check(String text, String source) {
        try {
            check(text);
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException("invalid value \"" + text + "\" for " + source + ": " + e.getMessage());
        }
    }

    /** Returns the name, which is the flag without dashes. */
    public String name() {
        return name;
    }

    /** Returns the heading under which the setting is listed. */
    public String group() {
        return group;
    }

    /** Returns the description, in whole sentences. */
    public String description() {
        return description;
    }

    /** Returns the syntax of the value. */
    public Type type() {
        return type;
    }

    /** Returns whether the setting has an effect. */
    public Effect effect() {
        return effect;
    }

    /** Returns the key in the configuration file, nested with dots; empty if there is none. */
    public String key() {
        return key;
    }

    /** Returns whether the setting has a key and no flag. */
    public boolean isKeyOnly() {
        return name.equals(key) && name.contains(".");
    }

    /** Returns the names of the environment variables. */
    public List<String> variables() {
        String suffix = name.toUpperCase(Locale.ROOT).replace('-', '_');
        return own ? List.of("ETCD_" + suffix, "QUORATE_" + suffix) : List.of("ETCD_" + suffix);
    }

    /** Returns the default as it would be written in a flag. */
    public String defaultText() {
        if (fallback instanceof Collection<?> several) {
            return several.stream().map(String::valueOf).collect(Collectors.joining(","));
        }
        return fallback instanceof Duration time ? DurationText.format(time) : fallback.toString();
    }

    /** Returns whether this pass has a value for the setting. */
    public boolean isGiven() {
        return given != null;
    }

    /** Returns whether etcd has no such setting. */
    public boolean isOwn() {
        return own;
    }

    boolean differsFromDefault() {
        return given != null
                && !given.isEmpty()
                && !(type == Type.BOOL ? String.valueOf(Values.bool(given)) : given).equals(defaultText());
    }
}
