/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import dev.quorate.api.snapshot.ObjectStore.TransientException;
import dev.quorate.api.snapshot.ObjectStore.UnreadableException;
import dev.quorate.api.text.FailureText;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.stream.XMLStreamException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.AbortedException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;

/** Classifies the SDK's failures, and words them as a cause and a remedy, without credentials or class names. */
final class S3Failures {
    static final String NOT_S3 = "the response is not that of an S3 service; check the endpoint and any proxy";

    /** Replaces the JDK's text for a body that ends before its length or its last chunk. */
    private static final String CUT_SHORT = "the service closed the connection before the end of its response";

    /** Codes of transient failures that can come with a status below 500. */
    private static final Set<String> TRANSIENT = Set.of(
            "BadDigest",
            "ExpiredToken",
            "IncompleteBody",
            "InternalError",
            "InvalidRange", // the object was replaced during a download
            "KMS.ThrottlingException",
            "NoSuchUpload",
            "OperationAborted",
            "RequestTimeout",
            "ServiceUnavailable",
            "SlowDown",
            "TokenRefreshRequired");

    /** Finds a failure of server-side encryption in "CODE MESSAGE". AWS reports a denied KMS key as AccessDenied. */
    private static final Pattern KEY_FAILURE =
            Pattern.compile("(?i)^kms|perform: kms:|KMS key|master key|stored using a form of Server Side Encryption");

    /** Failures of a connection that a retry cannot mend. */
    private static final Pattern REJECTED = Pattern.compile("Proxy returns \"\\S+ 4(?!08|29)|No appropriate protocol"
            + "|fatal alert: .*(handshake_failure|protocol_version|certificate|unrecognized_name)");

    private S3Failures() {}

    /**
     * Returns the exception for a failed request.
     *
     * @param start the beginning of the message
     * @param reading whether the request reads an object
     */
    static IOException translate(String start, Exception failure, boolean reading, Credentials credentials) {
        if (failure instanceof AwsServiceException response && response.awsErrorDetails() != null) {
            return translate(start, response, reading, credentials);
        }
        List<Throwable> chain = Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(16)
                .toList();
        Throwable root = chain.getLast();
        String outer = FailureText.of(failure);
        String text = credentials.quote(FailureText.of(root).replace("Premature EOF", CUT_SHORT));
        Optional<Throwable> certificate =
                chain.stream().filter(CertificateException.class::isInstance).findFirst();
        if (root instanceof Credentials.Failure missing) {
            return failure(missing.mayPass, start + missing.getMessage());
        } else if (outer.contains("Unable to load region")) {
            return new IOException(start
                    + "found no region; add ?region=REGION to the URL, or ?endpoint=URL for a service other than AWS");
        } else if (text.contains("message header")) {
            return new IOException(start + "the credentials contain a line break; remove it");
        } else if (failure instanceof AbortedException) {
            return new TransientException(start + "interrupted");
        } else if (failure instanceof ApiCallAttemptTimeoutException || root instanceof SocketTimeoutException) {
            return new TransientException(start + "the service did not respond in time");
        } else if (root instanceof UnknownHostException) {
            return new TransientException(start + "cannot resolve the host name " + text);
        } else if (certificate.isPresent()) {
            return new IOException(start + "the service's certificate is not trusted ("
                    + credentials.quote(FailureText.of(certificate.get()))
                    + "); check the endpoint, and name a private CA with ca-file=PATH in the URL");
        } else if (text.contains("Error writing request body")) {
            return new TransientException(start + "the service closed the connection during the upload; if that"
                    + " persists, check the credentials, their permissions and the size limit of any proxy");
        } else if (text.contains("unrecognized SSL message")) {
            return new IOException(start + "the service does not use TLS; check the scheme and port of the endpoint");
        } else if (root instanceof XMLStreamException
                || outer.matches("(?is).*(invalid Http response|a status code of -1).*")
                || (outer.contains("Unable to unmarshall") && !(root instanceof IOException))) {
            return new IOException(start + NOT_S3);
        }
        return failure(
                chain.stream().anyMatch(IOException.class::isInstance)
                        && !REJECTED.matcher(outer).find(),
                start + text);
    }

    private static IOException translate(
            String start, AwsServiceException response, boolean reading, Credentials credentials) {
        AwsErrorDetails details = response.awsErrorDetails();
        int status = response.statusCode();
        String code = credentials.quote(Objects.requireNonNullElse(details.errorCode(), ""));
        String message = credentials.quote(Objects.requireNonNullElse(details.errorMessage(), ""));
        // 501 is the response to a feature that the service lacks, such as server-side encryption.
        boolean mayPass = (status >= 500 && status != 501)
                || status == 408
                || response.isThrottlingException()
                || TRANSIENT.contains(code);
        boolean key = !mayPass && KEY_FAILURE.matcher(code + " " + message).find();
        String remedy = switch (key ? "KMS" : code) {
            case "KMS" ->
                "the service cannot use its encryption key; enable the KMS key, and grant kms:GenerateDataKey and kms:Decrypt";
            case "InvalidObjectState" -> "the object is in an archive storage class; restore it in the bucket";
            case "NoSuchBucket" -> "the bucket does not exist; create it, or correct the URL";
            case "NoSuchKey" ->
                "the service takes the bucket for an object; remove the bucket's name from the endpoint";
            case "ExpiredToken" -> "the credentials have expired; renew them";
            case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken" ->
                "the service rejects the credentials; check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN";
            case "AccessDenied" ->
                "access is denied; check the credentials, their permissions, any lock on the object, and whether the"
                        + " bucket's policy demands sse= in the URL";
            case "RequestTimeTooSkewed" -> "the clock of this machine differs from that of the service; synchronize it";
            case "PermanentRedirect",
                    "AuthorizationHeaderMalformed",
                    "IllegalLocationConstraintException",
                    "InvalidRegion" -> {
                Matcher expected = Pattern.compile("expecting '([\\w-]+)'").matcher(message);
                String region = details.sdkHttpResponse()
                        .firstMatchingHeader("x-amz-bucket-region")
                        .orElse("REGION");
                yield "the bucket is in another region; set region="
                        + (expected.find() ? expected.group(1) : credentials.quote(region)) + " in the URL";
            }
            default ->
                mayPass ? "the service is unavailable" : code.isEmpty() ? NOT_S3 : "the service rejects the request";
        };
        String text = start + remedy + " (" + (code + " HTTP " + status).strip()
                + (message.isEmpty() ? "" : ": " + message) + ")";
        return reading && (key || code.equals("InvalidObjectState"))
                ? new UnreadableException(text)
                : failure(mayPass, text);
    }

    static IOException failure(boolean mayPass, String message) {
        return mayPass ? new TransientException(message) : new IOException(message);
    }
}
