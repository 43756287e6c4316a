/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Active alarm of a member.
 *
 * @param memberId member id, unsigned
 */
@API(status = API.Status.STABLE)
public record AlarmMember(long memberId, AlarmType alarm) {}
