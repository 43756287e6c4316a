/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import org.apiguardian.api.API;

/** Thrown when a setting is invalid, or contradicts another one. The message names settings by their flags. */
@API(status = API.Status.STABLE)
public final class InvalidSettingException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. */
    public InvalidSettingException(String message) {
        super(message);
    }
}
