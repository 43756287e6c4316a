/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.problem;

import java.util.List;
import org.apiguardian.api.API;

/**
 * The state of one member of a cluster, as that member has reported it.
 *
 * @param sizeBytes size of its database
 * @param notChecked why there is no report, in which case only the id is known; otherwise empty
 */
@API(status = API.Status.INTERNAL)
public record MemberReport(long id, String version, long sizeBytes, List<Problem> problems, String notChecked) {}
