/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.app;

import org.apiguardian.api.API;

/**
 * Version of etcd that a member reports.
 *
 * @deprecated use {@link dev.quorate.api.model.EtcdVersion}
 */
@Deprecated
@API(status = API.Status.DEPRECATED)
public final class EtcdVersion {
    /** Version of the server. */
    public static final String SERVER = dev.quorate.api.model.EtcdVersion.SERVER;

    /** Version of the cluster. */
    public static final String CLUSTER = dev.quorate.api.model.EtcdVersion.CLUSTER;

    private EtcdVersion() {}
}
