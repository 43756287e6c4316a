/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.HttpsURLConnection;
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
     * @param tls certificates
     * @param name name of the metric
     * @return its value
     * @throws IOException if the page cannot be read or does not have the metric
     */
    public static double read(String endpoint, ClientSettings.Certificates tls, String name) throws IOException {
        String url = (endpoint.startsWith("http") ? "" : tls.isConfigured() ? "https://" : "http://") + endpoint;
        HttpURLConnection connection =
                (HttpURLConnection) URI.create(url + "/metrics").toURL().openConnection();
        connection.setConnectTimeout(SILENT_MILLIS_MAX);
        connection.setReadTimeout(SILENT_MILLIS_MAX);
        if (connection instanceof HttpsURLConnection secured) {
            secured.setSSLSocketFactory(ClientTls.load(tls).socketFactory());
        }
        try (InputStream in = connection.getInputStream()) {
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n", -1)) {
                if (line.startsWith(name + " ")) {
                    return Double.parseDouble(line.substring(name.length()).strip());
                }
            }
        }
        throw new IOException("could not find: " + name);
    }
}
