/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.api.text.FailureText;
import java.net.URI;
import java.net.URLDecoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.endpoint.AwsClientEndpointProvider;

/**
 * A parsed {@code s3://BUCKET[/PREFIX][?NAME=VALUE&...]}. The prefix is literal, as in the AWS CLI, and parameters may
 * be percent-encoded. No error repeats a value, since a misplaced secret can be in any of them.
 *
 * @param prefix empty, or ends with a slash
 * @param endpoint from the URL or the SDK's settings; null for AWS
 * @param caFile from the URL or {@code AWS_CA_BUNDLE}; empty for the default CAs
 * @param pathStyle whether requests name the bucket in the path, and not in the host name
 */
record S3Url(
        String bucket,
        String prefix,
        @Nullable URI endpoint,
        @Nullable String region,
        String caFile,
        boolean pathStyle,
        ServerEncryption sse) {
    private static final List<String> PARAMETERS =
            List.of("endpoint", "region", "ca-file", "addressing-style", "sse", "sse-kms-key-id");
    private static final String CREDENTIALS =
            " must not contain credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY instead";
    private static final String HTTP_HINT = "; write https://BUCKET.s3.REGION.amazonaws.com/PREFIX as"
            + " s3://BUCKET/PREFIX?region=REGION, and the address of another service as ?endpoint=URL";

    /** Server-side encryption. Null selects the bucket's default algorithm, or the service's default key. */
    record ServerEncryption(
            @Nullable String algorithm, @Nullable String kmsKey) {}

    static S3Url parse(String url) {
        require(!url.matches("(?s)\\s*[\"'`\\p{Pi}].*"), "the URL of a bucket begins with a quote; remove the quotes");
        require(
                url.matches("(?is)\\p{javaWhitespace}*s3://.*"),
                "the URL of a bucket must have the form s3://BUCKET/PREFIX"
                        + (url.matches("(?is)\\s*http.*") ? HTTP_HINT : ""));
        require(
                !url.matches("(?s).*#[^/?&]*=.*"),
                "the URL of a bucket takes no \"#NAME=\", except for #timelines= in --initial-snapshot");
        String[] parts = url.strip().substring("s3://".length()).split("\\?", 2);
        List<String> path = List.of(parts[0].split("/+", -1));
        require(!url.contains("@") || !path.get(0).matches(".*[:@].*"), "the URL" + CREDENTIALS);
        require(
                path.get(0).matches("[a-z0-9][a-z0-9._-]{1,61}[a-z0-9]"),
                "s3:// must be followed by a bucket name of 3 to 63 lower-case letters, digits, dots and hyphens;"
                        + " the address of a service belongs in ?endpoint=URL");
        require(!path.get(0).endsWith(".amazonaws.com"), "s3:// must be followed by the bucket name alone" + HTTP_HINT);
        StringBuilder prefix = new StringBuilder();
        for (String segment : path.subList(1, path.size())) {
            require(
                    !segment.matches("(?s)\\.\\.?|.*\\p{Cc}.*"),
                    "the prefix contains \".\", \"..\" or a control character");
            require(
                    !segment.matches("[\\h\"].*|.*[\\h\"]"),
                    "a part of the prefix begins or ends with a space or a quote; remove it");
            require(
                    !segment.matches(".*&(" + String.join("|", PARAMETERS) + ")=.*"),
                    "the first parameter must follow a \"?\"");
            prefix.append(segment).append(segment.isEmpty() ? "" : "/");
        }
        Map<String, String> parameters = parameters(parts.length > 1 ? parts[1] : "");
        String region = parameters.get("region");
        require(region == null || region.matches("[A-Za-z0-9-]+"), "the region must be a name such as eu-west-1");
        String given = parameters.get("endpoint");
        URI endpoint = given == null
                ? endpoint(
                        "the endpoint in AWS_ENDPOINT_URL, AWS_ENDPOINT_URL_S3 or the AWS profile",
                        S3Url::configuredEndpoint)
                : endpoint("the endpoint", () -> Optional.of(URI.create(given)));
        String style = parameters.getOrDefault("addressing-style", endpoint == null ? "virtual" : "path");
        require(style.matches("path|virtual"), "addressing-style must be path or virtual");
        String kmsKey = parameters.get("sse-kms-key-id");
        String sse = parameters.getOrDefault("sse", kmsKey == null ? null : "aws:kms");
        require(sse == null || sse.matches("AES256|aws:kms(:dsse)?"), "sse must be AES256, aws:kms or aws:kms:dsse");
        require(kmsKey == null || !"AES256".equals(sse), "sse-kms-key-id needs sse=aws:kms");
        require(kmsKey == null || kmsKey.matches("[\\w:/.-]+"), "sse-kms-key-id must be the ID, alias or ARN of a key");
        return new S3Url(
                path.get(0),
                prefix.toString(),
                endpoint,
                region,
                parameters.getOrDefault("ca-file", System.getenv().getOrDefault("AWS_CA_BUNDLE", "")),
                style.equals("path"),
                new ServerEncryption(sse, kmsKey));
    }

    private static Map<String, String> parameters(String query) {
        Map<String, String> parameters = new HashMap<>();
        for (String pair : query.strip().split("\\s*&\\s*", -1)) {
            if (pair.isEmpty()) {
                continue;
            }
            String name = pair.split("=", 2)[0];
            require(
                    PARAMETERS.contains(name),
                    "unknown parameter" + (pair.matches("[A-Za-z_-]{1,24}=.*") ? " \"" + name + "\"" : "")
                            + "; the URL takes " + String.join(", ", PARAMETERS) + ", and no credentials");
            require(pair.length() > name.length() + 1, "the parameter " + name + " has no value");
            String value =
                    pair.substring(name.length() + 1).replace("+", "%2B").replaceAll("%(?!\\p{XDigit}{2})", "%25");
            require(
                    parameters.put(name, URLDecoder.decode(value, UTF_8)) == null,
                    "the parameter " + name + " appears twice");
        }
        return parameters;
    }

    private static Optional<URI> configuredEndpoint() {
        return AwsClientEndpointProvider.builder()
                .serviceEndpointOverrideEnvironmentVariable("AWS_ENDPOINT_URL_S3")
                .serviceEndpointOverrideSystemProperty("aws.endpointUrlS3")
                .serviceProfileProperty("s3")
                .resolveFromOverrides();
    }

    private static @Nullable URI endpoint(String source, Supplier<Optional<URI>> parser) {
        String form = source + " must have the form https://HOST[:PORT] or http://HOST[:PORT]";
        URI uri;
        try {
            uri = parser.get().orElse(null);
        } catch (RuntimeException e) {
            String message = FailureText.of(e);
            throw new IllegalArgumentException(
                    message.matches("[^:/@]* on line \\d+.*")
                            ? "the AWS config or credentials file is invalid: " + message
                            : form);
        }
        if (uri != null) {
            require(!uri.toString().contains("@"), source + CREDENTIALS);
            require(uri.toString().matches("https?://[^?#]+") && uri.getHost() != null && uri.getPort() < 65536, form);
        }
        return uri;
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
