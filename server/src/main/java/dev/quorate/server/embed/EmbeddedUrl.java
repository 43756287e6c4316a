/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import dev.quorate.server.config.Flags;
import dev.quorate.server.config.text.TextSettings;
import java.io.File;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * A {@code mem:}, {@code file:} or database URL. It need not be a valid URI, so that {@code "file:" + path} works with
 * spaces and backslashes. Values may be secrets, so no message repeats one.
 *
 * @param directory the data directory; null in memory
 * @param parameters decoded values by their names
 */
record EmbeddedUrl(@Nullable Path directory, Map<String, String> parameters) {
    static EmbeddedUrl parse(String url) {
        if (!url.startsWith("mem:") && !url.startsWith("file:")) {
            return ofDatabase(url);
        }
        String[] parts = url.substring(url.indexOf(':') + 1).split("\\?", 2);
        Map<String, String> parameters = parameters(parts.length == 2 ? parts[1] : "");
        if (parameters.containsKey("data-dir")) {
            throw new IllegalArgumentException("the data directory is the path of the URL, as in file:data");
        } else if (url.startsWith("file:")) {
            requireNoSetting(parts[0]);
            return new EmbeddedUrl(Path.of(path(parts[0], File.separatorChar == '\\')), parameters);
        } else if (!parts[0].isEmpty()) {
            throw new IllegalArgumentException(
                    "mem: has no name or path, because each one is a new store; parameters follow a \"?\"");
        }
        return new EmbeddedUrl(null, parameters);
    }

    /** A setting that became part of the path would silently open another, empty store. */
    private static void requireNoSetting(String path) {
        for (String part : path.split("(?=[&;])", -1)) {
            String name = part.replaceFirst("(?s)^[&;]([^=]+)=.*", "$1");
            if (!name.equals(part) && (TextSettings.isSetting(name) || name.equals("config-file"))) {
                throw new IllegalArgumentException("the path of the URL contains the setting " + name
                        + "; write file:DIRECTORY?name=value&name=value. In the name of a directory, write \"&\" as"
                        + " %26 and \";\" as %3B");
            }
        }
    }

    /**
     * Takes the settings of the member out of the URL. No parameter of the driver has a dash, so such a name is a
     * setting or a typo.
     */
    private static EmbeddedUrl ofDatabase(String url) {
        String[] parts = url.split("\\?", 2);
        StringJoiner driver = new StringJoiner("&", "?", "").setEmptyValue("");
        StringJoiner own = new StringJoiner("&");
        for (String parameter : parts.length == 2 ? parts[1].split("&", -1) : new String[0]) {
            boolean setting = parameter.matches("(?s)[a-z]+-[a-z0-9-]+=.*")
                    || TextSettings.isSetting(parameter.split("=", 2)[0]);
            (setting ? own : driver).add(parameter);
        }
        Map<String, String> parameters = parameters(own.toString());
        if (parameters.put(Flags.DATABASE_URL.name(), parts[0] + driver) != null) {
            throw new IllegalArgumentException("the URL names a database already: remove its parameter database-url");
        }
        return new EmbeddedUrl(null, parameters);
    }

    @Override
    public String toString() {
        return "EmbeddedUrl" + parameters.keySet();
    }

    /** Returns the path in the syntax of the system. */
    static String path(String written, boolean windows) {
        String path = decode(written.replaceFirst("^//(localhost)?(?=/|$)", ""), "the path");
        if (path.isEmpty()) {
            throw new IllegalArgumentException("file: needs a directory, as in file:data or file:/var/lib/app");
        } else if (written.matches("(?s)~([/\\\\].*)?")) {
            throw new IllegalArgumentException(
                    "file: does not expand \"~\"; write the home directory in full, or ./~ for a directory of that name");
        } else if (windows) {
            return path.replaceFirst("^/+(?=[A-Za-z]:)", "");
        } else if (path.matches("(?s)/*[A-Za-z]:[/\\\\].*")) {
            throw new IllegalArgumentException("the path of the URL has a drive letter, but this is not Windows");
        } else if (written.matches("(?s)//(?!/|localhost/).*")) {
            throw new IllegalArgumentException(
                    "file:// is followed by a host; write file:relative/path or file:///absolute/path");
        }
        return path;
    }

    private static Map<String, String> parameters(String query) {
        Map<String, String> all = new LinkedHashMap<>();
        for (String parameter : query.split("&", -1)) {
            String[] pair = parameter.split("=", 2);
            if (parameter.isEmpty()) {
                continue;
            }
            if (pair.length < 2 || !pair[0].matches("[\\w.-]+")) {
                throw new IllegalArgumentException("parameter " + (all.size() + 1)
                        + " of the URL is not of the form name=value; write \"?\" as %3F and \"&\" as %26");
            } else if (all.put(pair[0], decode(pair[1], "the parameter " + pair[0])) != null) {
                throw new IllegalArgumentException("the URL has the parameter " + pair[0] + " twice");
            }
        }
        return all;
    }

    private static String decode(String text, String name) {
        if (!text.matches("(?s).*%(?!\\p{XDigit}{2}).*")) {
            String decoded = URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
            if (decoded.indexOf('\uFFFD') < 0) {
                return decoded;
            }
        }
        throw new IllegalArgumentException(
                name + " of the URL has a \"%\" that starts no escape of UTF-8; write the sign itself as %25");
    }
}
