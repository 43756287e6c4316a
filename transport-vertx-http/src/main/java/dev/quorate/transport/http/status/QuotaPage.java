/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.status;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.problem.QuotaReport;
import dev.quorate.api.problem.QuotaReport.Rule;
import dev.quorate.api.problem.QuotaReport.Usage;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.JsonWriter;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import java.util.Base64;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;

/** The endpoint {@code /quotas}: the prefix quotas and their usage. Only root may read it. */
final class QuotaPage {
    private static final int KEYS_MAX = 100;

    private QuotaPage() {}

    static CompletableFuture<Page> of(Services services, HttpRequest request) {
        List<Bytes> keys;
        try {
            keys = request.query().values("key").stream()
                    .map(key -> Bytes.wrap(Base64.getUrlDecoder().decode(key)))
                    .toList();
        } catch (IllegalArgumentException e) {
            return CompletableFuture.completedFuture(Page.badRequest("key must be in base64url"));
        }
        if (keys.size() > KEYS_MAX) {
            return CompletableFuture.completedFuture(Page.badRequest("at most " + KEYS_MAX + " keys per request"));
        }
        return services.as(request.caller())
                .maintenance()
                .prefixQuotas(keys)
                .handle((report, failure) -> failure == null ? page(report) : error(EtcdException.causeOf(failure)));
    }

    private static Page error(Throwable failure) {
        int status = 503;
        if (failure instanceof EtcdException known) {
            boolean unknownUser = known.code() == StatusCode.UNAUTHENTICATED
                    || known.is(EtcdError.USER_EMPTY)
                    || known.is(EtcdError.USER_NOT_FOUND);
            status = unknownUser ? 401 : known.code() == StatusCode.PERMISSION_DENIED ? 403 : status;
        }
        return Page.error(status, FailureText.of(failure));
    }

    private static Page page(QuotaReport report) {
        StringJoiner rules = new StringJoiner(",", "[", "]");
        for (Rule rule : report.rules()) {
            rules.add(entry(rule, rule.prefix()) + "}");
        }
        StringJoiner usage = new StringJoiner(",", "[", "]");
        for (Usage one : report.usage()) {
            usage.add(entry(one.rule(), one.prefix()) + ",\"text\":" + JsonWriter.quote(one.text()) + ",\"keys\":"
                    + one.keys() + ",\"bytes\":" + one.bytes() + ",\"counting\":" + one.counting() + "}");
        }
        return Page.ok(
                "application/json",
                "{\"fingerprint\":\"" + report.fingerprint() + "\",\"rules\":" + rules + ",\"usage\":" + usage + "}\n");
    }

    private static String entry(Rule rule, Bytes prefix) {
        return "{\"line\":" + rule.line() + ",\"action\":\"" + rule.action() + "\",\"scope\":\"" + rule.scope()
                + "\",\"prefix\":\"" + Base64.getEncoder().encodeToString(prefix.toArray()) + "\",\"maxKeys\":"
                + rule.keysMax() + ",\"maxBytes\":" + rule.bytesMax();
    }
}
