/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Versions of etcd that this server is compatible with. */
@API(status = API.Status.STABLE)
public final class EtcdVersion {
    /** Server version in responses. */
    public static final String SERVER = "3.7.5";

    /** Cluster version when all members have this server version. Also the version of the storage schema. */
    public static final String CLUSTER = "3.7.0";

    private EtcdVersion() {}
}
