/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import dev.quorate.api.model.EtcdVersion;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Properties;

/** Texts that the program prints: version, usage and first steps. */
final class Usage {
    private Usage() {}

    static String version() {
        Properties build = new Properties();
        try (InputStream file = Objects.requireNonNull(Usage.class.getResourceAsStream("build.properties"))) {
            build.load(new java.io.InputStreamReader(file, StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return "etcd Version: " + EtcdVersion.SERVER + "\nQuorate Version: " + build.getProperty("version") + "\n";
    }

    static String synopsis() {
        return "Usage:\n\n  quorated [flags]\n    Start a server.\n\n  quorated --version\n"
                + "    Show the version.\n\n  quorated -h | --help\n    Show the flags.\n";
    }

    /** Returns where the server listens, where its data is, and a request to try. */
    static String firstSteps(List<String> clientUrls, Path dataDir) {
        String endpoints = String.join(",", clientUrls);
        return "\nQuorate listens on " + endpoints + " and stores its data in " + dataDir.toAbsolutePath()
                + ".\nPut a key:  etcdctl --endpoints=" + endpoints
                + " put greeting hello\nStop the server with Ctrl-C.\n\n";
    }

    static String flags(Flags flags) {
        StringBuilder text =
                new StringBuilder("\nFlags (also as variables ETCD_NAME_OF_FLAG, or keys of --config-file):\n");
        for (Flag flag : flags.all()) {
            if (flag.support() != Flag.Support.IGNORED && !flag.isKeyOnly()) {
                text.append("  --")
                        .append(flag.name())
                        .append(" '")
                        .append(flag.fallback())
                        .append('\'');
                if (flag.support() != Flag.Support.SERVED) {
                    text.append("  (no effect)");
                }
                text.append('\n');
            }
        }
        return text.toString();
    }
}
