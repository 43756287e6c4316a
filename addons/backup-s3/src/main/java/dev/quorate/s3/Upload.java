/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/**
 * Writes an object with one request, or in parts if it exceeds 8 MiB. Parts grow by 8 MiB after each 2,000, so that the
 * 10,000 parts that S3 allows hold 234 GiB. Closing the stream does nothing.
 */
final class Upload extends OutputStream {
    private static final int PART_BYTES = 8 << 20;
    private static final int PARTS_MAX = 10_000;

    private final S3Store store;
    private final String bucket;
    private final String key;
    private final String name;
    private final Duration timeout;
    private final List<CompletedPart> parts = new ArrayList<>();
    private byte[] buffer = new byte[4096];
    private int size;
    private @Nullable String uploadId; // set while a multipart upload is incomplete
    private @Nullable String failure;

    Upload(S3Store store, S3Url url, String name, Duration timeout) {
        this.store = store;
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
            int partBytes = PART_BYTES * (1 + parts.size() / 2_000);
            if (size == partBytes) {
                sendPart();
            } else if (size == buffer.length) {
                buffer = Arrays.copyOf(buffer, Math.min(2 * size, partBytes));
            }
            int count = Math.min(length - done, buffer.length - size);
            System.arraycopy(source, offset + done, buffer, size, count);
            size += count;
            done += count;
        }
    }

    void complete() throws IOException {
        if (uploadId == null) {
            send(s3 -> s3.putObject(
                            request -> request.bucket(bucket)
                                    .key(key)
                                    .contentMD5(md5())
                                    .overrideConfiguration(call -> call.apiCallAttemptTimeout(bodyTimeout())),
                            body())
                    .eTag());
            return;
        }
        sendPart();
        send(s3 -> s3.completeMultipartUpload(request -> request.bucket(bucket)
                        .key(key)
                        .uploadId(uploadId)
                        .multipartUpload(upload -> upload.parts(parts))
                        // AWS may take minutes, and sends spaces meanwhile.
                        .overrideConfiguration(call -> call.apiCallAttemptTimeout(timeout.multipliedBy(20))))
                .eTag());
        uploadId = null;
    }

    private void sendPart() throws IOException {
        if (parts.size() == PARTS_MAX) {
            throw store.failure("write", name, "the object exceeds 234 GiB");
        }
        if (uploadId == null) {
            uploadId = send(s3 -> s3.createMultipartUpload(
                            request -> request.bucket(bucket).key(key))
                    .uploadId());
        }
        int number = parts.size() + 1;
        String tag = send(s3 -> s3.uploadPart(
                        request -> request.bucket(bucket)
                                .key(key)
                                .uploadId(uploadId)
                                .partNumber(number)
                                .contentMD5(md5())
                                .overrideConfiguration(call -> call.apiCallAttemptTimeout(bodyTimeout())),
                        body())
                .eTag());
        parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
        size = 0;
    }

    /** Returns the receipt of a request. A failure is final, also if the writer of the content ignores it. */
    private String send(Function<S3Client, String> request) throws IOException {
        if (failure != null) {
            throw new IOException(failure);
        }
        try {
            String receipt = store.call("write", name, request);
            if (receipt == null) {
                throw store.failure("write", name, S3Failures.NOT_S3);
            }
            return receipt;
        } catch (IOException e) {
            failure = e.getMessage();
            throw e;
        }
    }

    /** Frees the parts of a failed upload, also on an interrupted thread. */
    void abortIfIncomplete() {
        if (uploadId == null) {
            return;
        }
        boolean interrupted = Thread.interrupted();
        try {
            store.call(
                    "abort",
                    name,
                    s3 -> s3.abortMultipartUpload(request -> request.bucket(bucket)
                            .key(key)
                            .uploadId(uploadId)
                            .overrideConfiguration(call -> call.apiCallTimeout(timeout.dividedBy(3)))));
        } catch (IOException e) {
            // The caller reports the first failure. The parts stay until a lifecycle rule of the bucket removes them.
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private Duration bodyTimeout() {
        return timeout.multipliedBy(1L + (size >> 21));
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
