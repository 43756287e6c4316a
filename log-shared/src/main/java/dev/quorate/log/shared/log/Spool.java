/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import java.io.IOException;
import java.io.InputStream;
import org.apiguardian.api.API;

/** Holds a snapshot from its download until it is verified and installed. */
@API(status = API.Status.INTERNAL)
public interface Spool {
    void add(Bytes part) throws IOException;

    /** Returns the parts, once. */
    InputStream open() throws IOException;

    void clear() throws IOException;
}
