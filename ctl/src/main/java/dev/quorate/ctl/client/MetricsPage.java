/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import dev.quorate.connect.HttpCaller;
import dev.quorate.ctl.channel.Certificates;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.SSLContext;
import org.apiguardian.api.API;

/** The page {@code /metrics} of a server. */
@API(status = API.Status.INTERNAL)
public final class MetricsPage {
    private static final int SILENT_MILLIS_MAX = 30_000;

    private MetricsPage() {}

    /**
     * Reads a metric without labels.
     *
     * @param endpoint address of the server
     * @throws IOException if the page cannot be read or does not have the metric
     */
    public static double read(String endpoint, Certificates tls, String name) throws IOException {
        String url = (endpoint.startsWith("http") ? "" : tls.isConfigured() ? "https://" : "http://") + endpoint;
        SSLContext context = url.startsWith("https") ? tls.context() : null;
        try (HttpCaller http = new HttpCaller(context == null ? null : () -> context, null)) {
            return http.send(
                    HttpCaller.Request.get(URI.create(url + "/metrics"), SILENT_MILLIS_MAX),
                    (status, headers, body) -> {
                        for (String line : new String(body.readAllBytes(), StandardCharsets.UTF_8).split("\n", -1)) {
                            if (line.startsWith(name + " ")) {
                                return Double.parseDouble(
                                        line.substring(name.length()).strip());
                            }
                        }
                        throw new IOException(
                                status == 200 ? "could not find: " + name : url + "/metrics: status " + status);
                    });
        }
    }
}
