/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import java.io.IOException;
import java.io.Serial;
import org.apiguardian.api.API;

/** A lack of disk space that the member has found itself, before the operating system refused a write. */
@API(status = API.Status.INTERNAL)
public final class DiskFullException extends IOException {
    @Serial
    private static final long serialVersionUID = 1;

    DiskFullException(String message) {
        super(message);
    }
}
