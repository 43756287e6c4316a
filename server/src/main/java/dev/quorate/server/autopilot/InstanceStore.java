/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The data directory of an instance. Each change is atomic and durable; failures are unchecked. */
@API(status = API.Status.INTERNAL)
public interface InstanceStore {
    /** Returns the record that lies with the data; null if there is none. */
    @Nullable
    Bytes read();

    void write(Bytes record);

    /** Returns whether there is a log or a store. */
    boolean holdsData();

    /** Moves data and record to a place that is named after an id. */
    void setAside(long id);

    /** Returns a record that was set aside; null if there is none. */
    @Nullable
    Bytes readAside();

    /** Deletes all that was set aside, and returns whether there was any. */
    boolean deleteAside();
}
