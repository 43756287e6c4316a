/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/** Runs the periodic tasks of a member on its timer. */
@API(status = API.Status.INTERNAL)
public interface Schedule {
    void every(long interval, TimeUnit unit, Runnable task);
}
