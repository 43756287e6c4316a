/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import dev.quorate.api.snapshot.ObjectStore.Content;
import dev.quorate.api.snapshot.ObjectStore.TransientException;
import dev.quorate.api.text.FailureText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/**
 * Writes an object with one request, or in parts if it exceeds one part. All parts but the last have the same size, as
 * Cloudflare R2 demands: 8 MiB, or up to 128 MiB if the content needs that to fit into the 10,000 parts that S3 allows.
 * One part is in memory. Closing the stream does nothing.
 */
final class Upload extends OutputStream {
    private static final int PART_BYTES_MIN = 8 << 20;
    private static final int PART_BYTES_MAX = 128 << 20;
    private static final int PARTS_MAX = 10_000;

    /** The metadata that tells the object of a multipart upload from an earlier one with the same name. */
    private static final String MARK = "upload";

    private final S3Store store;
    private final S3Url url;
    private final Content content;
    private final String bucket;
    private final String key;
    private final String name;
    private final Duration timeout;
    private final List<CompletedPart> parts = new ArrayList<>();
    private byte[] buffer = new byte[4096];
    private int size;
    private int partBytes; // 0 until the buffer has reached the smallest part size
    private String mark = "";
    private boolean mayExist; // set while the outcome of the completion is unknown
    private @Nullable String uploadId; // set while a multipart upload is incomplete
    private @Nullable IOException failure;

    Upload(S3Store store, S3Url url, String name, Content content, Duration timeout) {
        this.store = store;
        this.url = url;
        this.content = content;
        this.name = name;
        this.timeout = timeout;
        bucket = url.bucket();
        key = url.prefix() + name;
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
        for (int done = 0; done < length; ) {
            if (size == PART_BYTES_MIN && partBytes == 0) {
                choosePartSize();
            }
            if (size == buffer.length && partBytes == 0) {
                buffer = Arrays.copyOf(buffer, 2 * size);
            } else if (size == buffer.length) {
                sendPart();
            }
            int count = Math.min(length - done, buffer.length - size);
            System.arraycopy(source, offset + done, buffer, size, count);
            size += count;
            done += count;
        }
    }

    /** Leaves a margin of a quarter, because the expected size is an estimate. */
    private void choosePartSize() throws IOException {
        long expected = content.expectedBytes();
        if (expected > (long) PARTS_MAX * PART_BYTES_MAX) {
            throw tooLarge("the object would have " + (expected >> 30) + " GiB, and the limit is 1,250 GiB");
        }
        long mebibytes = ((expected / (PARTS_MAX * 4 / 5)) >> 20) + 1;
        partBytes = Math.clamp(mebibytes << 20, PART_BYTES_MIN, PART_BYTES_MAX);
        buffer = partBytes == size ? buffer : Arrays.copyOf(buffer, partBytes);
    }

    private IOException tooLarge(String cause) {
        failure = store.failure("write", name, cause);
        return failure;
    }

    void complete() throws IOException {
        if (uploadId == null) {
            send(s3 -> s3.putObject(
                            request -> request.bucket(bucket)
                                    .key(key)
                                    .serverSideEncryption(url.sse().algorithm())
                                    .ssekmsKeyId(url.sse().kmsKey())
                                    .contentMD5(md5())
                                    .overrideConfiguration(call -> call.apiCallAttemptTimeout(StallGuard.NO_TIMEOUT)),
                            body())
                    .eTag());
            return;
        }
        long bytes = (long) parts.size() * partBytes + size;
        sendPart();
        try {
            send(s3 -> s3.completeMultipartUpload(request -> request.bucket(bucket)
                            .key(key)
                            .uploadId(uploadId)
                            .multipartUpload(upload -> upload.parts(parts))
                            // AWS may take minutes, and sends spaces meanwhile.
                            .overrideConfiguration(call -> call.apiCallAttemptTimeout(timeout.multipliedBy(20))))
                    .eTag());
        } catch (TransientException e) { // also NoSuchUpload, which answers the retry after a lost response
            if (!isStored(bytes)) {
                throw e;
            }
        }
        uploadId = null;
    }

    /** Returns whether the service has completed the upload. Some services keep no metadata. */
    private boolean isStored(long bytes) {
        mayExist = true;
        try {
            var object = store.call(
                    "check",
                    name,
                    s3 -> s3.headObject(request -> request.bucket(bucket).key(key)));
            mayExist = object.metadata().entrySet().stream()
                    .noneMatch(entry -> entry.getKey().equalsIgnoreCase(MARK)
                            && !entry.getValue().equals(mark));
            return mayExist && Long.valueOf(bytes).equals(object.contentLength());
        } catch (IOException e) {
            return false;
        }
    }

    private void sendPart() throws IOException {
        if (parts.size() == PARTS_MAX) {
            throw tooLarge("the object exceeds 10,000 parts of " + (partBytes >> 20) + " MiB");
        }
        if (uploadId == null) {
            mark = Long.toHexString(new SecureRandom().nextLong());
            uploadId = send(s3 -> s3.createMultipartUpload(request -> request.bucket(bucket)
                            .key(key)
                            .metadata(Map.of(MARK, mark))
                            .serverSideEncryption(url.sse().algorithm())
                            .ssekmsKeyId(url.sse().kmsKey()))
                    .uploadId());
        }
        int number = parts.size() + 1;
        String tag = send(s3 -> s3.uploadPart(
                        request -> request.bucket(bucket)
                                .key(key)
                                .uploadId(uploadId)
                                .partNumber(number)
                                .contentMD5(md5())
                                .overrideConfiguration(call -> call.apiCallAttemptTimeout(StallGuard.NO_TIMEOUT)),
                        body())
                .eTag());
        parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
        size = 0;
    }

    /** Returns the receipt of a request. A failure is final, also if the writer of the content ignores it. */
    private String send(Function<S3Client, String> request) throws IOException {
        if (failure != null) {
            // A new exception, because try-with-resources cannot add an exception to itself.
            throw S3Failures.failure(failure instanceof TransientException, FailureText.of(failure));
        }
        try {
            String receipt = store.call("write", name, request);
            if (receipt == null) {
                throw store.failure("write", name, S3Failures.NOT_S3);
            }
            return receipt;
        } catch (IOException e) {
            failure = e;
            throw e;
        }
    }

    /** Frees the parts of a failed upload, and any object that they have become, also on an interrupted thread. */
    void abortIfIncomplete() {
        if (uploadId == null) {
            return;
        }
        Duration limit = timeout.dividedBy(3);
        cleanUp(s3 -> s3.abortMultipartUpload(request -> request.bucket(bucket)
                .key(key)
                .uploadId(uploadId)
                .overrideConfiguration(call -> call.apiCallTimeout(limit))));
        if (mayExist) {
            cleanUp(s3 -> s3.deleteObject(request ->
                    request.bucket(bucket).key(key).overrideConfiguration(call -> call.apiCallTimeout(limit))));
        }
    }

    private void cleanUp(Function<S3Client, Object> request) {
        boolean interrupted = Thread.interrupted();
        try {
            store.call("abort", name, request);
        } catch (IOException e) {
            // The caller reports the first failure. The parts stay until a lifecycle rule of the bucket removes them.
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private RequestBody body() {
        return RequestBody.fromContentProvider(
                () -> new ByteArrayInputStream(buffer, 0, size), size, "application/octet-stream");
    }

    private String md5() {
        try {
            MessageDigest digest = MessageDigest.getInstance("MD5");
            digest.update(buffer, 0, size);
            return Base64.getEncoder().encodeToString(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
