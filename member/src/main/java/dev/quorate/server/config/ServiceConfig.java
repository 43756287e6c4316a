/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.util.function.UnaryOperator;
import org.apiguardian.api.API;

/**
 * The way from {@link MemberConfig#withService} to {@link AuthConfig#withAuditLog}. Immutable.
 *
 * @param auth the audit log
 */
@API(status = API.Status.STABLE)
public record ServiceConfig(AuthConfig auth) {
    /** Returns a copy with a changed audit log. */
    public ServiceConfig withAuth(UnaryOperator<AuthConfig> change) {
        return new ServiceConfig(change.apply(auth));
    }
}
