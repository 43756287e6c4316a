/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.KeyRange;
import java.util.function.Function;
import org.apiguardian.api.API;

/** Records what callers and the autopilot do. No method blocks. Thread-safe. */
@API(status = API.Status.INTERNAL)
public interface Audit {
    /**
     * Returns services that record each call that changes something or is denied.
     *
     * @param users returns the user of a caller; empty if there is none or its token is not valid
     */
    Services decorate(Services services, Function<Caller, String> users);

    /** Records a watcher that was not created, if the failure is a denial. */
    void addDeniedWatch(Caller caller, Function<Caller, String> users, KeyRange range, Throwable failure);

    void addAutopilotAction(String action, String subject, String reason);
}
