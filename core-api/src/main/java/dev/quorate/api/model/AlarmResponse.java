/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Response to an {@link AlarmRequest}.
 *
 * @param alarms alarms that were listed, raised or cleared
 */
@API(status = API.Status.STABLE)
public record AlarmResponse(ResponseHeader header, List<AlarmMember> alarms) {
    /** Copies the list. */
    public AlarmResponse {
        alarms = List.copyOf(alarms);
    }
}
