/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/** Redacts the secrets in the server's command line. */
@API(status = API.Status.INTERNAL)
public final class SecretFlags {
    /**
     * A discovery user may be {@code name:password}, the URL of the v2 discovery service ends with its token, and that
     * of a proxy or a database may contain a password.
     */
    private static final Pattern SECRET =
            Pattern.compile("--?(discovery(-password|-user|-token|-proxy)?|initial-cluster-token|database-url)");

    /** These take no secret. But the command line is logged before a misplaced credential or key is refused. */
    private static final Pattern BACKUP = Pattern.compile("--?(backup-(url|dir|key-file)|initial-snapshot)");

    private static final String HIDDEN = "***";

    private SecretFlags() {}

    /** Returns the arguments with asterisks in place of each secret value. */
    public static List<String> redact(List<String> arguments) {
        List<String> shown = new ArrayList<>(arguments);
        for (int i = 0; i < arguments.size(); i++) {
            String[] flag = shown.get(i).split("=", 2);
            if (flag.length == 2) {
                shown.set(i, flag[0] + "=" + redact(flag[0], flag[1]));
            } else if (i + 1 < arguments.size()) {
                shown.set(i + 1, redact(flag[0], arguments.get(i + 1)));
            }
        }
        shown.replaceAll(SecretFlags::hideDatabaseUrls);
        return shown;
    }

    /** Hides each database URL in a text, up to the last quote of its line or else to the end of that line. */
    public static String hideDatabaseUrls(String text) {
        return text.replaceAll("(?i)(jdbc:\\w+:|postgres(?:ql)?://)(.*(?=\")|.*)", "$1" + HIDDEN);
    }

    private static String redact(String flag, String value) {
        if (SECRET.matcher(flag).matches()) {
            return HIDDEN;
        } else if (!BACKUP.matcher(flag).matches()) {
            return value;
        }
        return value.contains("@") || value.contains("AGE-SECRET-KEY-")
                ? HIDDEN
                : value.replaceFirst("(?s)([?&]).*", "$1" + HIDDEN);
    }
}
