/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import dev.quorate.api.snapshot.ObjectStore;
import java.nio.file.Path;
import java.time.Duration;
import org.apiguardian.api.API;

/** Opens buckets with the AWS SDK, and reads the identity files of age. */
@API(status = API.Status.INTERNAL)
public final class S3Provider implements ObjectStore.Provider {
    @Override
    public ObjectStore open(String url) {
        return new S3Store(S3Url.parse(url), Duration.ofSeconds(30));
    }

    @Override
    public ObjectStore.Encryption readKeys(Path file) {
        return AgeEncryption.read(file);
    }
}
