/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.sync.ResponseTransformer;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/** The bytes of an object. Resumes a response that breaks off, if that response has made progress. */
final class Download extends InputStream {
    private final S3Store store;
    private final S3Url url;
    private final String name;
    private final GetObjectResponse object;
    private ResponseInputStream<GetObjectResponse> body;
    private long position;
    private long resumedAt;
    private boolean closed;

    Download(S3Store store, S3Url url, String name) throws IOException {
        this.store = store;
        this.url = url;
        this.name = name;
        body = request(null);
        object = body.response();
        if (object.contentLength() == null || object.eTag() == null) {
            body.close();
            throw store.failure("read", name, S3Failures.NOT_S3);
        }
    }

    private ResponseInputStream<GetObjectResponse> request(@Nullable String range) throws IOException {
        return store.read(
                name,
                s3 -> s3.getObject(
                        request -> request.bucket(url.bucket())
                                .key(url.prefix() + name)
                                .range(range),
                        ResponseTransformer.toInputStream(Duration.ZERO)));
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        while (length > 0 && position < object.contentLength()) {
            try {
                int count = closed ? -1 : body.read(target, offset, length);
                if (count < 0) {
                    throw new EOFException("the connection was closed");
                }
                position += count;
                return count;
            } catch (IOException | RuntimeException e) {
                if (!resume()) {
                    throw store.brokenOff(name, position + " of " + object.contentLength() + " bytes", e);
                }
            }
        }
        return length == 0 ? 0 : -1;
    }

    private boolean resume() throws IOException {
        if (closed || position == resumedAt) {
            return false;
        }
        resumedAt = position;
        close();
        body = request("bytes=" + position + "-");
        closed = false;
        if (!object.eTag().equals(body.response().eTag())
                || !String.valueOf(body.response().contentRange()).startsWith("bytes " + position + "-")) {
            close(); // the object was replaced, or the service ignores ranges
        }
        return !closed;
    }

    @Override
    public void close() throws IOException {
        closed = true;
        body.close();
    }
}
