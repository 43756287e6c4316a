/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spi;

import dev.quorate.api.platform.Metrics;
import dev.quorate.recipe.Scheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import javax.net.ssl.X509KeyManager;
import javax.net.ssl.X509TrustManager;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Options of a client that concern its store.
 *
 * @param user user to log in as; empty for none
 * @param password gives the password for each login; may block
 * @param followInterval how often the members are added to the endpoints; zero for never
 * @param tls certificates
 * @param timeLimit limit of a call
 * @param scheduler clock and timer of the client
 * @param metrics a further receiver of the measurements of the member that the URL starts
 * @param startLimit limit of the wait for the store; null for none
 * @param currentUrl gives the URL for each connection to a database; null if it never changes
 */
@API(status = API.Status.INTERNAL)
// More than seven components: one per option of the builder
public record StoreOptions(
        String user,
        Supplier<String> password,
        Duration followInterval,
        Tls tls,
        Duration timeLimit,
        Scheduler scheduler,
        @Nullable Metrics metrics,
        @Nullable Duration startLimit,
        @Nullable Supplier<String> currentUrl) {
    /**
     * Refuses the options that only a connection has.
     *
     * @throws IllegalArgumentException if one is set
     */
    public void requireEmbedded() {
        if (!user.isEmpty()) {
            throw new IllegalArgumentException(
                    "a user has no effect on an embedded store, where the program has all permissions; a database user belongs in the URL");
        } else if (!followInterval.isZero()) {
            throw new IllegalArgumentException("following the members has no effect on an embedded store");
        } else if (tls.isSet()) {
            throw new IllegalArgumentException("TLS options have no effect on an embedded store;"
                    + " its ports are configured by parameters such as cert-file");
        }
    }

    /**
     * Refuses the options of a member that the URL starts.
     *
     * @throws IllegalArgumentException if one is set
     */
    public void requireNoOwnMember() {
        if (metrics != null) {
            throw new IllegalArgumentException(
                    "metrics have an effect only on mem: and file: and on a database URL, which start a member");
        }
    }

    /** Omits the password. */
    @Override
    public String toString() {
        return "StoreOptions[user=" + user + "]";
    }

    /**
     * Certificates of a client. Each kind has at most one source.
     *
     * @param trust checks the certificates of servers
     * @param certificateFile PEM or DER file with the certificate of the client
     * @param keyFile PEM file with its key
     * @param authoritiesFile PEM or DER file with the trusted authorities
     */
    public record Tls(
            @Nullable X509KeyManager keys,
            @Nullable X509TrustManager trust,
            @Nullable Path certificateFile,
            @Nullable Path keyFile,
            @Nullable Path authoritiesFile) {
        /** Returns whether anything differs from the defaults of the platform. */
        public boolean isSet() {
            return keys != null || trust != null || certificateFile != null || authoritiesFile != null;
        }
    }
}
