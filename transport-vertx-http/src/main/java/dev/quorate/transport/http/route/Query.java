/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import dev.quorate.api.bytes.Bytes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apiguardian.api.API;

/**
 * Parameters in the form {@code a=1&b=2}, from a URL or a body. They are decoded on demand, so parameters that no
 * handler uses take no memory.
 *
 * <p>Source: Go 1.26, {@code net/url/url.go}, {@code ParseQuery}.
 *
 * @param escaped as the client sent them
 */
@API(status = API.Status.INTERNAL)
public record Query(Bytes escaped) {
    /** Query without parameters. */
    public static final Query EMPTY = new Query(Bytes.EMPTY);

    /**
     * Returns the values of a parameter, without the malformed ones, as Go's {@code URL.Query} does. A request that
     * changes data uses {@link #firstValues} instead.
     */
    public List<String> values(String name) {
        List<String> values = new ArrayList<>();
        forEach((given, value) -> {
            if (isValid(given) && isValid(value) && decodedName(given).equals(name)) {
                values.add(Escapes.decode(value, ' ').toUtf8());
            }
        });
        return values;
    }

    /**
     * Returns the first value for each of some names. A semicolon is data; see {@link #refuseSemicolons}.
     *
     * @throws IllegalArgumentException if any parameter has an invalid escape, even one with another name
     */
    public Map<String, Bytes> firstValues(Set<String> names) {
        Map<String, Bytes> values = new HashMap<>();
        forEach((given, value) -> {
            Escapes.check(given);
            Escapes.check(value);
            String name = decodedName(given);
            if (names.contains(name)) {
                values.computeIfAbsent(name, first -> Escapes.decode(value, ' '));
            }
        });
        return values;
    }

    /**
     * Returns this query if it has no semicolon, which some clients mean as a separator and others as data.
     *
     * @throws IllegalArgumentException if it has one
     */
    public Query refuseSemicolons() {
        if (find(escaped, ';', 0) < escaped.length()) {
            throw new IllegalArgumentException("invalid semicolon separator in query");
        }
        return this;
    }

    /** Passes the escaped name and value of each parameter. */
    private void forEach(BiConsumer<Bytes, Bytes> parameter) {
        int start = 0;
        while (start < escaped.length()) {
            int end = find(escaped, '&', start);
            if (end > start) {
                Bytes pair = escaped.slice(start, end);
                int equal = find(pair, '=', 0);
                parameter.accept(pair.slice(0, equal), pair.slice(Math.min(equal + 1, pair.length()), pair.length()));
            }
            start = end + 1;
        }
    }

    private static boolean isValid(Bytes part) {
        return Escapes.firstInvalid(part) < 0 && find(part, ';', 0) == part.length();
    }

    private static String decodedName(Bytes name) {
        return Escapes.decode(name, ' ').toUtf8();
    }

    /** Returns the index of a character, or the length if it is missing. */
    private static int find(Bytes text, char wanted, int start) {
        int at = start;
        while (at < text.length() && text.at(at) != wanted) {
            at++;
        }
        return at;
    }
}
