/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spi;

import java.util.Set;
import org.apiguardian.api.API;

/** Opens the URLs of some schemes. Found by {@link java.util.ServiceLoader}. */
@API(status = API.Status.INTERNAL)
public interface StoreProvider {
    /** Returns the schemes, in lower case and without the colon. */
    Set<String> schemes();

    /**
     * Opens a store. A URL may hold secrets, so no message repeats it.
     *
     * @param url starts with one of the schemes, in lower case
     * @throws IllegalArgumentException if the URL is malformed, or an option has no effect for it
     */
    Store open(String url, StoreOptions options);
}
