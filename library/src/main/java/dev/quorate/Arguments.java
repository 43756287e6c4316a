/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import java.time.Duration;
import java.util.Objects;

/** Checks and converts the arguments of the API. Messages name the argument and never repeat it. */
final class Arguments {
    private Arguments() {}

    /** Encodes a text. UTF-8 would turn an unpaired surrogate into "?", so that different keys became one. */
    static Bytes utf8(String text, String name) {
        int length = present(text, name).length();
        for (int i = 0; i < length; i++) {
            char unit = text.charAt(i);
            if (Character.isSurrogate(unit)
                    && !(i + 1 < length && Character.isSurrogatePair(unit, text.charAt(i + 1)))
                    && !(i > 0 && Character.isSurrogatePair(text.charAt(i - 1), unit))) {
                throw new IllegalArgumentException(
                        "the " + name + " has an unpaired surrogate at index " + i + "; pass binary data as Bytes");
            }
        }
        return Bytes.utf8(text);
    }

    static Bytes key(String key) {
        return key(utf8(key, "key"));
    }

    static Bytes key(Bytes key) {
        return notEmpty(key, "key");
    }

    static Bytes notEmpty(Bytes bytes, String name) {
        if (present(bytes, name).isEmpty()) {
            throw new IllegalArgumentException("the " + name + " is empty");
        }
        return bytes;
    }

    static Duration positive(Duration duration, String name) {
        if (present(duration, name).isNegative() || duration.isZero()) {
            throw new IllegalArgumentException("the " + name + " is not positive: " + duration);
        }
        return duration;
    }

    static <T> T present(T argument, String name) {
        return Objects.requireNonNull(argument, () -> "the " + name + " is null");
    }
}
