/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.text.ShellText;
import dev.quorate.server.config.Declarations;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.Setting;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Texts that the program prints: version, usage and first steps. */
@API(status = API.Status.INTERNAL)
public final class Usage {
    private static final int WIDTH = 100;
    private static final String INDENT = "      ";

    private Usage() {}

    /** Returns the versions of the API and of Quorate. */
    public static String version() {
        return "etcd Version: " + EtcdVersion.SERVER + "\nQuorate Version: " + ownVersion() + "\n";
    }

    /** Returns the version of Quorate with the time and the commit of the build, which the launcher passes. */
    public static String ownVersion() {
        return System.getProperty("quorate.version", "unknown");
    }

    /** Returns the ways to call the server. */
    public static String synopsis() {
        return "Usage:\n\n  quorated [flags]\n    Start a server.\n\n  quorated --version\n"
                + "    Show the version.\n\n  quorated -h | --help\n    Show the flags.\n";
    }

    /**
     * Returns where the server listens, where its data is, a request to try, and the address of the console. The
     * launcher passes the command that starts {@code quoratectl}.
     */
    public static String firstSteps(List<String> clientUrls, @Nullable Path dataDir, Optional<String> console) {
        String endpoints = String.join(",", clientUrls);
        return "\nQuorate listens on " + endpoints + " and stores its data in "
                + (dataDir == null ? "the database" : dataDir.toAbsolutePath())
                + ".\nPut a key:  " + ShellText.quote(System.getProperty("quorate.ctl", "quoratectl"))
                + " --endpoints=" + ShellText.quote(endpoints)
                + " put greeting hello\n"
                + console.map(address -> "Open the console:  " + address + "\n").orElse("")
                + "Stop the server with Ctrl-C.\n\n";
    }

    /** Returns the settings by their group, without the flags that etcd ignores too. */
    static Map<String, List<Setting<?>>> groups(Declarations flags) {
        Map<String, List<Setting<?>>> groups = new LinkedHashMap<>();
        for (Setting<?> flag : flags.all()) {
            if (flag.effect() != Setting.Effect.IGNORED) {
                groups.computeIfAbsent(flag.group(), title -> new ArrayList<>()).add(flag);
            }
        }
        return groups;
    }

    /** Returns the flags of the server with their defaults and descriptions, and the feature gates. */
    public static String flags(Declarations flags) {
        StringBuilder text = new StringBuilder(
                "\nFlags (also as environment variables ETCD_NAME_OF_FLAG, or as keys in --config-file):\n");
        groups(flags).forEach((title, members) -> {
            text.append('\n').append(title).append(":\n");
            for (Setting<?> flag : members) {
                if (!flag.isKeyOnly()) {
                    String mark = flag.effect() == Setting.Effect.SERVED ? "" : "  (no effect)";
                    describe(text, "--" + flag.name() + " '" + flag.defaultText() + "'" + mark, flag.description());
                }
            }
        });
        text.append("\nFeature gates:\n");
        for (FeatureGate gate : FeatureGate.values()) {
            describe(text, gate.text() + "=" + MemberConfig.DEFAULTS.isEnabled(gate), gate.description());
        }
        return text.toString();
    }

    /** Returns the synopsis and the flags of a proxy. */
    public static String ofProxy(String command, Declarations flags) {
        StringBuilder text = new StringBuilder("Usage:\n  quorated " + command + " start [flags]\n\nFlags:\n");
        flags.all().stream().sorted(Comparator.comparing(Setting::name)).forEach(flag -> {
            String type = flag.type() == Setting.Type.BOOL
                    ? ""
                    : " " + flag.type().name().toLowerCase(Locale.ROOT);
            String fallback = flag.defaultText().isEmpty() ? "" : " (default " + flag.defaultText() + ")";
            describe(text, "--" + flag.name() + type + fallback, flag.description());
        });
        return text.toString();
    }

    private static void describe(StringBuilder text, String head, String description) {
        text.append("  ").append(head).append('\n');
        String rest = description.replace("`", "");
        while (!rest.isEmpty()) {
            int space = rest.lastIndexOf(' ', WIDTH - INDENT.length());
            int end = INDENT.length() + rest.length() <= WIDTH || space < 0 ? rest.length() : space;
            text.append(INDENT).append(rest, 0, end).append('\n');
            rest = rest.substring(end).strip();
        }
    }
}
