/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.face;

import dev.quorate.api.platform.ReadinessNotifier;
import org.apiguardian.api.API;

/**
 * Notifies systemd that the process is ready, if there is no {@link ReadinessNotifier}.
 *
 * @deprecated implement {@link ReadinessNotifier}
 */
@Deprecated
@API(status = API.Status.DEPRECATED)
public interface ReadyNotice extends ReadinessNotifier {}
