/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.KeyText;
import dev.quorate.client.RemoteSettings.Credentials;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Numbers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the quotas per prefix from a member. etcd has none, and only root may read them. */
final class Quotas {
    private static final int QUERY_CHARACTERS_MAX = 2000;
    private static final int QUERY_KEYS_MAX = 100;

    /** Rule, or the usage of one prefix. A limit of -1 means none. */
    record Quota(Bytes prefix, boolean eachChild, String action, long keysMax, long bytesMax, long keys, long bytes) {
        boolean rejects() {
            return action.equals("reject");
        }

        /** Returns the prefix that this rule counts a key towards; null if the rule does not apply. */
        @Nullable
        Bytes scopeOf(Bytes key) {
            if (!key.startsWith(prefix)) {
                return null;
            }
            for (int at = prefix.length(); eachChild && at < key.length(); at++) {
                if (key.at(at) == '/') {
                    return key.slice(0, at + 1).compact();
                }
            }
            return eachChild ? null : prefix;
        }

        String describe() {
            return "quota of " + (prefix.isEmpty() ? "all keys" : KeyText.of(prefix)) + " (" + action + "): "
                    + keys
                    + (keysMax < 0 ? "" : " of " + keysMax) + " keys, " + Numbers.size(bytes)
                    + (bytesMax < 0 ? "" : " of " + Numbers.size(bytesMax));
        }
    }

    final List<Quota> rules = new ArrayList<>();

    private final Map<String, Quota> usage = new LinkedHashMap<>();
    private final Session session;
    private final Console console;
    private String token;

    Quotas(Session session, Client client, Console console) {
        this.session = session;
        this.console = console;
        Credentials user = session.settings().credentials();
        try {
            token = user.password().isEmpty()
                    ? user.token()
                    : client.auth(auth -> auth.authenticate(user.user(), user.password()))
                            .token();
        } catch (EtcdException e) {
            token = ""; // authentication is disabled, or the next call of the command reports the failure
        }
        read("");
    }

    /** Returns the usage of each rule's prefix or fullest children, and of the children that contain these keys. */
    Collection<Quota> usage(Collection<Bytes> keys) {
        StringBuilder query = new StringBuilder();
        int done = 0;
        for (Bytes key : rules.stream().anyMatch(Quota::eachChild) ? keys : List.<Bytes>of()) {
            query.append(query.isEmpty() ? "?key=" : "&key=")
                    .append(Base64.getUrlEncoder().withoutPadding().encodeToString(key.toArray()));
            if (++done == keys.size() || done % QUERY_KEYS_MAX == 0 || query.length() > QUERY_CHARACTERS_MAX) {
                read(query.toString());
                query.setLength(0);
            }
        }
        return usage.values();
    }

    private void read(String query) {
        try (JsonParser json = new JsonFactory().createParser(session.page("/quotas" + query, token))) {
            Map<String, String> fields = new HashMap<>();
            for (JsonToken next = json.nextToken(); next != null; next = json.nextToken()) {
                if (next.isScalarValue()) {
                    fields.put(json.currentName(), json.getText());
                } else if (next == JsonToken.END_OBJECT && fields.containsKey("prefix")) {
                    add(fields, query.isEmpty());
                    fields.clear();
                }
            }
        } catch (IOException | IllegalArgumentException e) {
            console.err().println("warning: cannot read the quotas per prefix: " + FailureText.of(e));
        }
    }

    private void add(Map<String, String> fields, boolean first) {
        Quota quota = new Quota(
                Bytes.wrap(Base64.getDecoder().decode(fields.getOrDefault("prefix", ""))),
                "each-child".equals(fields.get("scope")),
                fields.getOrDefault("action", ""),
                Long.parseLong(fields.getOrDefault("maxKeys", "-1")),
                Long.parseLong(fields.getOrDefault("maxBytes", "-1")),
                Long.parseLong(fields.getOrDefault("keys", "0")),
                Long.parseLong(fields.getOrDefault("bytes", "0")));
        if (fields.containsKey("keys")) {
            usage.put(fields.get("line") + " " + fields.get("prefix"), quota);
        } else if (first) {
            rules.add(quota);
        }
    }
}
