/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ReadLimit;
import dev.quorate.api.text.SecretFlags;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.server.config.Declarations;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.Setting;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Finds the declared settings in a configuration file. The case of keys is ignored, as in etcd. */
@API(status = API.Status.INTERNAL)
public final class FileSettings {
    /** Sections in which ignoring an unknown key could disable TLS or client authentication. */
    private static final Set<String> SECURITY_SECTIONS =
            Set.of("client-transport-security", "peer-transport-security", "clienttlsinfo", "peertlsinfo");

    private static final String DATABASE_URL = Flags.DATABASE_URL.name();
    private static final Set<Object> NOTHING = Set.of(false, "", List.of(), Map.of());

    private final Map<String, Setting<?>> byKey = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private final Map<String, Integer> lines = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private final Map<String, String> values = new LinkedHashMap<>();
    private final Map<String, Object> unknownSecurityKeys = new LinkedHashMap<>();
    private final Declarations declared;
    private final List<String> warnings;
    private final NearMisses misses;

    private FileSettings(Declarations declared, List<String> warnings, NearMisses misses) {
        this.misses = misses;
        this.declared = declared;
        this.warnings = warnings;
        for (Setting<?> setting : declared.all()) {
            byKey.put(setting.key(), setting);
        }
        byKey.remove("");
    }

    /**
     * Reads a file.
     *
     * @param warnings receives each part of the file that has no effect
     * @return checked values by the name of their setting, written as in flags
     * @throws InvalidSettingException if the file cannot be read, or a value is malformed
     */
    public static Map<String, String> read(Declarations declared, Path file, List<String> warnings, NearMisses misses) {
        FileSettings found = new FileSettings(declared, warnings, misses);
        Map<String, Object> entries = found.parse(file);
        if (entries.isEmpty()) {
            warnings.add("the configuration file " + file + " has no settings; all have their default values");
        }
        found.addTree("", entries);
        found.unknownSecurityKeys.forEach(found::ignoreIfHarmless);
        if (found.lines.containsKey(DATABASE_URL) && !found.values.containsKey(DATABASE_URL)) {
            String source = DATABASE_URL + " in the configuration file" + found.place(DATABASE_URL);
            misses.addEmptyDatabaseUrl(source);
            warnings.add(source + " is ignored because it is empty; without a database, the log is in Raft");
        }
        return found.values;
    }

    private Map<String, Object> parse(Path file) {
        String text = "";
        try {
            text = ConfigFile.decode(ReadLimit.CONFIGURATION.readAndClose(Files.newInputStream(file)));
            Map<String, Object> entries = ConfigFile.parse(text);
            lines.putAll(ConfigFile.lines(text, warnings::add));
            return entries;
        } catch (NoSuchFileException e) {
            throw new InvalidSettingException("open " + file + ": no such file or directory");
        } catch (AccessDeniedException e) {
            throw new InvalidSettingException("open " + file + ": permission denied");
        } catch (IOException e) {
            throw new InvalidSettingException("open " + file + ": " + e.getMessage());
        } catch (NoClassDefFoundError e) {
            throw new InvalidSettingException("no YAML parser is on the class path to read " + file
                    + ": add org.snakeyaml:snakeyaml-engine (" + e.getMessage() + " is missing)");
        } catch (RuntimeException e) {
            // The parser indents its excerpts of the file, which may begin within a password.
            String cause =
                    text.contains(DATABASE_URL) ? FailureText.of(e).replaceAll(":?\\R {4}.*", "") : e.getMessage();
            throw new InvalidSettingException("error converting YAML to JSON: " + file + ": " + cause
                    + (text.contains("\u00a0") ? "; replace the no-break spaces by spaces" : ""));
        }
    }

