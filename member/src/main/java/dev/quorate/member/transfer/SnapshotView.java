/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.storage.StorageReader;
import org.apiguardian.api.API;

/** A snapshot of the own store, whose rows can be read without the file. */
@API(status = API.Status.INTERNAL)
public interface SnapshotView extends SnapshotStream {
    /** Returns the rows of the snapshot. They are valid until it is closed. */
    StorageReader rows();
}
