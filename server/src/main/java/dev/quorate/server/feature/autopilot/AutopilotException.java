/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.server.feature.FeatureException;
import java.io.Serial;
import org.apiguardian.api.API;

/** Thrown when an instance must not go on. The message has the cause and the remedy. */
@API(status = API.Status.INTERNAL)
public final class AutopilotException extends FeatureException {
    @Serial
    private static final long serialVersionUID = 1;

    AutopilotException(String message) {
        super(message);
    }
}
