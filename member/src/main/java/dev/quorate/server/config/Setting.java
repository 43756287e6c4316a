/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A setting, such as {@link Flags#ELECTION_TIMEOUT}: its name, type, default and description. Immutable.
 *
 * @param <T> type of its value
 */
@API(status = API.Status.STABLE)
public final class Setting<T> {
    /** Syntax of a value. */
    @API(status = API.Status.INTERNAL)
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
    @API(status = API.Status.INTERNAL)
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
    }

    static final String SHARED = " Use the same value on all members.";

    private final Builder declared;
    private final Type type;
    private final T fallback;
    private final Function<String, T> parser;

    private Setting(Builder declared, Type type, T fallback, Function<String, T> parser) {
        this.declared = declared;
        this.type = type;
        this.fallback = fallback;
        this.parser = parser;
    }

    /** Returns the name, which is the flag without dashes. */
    public String name() {
        return declared.name;
    }

    /** Returns the description, in whole sentences. */
    public String description() {
        return declared.description + (declared.shared == null ? "" : SHARED);
    }

    /** Returns the value that applies unless the setting is set. */
    public T defaultValue() {
        return fallback;
    }

    /** Returns the default as it would be written in a flag. */
    public String defaultText() {
        return Values.text(fallback);
    }

    /** Returns the heading under which the setting is listed. */
    @API(status = API.Status.INTERNAL)
    public String group() {
        return declared.group;
    }

    /** Returns the syntax of the value. */
    @API(status = API.Status.INTERNAL)
    public Type type() {
        return type;
    }

    /** Returns whether the setting has an effect. */
    @API(status = API.Status.INTERNAL)
    public Effect effect() {
        return declared.effect;
    }

    /** Returns the key in the configuration file, nested with dots; empty if there is none. */
    @API(status = API.Status.INTERNAL)
    public String key() {
        return declared.key;
    }

    /** Returns whether the setting has a key and no flag. */
    @API(status = API.Status.INTERNAL)
    public boolean isKeyOnly() {
        return name().equals(key()) && name().contains(".");
    }

    /** Returns the names of the environment variables. */
    @API(status = API.Status.INTERNAL)
    public List<String> variables() {
        String suffix = name().toUpperCase(Locale.ROOT).replace('-', '_');
        return isOwn() ? List.of("ETCD_" + suffix, "QUORATE_" + suffix) : List.of("ETCD_" + suffix);
    }

    /** Returns whether etcd has no such setting. */
    @API(status = API.Status.INTERNAL)
    public boolean isOwn() {
        return declared.own;
    }

    /** Returns whether any character can be part of the value, as in a name or a path. */
    @API(status = API.Status.INTERNAL)
    public boolean isFreeText() {
        return (type == Type.STRING || type == Type.STRINGS) && !declared.structured;
    }

    /** Returns whether a member with this configuration must have the same value as the other members. */
    @API(status = API.Status.INTERNAL)
    public boolean isShared(MemberConfig config) {
        return declared.shared != null && declared.shared.test(config);
    }

    /** Returns why an instance whose log is in a database rejects the setting; empty if it accepts the setting. */
    @API(status = API.Status.INTERNAL)
    public String whyRaftOnly() {
        return declared.whyRaftOnly;
    }

    /** Throws an {@link IllegalArgumentException} with the message of Go if a text is not of the setting's type. */
    @API(status = API.Status.INTERNAL)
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
            case CHOICE, CHOICES -> Values.checkChoice(text, type == Type.CHOICES, declared.choices);
            case STRING, STRINGS -> {}
        }
    }

    /**
     * Like {@link #check(String)}, but throws an {@link InvalidSettingException}.
     *
     * @param source the variable, key or name that has the value
     */
    @API(status = API.Status.INTERNAL)
    public void check(String text, String source) {
        try {
            check(text);
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException("invalid value \"" + text + "\" for " + source + ": " + e.getMessage());
        }
    }

    /**
     * Returns the given value, or else the default.
     *
     * @param given texts by the names of their settings, which have passed {@link #check}
     * @throws InvalidSettingException if the value is not allowed
     */
    @API(status = API.Status.INTERNAL)
    public T valueIn(Map<String, String> given) {
        String text = given.get(name());
        try {
            return text == null ? fallback : orDefault(parser.apply(text));
        } catch (InvalidPathException e) {
            throw new InvalidSettingException("invalid value for --" + name() + ": " + e.getMessage());
        }
    }

    T orDefault(T value) {
        return declared.zeroIsDefault && Values.isZero(value) ? fallback : value;
    }

    /** Returns whether one of the given texts sets this setting. */
    boolean isGivenIn(Map<String, String> given) {
        String text = given.get(name());
        return text != null && !(text.isEmpty() && declared.ignoresEmpty);
    }

    /** Returns the warning about a given value that is deprecated or has no effect; empty for none. */
    String warningFor(String text) {
        if (!declared.deprecation.isEmpty()) {
            return "--" + name() + " " + declared.deprecation;
        }
        boolean silent = effect().warning.isEmpty()
                || text.isEmpty()
                || parser.apply(text).equals(fallback);
        return silent ? "" : "--" + name() + effect().warning;
    }

    /** Returns a copy that shows the value of a configuration as its default. */
    Setting<T> withDefaultOf(MemberConfig defaults) {
        return new Setting<>(declared, type, defaults.get(this), parser);
    }

    @Override
    public String toString() {
        return name();
    }

    /**
     * Declaration of a setting, which begins with {@link Declarations#flag}. The methods from {@link #bool} on complete
     * it with a type and a default.
     */
    @API(status = API.Status.INTERNAL)
    public static final class Builder {
        private final Declarations owner;
        private final String name;
        private final String group;
        private final String description;
        private String key;
        private String whyRaftOnly;
        private String deprecation = "";
        private Effect effect = Effect.SERVED;
        private List<String> choices = List.of();
        private @Nullable Predicate<MemberConfig> shared;
        private boolean own;
        private boolean structured;
        private boolean ignoresEmpty;
        private boolean zeroIsDefault;

        Builder(Declarations owner, String name, String group, String description, String whyRaftOnly) {
            this.owner = owner;
            this.name = name;
            this.group = group;
            this.description = description;
            this.whyRaftOnly = whyRaftOnly;
            key = name;
        }

        /** Declares that etcd has no such setting. It gets a second variable, which begins with {@code QUORATE_}. */
        public Builder own() {
            own = true;
            return this;
        }

        /** Declares that all members must agree. They publish the value as a metric, which {@code doctor} compares. */
        public Builder shared() {
            return sharedIf(_ -> true);
        }

        /** Like {@link #shared}, among the members whose configuration meets a condition. */
        public Builder sharedIf(Predicate<MemberConfig> condition) {
            shared = condition;
            return this;
        }

        /** Declares why an instance whose log is in a database rejects the setting, in place of its group's reason. */
        public Builder raftOnly(String reason) {
            whyRaftOnly = reason;
            return this;
        }

        /** Sets the key in the configuration file, nested with dots, if it differs from the name. */
        public Builder withKey(String value) {
            key = value;
            return this;
        }

        /** Declares that the configuration file has no key for the setting. */
        public Builder withoutKey() {
            return withKey("");
        }

        /** Declares that the setting has no effect. */
        public Builder without(Effect reason) {
            effect = reason;
            return this;
        }

        /** Sets the warning for any given value, which follows the name of the flag. */
        public Builder deprecated(String warning) {
            deprecation = warning;
            return this;
        }

        /** Declares that a text has a syntax, so that a carriage return cannot be its last character. */
        public Builder structured() {
            structured = true;
            return this;
        }

        /** Declares that an empty text leaves the value as it is, as in etcd. */
        public Builder ignoringEmpty() {
            ignoresEmpty = true;
            return this;
        }

        /** Declares that the text of a zero stands for the default. */
        public Builder zeroIsDefault() {
            zeroIsDefault = true;
            return this;
        }

        /** Sets the words of a {@link Type#CHOICE} or of {@link Type#CHOICES}. */
        public Builder among(String... words) {
            choices = List.of(words);
            return this;
        }

        /** Declares a boolean. */
        public Setting<Boolean> bool(boolean fallback) {
            return of(Type.BOOL, fallback, Values::bool);
        }

        /** Declares an integer. */
        public Setting<Long> number(long fallback) {
            return of(Type.INT, fallback, Values::number);
        }

        /** Declares an integer; a value beyond 32 bits becomes the nearest {@code int}. */
        public Setting<Integer> number(int fallback) {
            return of(
                    Type.INT, fallback, text -> Math.clamp(Values.number(text), Integer.MIN_VALUE, Integer.MAX_VALUE));
        }

        /** Declares an integer without a sign. */
        public Setting<Long> unsigned(long fallback) {
            return of(Type.UINT, fallback, Values::unsigned);
        }

        /** Declares an integer without a sign; a value beyond 31 bits becomes the largest {@code int}. */
        public Setting<Integer> unsigned(int fallback) {
            return of(Type.UINT, fallback, text -> Math.clamp(Values.unsigned(text), 0, Integer.MAX_VALUE));
        }

        /** Declares a duration. */
        public Setting<Duration> duration(Duration fallback) {
            return of(Type.DURATION, fallback, Values::duration);
        }

        /** Declares a text, or one of the words of {@link #among}. */
        public Setting<String> text(String fallback) {
            return of(choices.isEmpty() ? Type.STRING : Type.CHOICE, fallback, Function.identity());
        }

        /** Declares a list of texts. */
        public Setting<List<String>> list(String... fallback) {
            return of(Type.STRINGS, List.of(fallback), Values::list);
        }

        /** Declares a list of URLs. */
        public Setting<List<String>> urls(String... fallback) {
            return ignoringEmpty().of(Type.URLS, List.of(fallback), Values::urls);
        }

        /** Declares URLs to listen on, of which there are none by default. */
        public Setting<List<String>> listenUrls() {
            return ignoringEmpty().of(Type.URLS, List.of(), Values::listenUrls);
        }

        /** Declares a path, of which there is none by default. */
        public Setting<Optional<Path>> path() {
            return of(
                    Type.STRING, Optional.empty(), text -> Values.nonEmpty(text).map(Path::of));
        }

        /**
         * Declares a setting with a parser of its own.
         *
         * @param parser receives a text of that syntax, and throws an {@link InvalidSettingException} to reject it
         */
        public <T> Setting<T> of(Type syntax, T fallback, Function<String, T> parser) {
            Setting<T> setting = new Setting<>(this, syntax, fallback, parser);
            owner.add(setting);
            return setting;
        }
    }
}
