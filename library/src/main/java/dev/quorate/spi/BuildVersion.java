/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spi;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.apiguardian.api.API;

/** Names this build of the library. Reads a resource, because an application that merges jars drops their manifests. */
@API(status = API.Status.INTERNAL)
public final class BuildVersion {
    /** The Maven version with the commit's time and hash, such as {@code 0.1.0+20270131235959.1a2b3c4d}. */
    public static final String TEXT = read();

    private BuildVersion() {}

    private static String read() {
        try (InputStream in = BuildVersion.class.getResourceAsStream("build-version.txt")) {
            return in == null ? "unknown" : new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
        } catch (IOException e) {
            return "unknown";
        }
    }
}
