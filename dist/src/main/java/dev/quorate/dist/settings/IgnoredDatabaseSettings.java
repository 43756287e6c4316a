/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.StorageConfig;
import dev.quorate.server.config.text.DatabaseFlags;
import dev.quorate.server.config.text.Declarations;
import dev.quorate.server.datadir.DataDir;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Database settings that have no effect, although they may be meant to select the store. Never shows a value. */
final class IgnoredDatabaseSettings {
    private static final String OVERRIDDEN = " is ignored because there is a configuration file";

    private final List<String> reasons = new ArrayList<>();
    private String urlSource = "";

    IgnoredDatabaseSettings(
            Declarations flags, Map<String, String> line, Map<String, String> environment, boolean fromFile) {
        new TreeMap<>(environment).forEach((variable, value) -> {
            if (!includes(variable)) {
                return;
            }
            if (flags.all().stream().noneMatch(flag -> flag.variables().contains(variable))) {
                reasons.add("unrecognized environment variable " + variable);
            } else if (value.isEmpty() || value.equals("\r")) {
                reasons.add(variable + " is ignored because it is empty");
            } else if (fromFile) {
                addOverridden(variable, flags.get(DatabaseFlags.URL).variables().contains(variable));
            }
        });
        for (String flag : line.keySet()) {
            if (fromFile && flag.startsWith("database-")) {
                addOverridden("--" + flag, flag.equals(DatabaseFlags.URL));
            }
        }
    }

    /** Also matches a name in lower case, or after a byte order mark. */
    static boolean includes(String variable) {
        return variable.matches("(?is)\\W*(ETCD|QUORATE)_DATABASE.*");
    }

    private void addOverridden(String source, boolean url) {
        reasons.add(source + OVERRIDDEN);
        urlSource = url ? source : urlSource;
    }

    /** Returns warnings that name the log in use. Throws if a new Raft store would replace an ignored database. */
    List<String> check(boolean usesDatabase, StorageConfig storage) {
        ConfigRules.refuseIf(
                !usesDatabase && !urlSource.isEmpty() && !DataDir.holdsLog(storage),
                urlSource + OVERRIDDEN + ", so the server would create a new Raft store: put database-url into that"
                        + " file, with database-password-file for the password, or remove " + urlSource
                        + " to use Raft");
        String log = usesDatabase
                ? "; the log is in PostgreSQL, as the remaining settings configure it"
                : "; the log is in Raft, not in a database";
        return reasons.stream().map(reason -> reason + log).toList();
    }
}
