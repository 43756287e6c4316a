/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request to list, raise or clear alarms.
 *
 * @param action requested action
 * @param memberId member id, unsigned; 0 selects the alarms of all members when listing
 */
@API(status = API.Status.STABLE)
public record AlarmRequest(AlarmAction action, long memberId, AlarmType alarm) {}
