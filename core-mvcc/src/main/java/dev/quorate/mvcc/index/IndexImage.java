/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import java.io.IOException;
import org.apiguardian.api.API;

/** An index, or a part of it, as it was at one time. Any thread may write it while the index changes. */
@API(status = API.Status.INTERNAL)
@FunctionalInterface
public interface IndexImage {
    /** Writes the content. */
    void writeTo(IndexOutput out) throws IOException;
}
