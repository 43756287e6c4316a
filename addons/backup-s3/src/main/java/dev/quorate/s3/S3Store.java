/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import dev.quorate.api.snapshot.ObjectStore;
import dev.quorate.api.text.FailureText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** A prefix of a bucket, on AWS or on a compatible service. Each request has three attempts. */
final class S3Store implements ObjectStore {
    private final S3Url url;
    private final Duration timeout;
    private final Connections connections;
    private final Credentials credentials = new Credentials();
    private @Nullable S3Client client;
    private boolean closed;

    /**
     * Creates a store whose attempts end after {@code timeout}. For the transfer of an object, that is the time without
     * progress.
     */
    S3Store(S3Url url, Duration timeout) {
        this.url = url;
        this.timeout = timeout;
        connections = new Connections(url.caFile(), timeout);
    }

    /** Builds the client at its first use, because the SDK may ask the instance metadata for the region. */
    private synchronized S3Client client() {
        if (closed) {
            throw new IllegalStateException("the client is closed");
        }
        if (client == null) {
            S3ClientBuilder builder = S3Client.builder()
                    .httpClient(new StallGuard(UrlConnectionHttpClient.create(connections), timeout))
                    .credentialsProvider(credentials)
                    .forcePathStyle(url.pathStyle())
                    .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                    .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                    .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false))
                    .overrideConfiguration(calls -> calls.addExecutionInterceptor(new WholeResponses())
                            .apiCallAttemptTimeout(timeout)
                            .retryStrategy(retries -> retries.maxAttempts(3)));
            if (url.endpoint() != null) {
                builder.endpointOverride(url.endpoint());
                builder.region(new AwsRegionProviderChain(
                                new SystemSettingsRegionProvider(),
                                new AwsProfileRegionProvider(),
                                () -> Region.US_EAST_1)
                        .getRegion());
            }
            if (url.region() != null) {
                builder.region(Region.of(url.region()));
            }
            client = builder.build();
        }
        return client;
    }

    /** Sends a request. The failure has no cause, because the SDK's exceptions may quote credentials. */
    <T> T call(String action, String name, Function<S3Client, T> request) throws IOException {
        try {
            return request.apply(client());
        } catch (RuntimeException e) {
            if (e instanceof NoSuchKeyException && (action.equals("read") || action.equals("delete"))) {
                throw missing(name);
            }
            throw S3Failures.translate(cannot(action, name), e, action.equals("read"), credentials);
        }
    }

    /**
     * Sends a request that reads an object. Some services deny access to a missing object, such as Ceph if the
     * permission to list is limited to a prefix. After a denial, the listing therefore decides whether it exists.
     */
    <T> T read(String name, Function<S3Client, T> request) throws IOException {
        Optional<T> permitted = call("read", name, s3 -> {
            try {
                return Optional.of(request.apply(s3));
            } catch (S3Exception e) {
                if (e.awsErrorDetails() == null
                        || !"AccessDenied".equals(e.awsErrorDetails().errorCode())) {
                    throw e;
                }
                return Optional.empty();
            }
        });
        if (permitted.isPresent()) {
            return permitted.get();
        } else if (isUnlisted(name)) {
            throw missing(name);
        }
        return call("read", name, request); // it may have been stored since the denial
    }

    private boolean isUnlisted(String name) throws TransientException {
        try {
            Page page = list(name, "", "");
            return page.next().isEmpty()
                    && page.items().stream().map(Item::name).noneMatch(name::equals);
        } catch (TransientException e) {
            throw e;
        } catch (IOException e) {
            return false; // the caller reports the denied read
        }
    }

    private NoSuchFileException missing(String name) {
        return new NoSuchFileException(locate(name), null, "no such object");
    }

    /** Returns a failure of the whole location. */
    IOException failure(String action, String name, String cause) {
        return new IOException(cannot(action, name) + cause);
    }

    /** Returns the failure of a download that has begun, which may pass whatever its cause. */
    IOException brokenOff(String name, String progress, Exception cause) {
        String start = cannot("read", name) + "the response broke off after " + progress + ": ";
        return S3Failures.failure(true, FailureText.of(S3Failures.translate(start, cause, true, credentials)));
    }

    private String cannot(String action, String name) {
        return "cannot " + action + " " + locate(name) + (url.endpoint() == null ? "" : " at " + url.endpoint()) + ": ";
    }

    @Override
    public Page list(String prefix, String after, String token) throws IOException {
        String root = url.prefix();
        var listing = call(
                "list",
                prefix,
                s3 -> s3.listObjectsV2(request -> request.bucket(url.bucket())
                        .prefix(root + prefix)
                        .delimiter("/")
                        // XML cannot hold every name. The SDK decodes the names if the service has encoded them.
                        .encodingType(EncodingType.URL)
                        .startAfter(after.isEmpty() || !token.isEmpty() ? null : root + after)
                        .continuationToken(token.isEmpty() ? null : token)));
        List<Item> found = Stream.concat(
                        listing.contents().stream()
                                .map(object -> new Item(
                                        String.valueOf(object.key()),
                                        Objects.requireNonNullElse(object.size(), -1L),
                                        object.lastModified() == null
                                                ? 0
                                                : object.lastModified().toEpochMilli())),
                        listing.commonPrefixes().stream()
                                .map(folder -> new Item(String.valueOf(folder.prefix()), 0, 0)))
                .toList();
        if (listing.name() == null
                || found.stream()
                        .anyMatch(item -> item.bytes() < 0 || !item.name().startsWith(root + prefix))) {
            throw failure("list", prefix, S3Failures.NOT_S3);
        }
        String next = Objects.requireNonNullElse(listing.nextContinuationToken(), "");
        boolean more = Objects.requireNonNullElse(listing.isTruncated(), !next.isEmpty());
        if (more && (next.isEmpty() || next.equals(token))) {
            throw failure("list", prefix, "the listing breaks off; the service must support ListObjectsV2");
        }
        return new Page(
                found.stream()
                        .map(item ->
                                new Item(item.name().substring(root.length()), item.bytes(), item.modifiedMillis()))
                        .filter(item -> item.name().compareTo(after) > 0)
                        .filter(item -> !(prefix.endsWith("/") && item.name().equals(prefix))) // a console's folder
                        .sorted(Comparator.comparing(Item::name))
                        .toList(),
                more ? next : "");
    }

    @Override
    public InputStream get(String name) throws IOException {
        return new Download(this, url, name);
    }

    @Override
    public void put(String name, Content content) throws IOException {
        Upload upload = new Upload(this, url, name, content, timeout);
        try {
            content.writeTo(upload);
            upload.complete();
        } finally {
            upload.abortIfIncomplete();
        }
    }

    @Override
    public void delete(String name) throws IOException {
        try {
            call(
                    "delete",
                    name,
                    s3 -> s3.deleteObject(
                            request -> request.bucket(url.bucket()).key(url.prefix() + name)));
        } catch (NoSuchFileException e) {
            // Unlike AWS, some services report that the object is already gone.
        }
    }

    @Override
    public String locate(String name) {
        String located = "s3://" + url.bucket() + "/" + url.prefix() + name;
        return name.isEmpty() ? located.substring(0, located.length() - 1) : located;
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (client != null) {
            client.close();
        }
    }
}
