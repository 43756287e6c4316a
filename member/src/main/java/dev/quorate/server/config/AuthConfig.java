/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import org.apiguardian.api.API;

/**
 * The audit log of a member, for {@link ServiceConfig#withAuth}. Immutable.
 *
 * @param auditLog value of {@link Flags#AUDIT_LOG}
 */
@API(status = API.Status.STABLE)
public record AuthConfig(String auditLog) {
    /**
     * Returns a copy with another audit log.
     *
     * @param value file for the audit log, or {@code stdout}; empty for no audit log
     */
    public AuthConfig withAuditLog(String value) {
        return new AuthConfig(value);
    }
}
