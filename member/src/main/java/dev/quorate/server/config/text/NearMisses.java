/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import dev.quorate.server.config.ConfigRules;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apiguardian.api.API;

/**
 * Ignored keys and variables that were probably meant to say where the data or its backups are. A near miss differs
 * from such a setting by case, separators or one edit, which may swap two neighbouring letters. Not thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class NearMisses {
    private static final List<String> LOCATIONS = List.of(
            "backup-dir",
            "backup-url",
            "config-file",
            "data-dir",
            "database-schema",
            "database-url",
            "initial-snapshot",
            "wal-dir");

    private final Map<String, String> settings = new TreeMap<>(); // by the description of the miss

    public NearMisses() {}

    /**
     * Notes an unknown name if it is a near miss, and returns whether it is.
     *
     * @param source describes the name, without its value
     * @param prefixes the texts that may precede the name of a setting
     */
    public boolean add(String name, String source, String... prefixes) {
        for (String setting : LOCATIONS) {
            for (String prefix : prefixes) {
                if (isWithinOneEdit(letters(name), letters(prefix + setting))) {
                    settings.put(source + " resembles the setting " + setting + ", which is not set", setting);
                    return true;
                }
            }
        }
        return false;
    }

    /** Notes a key or variable of {@code database-url} that has no value, as if a secret were missing. */
    public void addEmptyDatabaseUrl(String source) {
        settings.put(source + " is empty, so database-url is not set", "database-url");
    }

    /**
     * Rejects a startup that would write no backups, or create a store in place of the one that was meant.
     *
     * @param isUnset tests the name of a setting
     * @param hasStore whether the member has data already, or a database that no setting names
     * @return the near miss of {@code database-schema}, or an empty text. Only the database knows whether it has a
     *     store
     */
    public String check(Predicate<String> isUnset, boolean hasStore) {
        boolean createsStore = !hasStore && isUnset.test("database-url");
        StringJoiner schemas = new StringJoiner("; ");
        settings.forEach((miss, setting) -> {
            if (setting.equals("database-schema")) {
                if (isUnset.test(setting)) {
                    schemas.add(miss);
                }
                return;
            }
            boolean ofBackups = setting.startsWith("backup-");
            ConfigRules.refuseIf(
                    isUnset.test(setting) && (ofBackups || createsStore),
                    miss + (ofBackups ? ". No backups would go there" : ". This startup would create a new store")
                            + ", so correct or remove it");
        });
        return schemas.toString();
    }

    private static String letters(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[^\\p{L}\\d]", "");
    }

    private static boolean isWithinOneEdit(String one, String other) {
        int start = Arrays.mismatch(one.toCharArray(), other.toCharArray());
        if (start < 0) {
            return true;
        }
        String left = one.substring(start);
        String right = other.substring(start);
        String leftRest = left.substring(Math.min(1, left.length()));
        String rightRest = right.substring(Math.min(1, right.length()));
        return leftRest.equals(rightRest)
                || leftRest.equals(right)
                || left.equals(rightRest)
                || left.replaceFirst("(.)(.)", "$2$1").equals(right);
    }
}
