/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature;

import org.apiguardian.api.API;

/** Thrown when a feature does not let the member go on. The message is for the operator, and has the remedy. */
@API(status = API.Status.INTERNAL)
public class FeatureException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public FeatureException(String message) {
        super(message);
    }
}
