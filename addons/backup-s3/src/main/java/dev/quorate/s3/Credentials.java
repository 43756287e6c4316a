/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;

/** The SDK's usual sources of credentials, with failures that cannot be taken for those of the bucket. */
final class Credentials implements AwsCredentialsProvider, AutoCloseable {
    /** The SDK joins the failures of all sources into one text. This finds the first source that is configured. */
    private static final Pattern CONFIGURED =
            Pattern.compile("(?s), (WebIdentityToken|Profile|Container)\\w*Provider\\((?:(?!\\): ).)*+\\): "
                    + "(?!Either the|Cannot fetch credentials from container - neither|[^:]*no credentials for profile 'default')"
                    + "(?:[\\w.]+Exception: )*(.*?)(?:: ProfileFile\\(|, \\w+Provider\\(|]$)");

    private static final Pattern OUTAGE = Pattern.compile(
            "Unable to execute HTTP|Status Code: (5|429)|Rate exceeded|metadata service|could not be reached");

    private final DefaultCredentialsProvider sources =
            DefaultCredentialsProvider.builder().build();
    private volatile @Nullable AwsCredentials latest;

    /** Thrown if no source has credentials. */
    static final class Failure extends RuntimeException {
        private static final long serialVersionUID = 1;

        final boolean mayPass;

        Failure(String message, boolean mayPass) {
            super(message);
            this.mayPass = mayPass;
        }
    }

    @Override
    public AwsCredentials resolveCredentials() {
        try {
            AwsCredentials resolved = sources.resolveCredentials();
            latest = resolved;
            return resolved;
        } catch (RuntimeException e) {
            // Only its own message, because its causes may quote the output of a credential process.
            throw explain(Objects.requireNonNullElse(e.getMessage(), "unknown failure"));
        }
    }

    private Failure explain(String message) {
        boolean renewal = latest != null;
        int list = message.indexOf(" : [");
        Matcher source = CONFIGURED.matcher(message.substring(Math.max(0, list)));
        if (!source.find()) {
            return renewal
                    ? new Failure("cannot renew the credentials" + (list < 0 ? ": " + quote(message) : ""), true)
                    : new Failure(
                            "found no credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use an AWS profile or role",
                            false);
        }
        String reason = source.group(2).contains("'signin'")
                ? "profiles of \"aws login\" are not supported; use \"aws sso login\", or \"aws configure export-credentials\""
                : quote(source.group(2))
                        + (source.group(2).matches("(?is).*\\bSSO\\b.*") ? "; run \"aws sso login\"" : "");
        return new Failure(
                "cannot get the credentials of the " + (source.group(1).equals("Profile") ? "AWS profile: " : "role: ")
                        + reason,
                renewal || OUTAGE.matcher(source.group(2)).find());
    }

    /** Returns the first line of a service's text, without keys, tokens, signed requests and control characters. */
    String quote(String text) {
        AwsCredentials known = latest;
        String line = text.strip().lines().findFirst().orElse("");
        if (known != null) {
            String token = known instanceof AwsSessionCredentials session ? session.sessionToken() : "";
            for (String secret : List.of(token, known.secretAccessKey(), known.accessKeyId())) {
                line = secret.length() < 4 ? line : line.replace(secret, "***");
            }
        }
        line = line.replaceAll("[\\p{C}\\p{Z}]+", " ")
                .replaceAll("(?i)(AWS4-HMAC|canonical ?(request|string)|string.?to.?sign|security-token[:=]).*", "***")
                .replaceAll("[A-Za-z0-9+/=%]{40}[\\w+/=%-]*", "***")
                .replaceAll(" \\(SDK Attempt Count: \\d+\\)", "");
        return line.length() > 500 ? line.substring(0, 500) + "..." : line;
    }

    @Override
    public void close() {
        sources.close();
    }
}
