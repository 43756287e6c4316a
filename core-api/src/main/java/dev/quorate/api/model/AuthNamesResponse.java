/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Names of users or roles.
 *
 * @param names the names, sorted
 */
@API(status = API.Status.STABLE)
public record AuthNamesResponse(ResponseHeader header, List<String> names) {
    /** Copies the list. */
    public AuthNamesResponse {
        names = List.copyOf(names);
    }
}
