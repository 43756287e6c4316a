/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import dev.quorate.api.text.FailureText;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.stream.XMLStreamException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.AbortedException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;

/** Words the SDK's failures as a cause and a remedy, without credentials or class names. */
final class S3Failures {
    static final String NOT_S3 = "the response is not that of an S3 service; check the endpoint and any proxy";

    /** The failure of a source of credentials that is configured, as in a pod with a role. */
    private static final Pattern ROLE_FAILURE = Pattern.compile(
            "(?:WebIdentityToken\\w*|Container)CredentialsProvider\\(\\): (?!Either the|Cannot fetch credentials from container - neither)"
                    + "(?:[\\w.]+Exception: )*(.*?)(?:, \\w+Provider\\(|]$)");

    private S3Failures() {}

    static String describe(Exception failure) {
        if (failure instanceof AwsServiceException response && response.awsErrorDetails() != null) {
            return describe(response.statusCode(), response.awsErrorDetails());
        }
        Throwable root = Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(16)
                .reduce(failure, (outer, inner) -> inner);
        String outer = FailureText.of(failure);
        String text = FailureText.of(root).replaceAll(" \\(SDK Attempt Count: \\d+\\)", "");
        if (outer.contains("Unable to load credentials")) {
            Matcher role = ROLE_FAILURE.matcher(outer);
            return role.find()
                    ? "cannot get the credentials of the role: " + role.group(1)
                    : "found no credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use an AWS profile or role";
        } else if (outer.contains("Unable to load region")) {
            return "found no region; add ?region=REGION to the URL, or ?endpoint=URL for a service other than AWS";
        } else if (text.contains("message header")) {
            return "the credentials contain a line break; remove it";
        } else if (failure instanceof AbortedException) {
            return "interrupted";
        } else if (failure instanceof ApiCallAttemptTimeoutException || root instanceof SocketTimeoutException) {
            return "the service did not respond in time";
        } else if (root instanceof UnknownHostException) {
            return "cannot resolve the host name " + text;
        } else if (root instanceof CertPathBuilderException || outer.contains("PKIX path validation failed")) {
            return "the service's certificate is not trusted (" + text + "); name its CA with ca-file=PATH in the URL";
        } else if (text.contains("Error writing request body")) {
            return "the service closed the connection during the upload; check the credentials, their permissions"
                    + " and the size limit of any proxy";
        } else if (text.contains("unrecognized SSL message")) {
            return "the service does not use TLS; check the scheme and port of the endpoint";
        }
        return root instanceof XMLStreamException
                        || (outer.contains("Unable to unmarshall") && !(root instanceof IOException))
                ? NOT_S3
                : text;
    }

    private static String describe(int status, AwsErrorDetails details) {
        String code = Objects.requireNonNullElse(details.errorCode(), "");
        String region = details.sdkHttpResponse()
                .firstMatchingHeader("x-amz-bucket-region")
                .orElse("REGION");
        String message = Objects.requireNonNullElse(details.errorMessage(), "the request failed");
        String text = switch (code) {
            case "NoSuchBucket" -> "the bucket does not exist; create it, or correct the URL";
            case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken" ->
                "the service rejects the credentials; check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN";
            case "AccessDenied" ->
                "access is denied; check the credentials, their permissions and any lock on the object";
            case "RequestTimeTooSkewed" -> "the clock of this machine differs from that of the service; synchronize it";
            case "PermanentRedirect",
                    "AuthorizationHeaderMalformed",
                    "IllegalLocationConstraintException",
                    "InvalidRegion" -> {
                Matcher expected = Pattern.compile("expecting '([\\w-]+)'").matcher(message);
                yield "the bucket is in another region; set region=" + (expected.find() ? expected.group(1) : region)
                        + " in the URL";
            }
            case "" -> status >= 500 ? "the service is unavailable" : NOT_S3;
            default -> message.lines().findFirst().orElse("");
        };
        return text + " (" + (code + " HTTP " + status).strip() + ")";
    }
}
