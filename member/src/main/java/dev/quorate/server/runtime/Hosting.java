/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.runtime;

import org.apiguardian.api.API;

/** Passed with the adapters of a member that runs inside an application. A server passes none. */
@API(status = API.Status.INTERNAL)
public enum Hosting {
    EMBEDDED
}