    private void addTree(String section, Map<?, ?> entries) {
        entries.forEach((name, value) -> {
            String key = section + name;
            Setting<?> setting = byKey.get(key);
            if (setting != null) {
                values.put(setting.name(), checked(setting, ConfigFile.textOf(setting, value, place(setting.key()))));
            } else if (SECURITY_SECTIONS.contains(
                            section.toLowerCase(Locale.ROOT).replace(".", ""))
                    || isSecuritySetting(String.valueOf(name))) {
                unknownSecurityKeys.put(key, value);
            } else if (value instanceof Map<?, ?> nested) {
                addTree(key + ".", nested);
            } else if (SECURITY_SECTIONS.contains(key.toLowerCase(Locale.ROOT))) {
                throw new InvalidSettingException(key + " in the configuration file must be a section");
            } else { // etcd ignores it, so files with keys of other versions must start
                warnings.add(unknown(key) + " is ignored" + declared.adviceFor(key, true));
                if (!NOTHING.contains(value)) {
                    misses.add(key, "the " + unknown(key), "");
                }
            }
        });
    }

    /** Returns whether a name is that of a TLS flag, or of a key that belongs into a security section. */
    private boolean isSecuritySetting(String name) {
        return byKey.containsKey("client-transport-security." + name)
                || declared.all().stream()
                        .anyMatch(one ->
                                one.group().startsWith("TLS") && one.name().equalsIgnoreCase(name));
    }

    /** Warns of an unknown key of a security section if it asks for nothing, or for what is in force anyway. */
    private void ignoreIfHarmless(String key, Object value) {
        String lower = key.toLowerCase(Locale.ROOT);
        String section = lower.startsWith("peer") ? "peer-transport-security." : "client-transport-security.";
        String name = lower.substring(lower.indexOf('.') + 1).replaceFirst("^peer-", "");
        Setting<?> successor = byKey.get(section + (name.equals("ca-file") ? "trusted-ca-file" : name));
        boolean replaced = isOn(successor)
                || (name.equals("auto-tls") && isOn(byKey.get(section + "cert-file")))
                || (name.equals("client-cert-auth") && demandsCertificates(section));
        String advice = successor != null ? "; use " + successor.key() : "; the keys are " + keysOf(section);
        if (!replaced && !NOTHING.contains(value)) {
            throw new InvalidSettingException(unknown(key) + advice);
        }
        warnings.add(unknown(key) + " is ignored" + (successor == null ? "" : advice));
    }

    private boolean isOn(@Nullable Setting<?> setting) {
        return setting != null && !Set.of("", "false").contains(values.getOrDefault(setting.name(), ""));
    }

    /** A CA file demands certificates on URLs with TLS. Without those, the startup rejects it only for clients. */
    private boolean demandsCertificates(String section) {
        List<String> peers = isOn(Flags.LISTEN_PEER_URLS) ? Flags.LISTEN_PEER_URLS.valueIn(values) : List.of();
        return isOn(byKey.get(section + "trusted-ca-file"))
                && (!section.startsWith("peer")
                        || peers.isEmpty()
                        || peers.stream().anyMatch(url -> MemberUrl.parse(url).isSecure()));
    }

    private String keysOf(String section) {
        return byKey.keySet().stream()
                .filter(key -> key.startsWith(section))
                .map(key -> key.substring(section.length()))
                .collect(Collectors.joining(", ", "", ", in the section " + section.replace(".", "")));
    }

    private String unknown(String key) {
        return "unknown key " + SecretFlags.hideDatabaseUrls(key) + " in the configuration file" + place(key);
    }

    private String place(String key) {
        return lines.containsKey(key) ? " (line " + lines.get(key) + ")" : "";
    }

    private static String checked(Setting<?> setting, String text) {
        if (setting.type() == Setting.Type.CHOICES || (setting.type() == Setting.Type.CHOICE && text.isEmpty())) {
            return setting.defaultText(); // as etcd, which ignores the first and completes the second
        }
        try {
            setting.check(text);
            return text;
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException(
                    switch (setting.type()) {
                        case URLS -> "unexpected error setting up " + setting.key() + ": " + e.getMessage();
                        case GATES -> FailureText.of(e);
                        default ->
                            setting.equals(Flags.INITIAL_CLUSTER_STATE)
                                    ? "unexpected clusterState \"" + text + "\""
                                    : "invalid value \"" + text + "\" for " + setting.key() + ": " + e.getMessage();
                    });
        }
    }
}
