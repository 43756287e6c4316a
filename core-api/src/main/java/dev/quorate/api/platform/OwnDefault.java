/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import org.apiguardian.api.API;

/**
 * The defaults of {@code quorated} and {@code quoratectl} that the programs in {@code compat/} lack, because etcd's
 * tests or ordinary scripts depend on etcd's behaviour. The manual's page on compatibility has a row for each.
 */
@API(status = API.Status.INTERNAL)
public enum OwnDefault {
    ROCKSDB,
    CONSOLE,
    REJECT_SETTINGS_BESIDE_FILE,
    REJECT_FORGOTTEN_STORE,
    REJECT_NEAR_MISS,
    BOOTSTRAP_WITH_ALL_MEMBERS,
    REJECT_LONE_STORE,
    FORCE_ONCE,
    BUMP_RESTORED_REVISION,
    IDS_FROM_SNAPSHOT,
    SAVE_LATEST_SNAPSHOT,
    KEEP_BETTER_SNAPSHOT,
    MIGRATE_TTLS_AND_HIDDEN_KEYS,
    MIRROR_LEASES,
    STOP_PROGRAM_WITHOUT_LOCK,
    REJECT_SURPLUS_ARGUMENTS,
    REJECT_EMPTY_PASSWORD,
    REJECT_TLS_FILES_FOR_HTTP,
    OVERRIDE_ENDPOINTS_VARIABLE;

    /** Returns whether the program of this name, such as {@code quoratectl} or {@code etcd}, has this default. */
    public boolean appliesTo(String program) {
        return program.startsWith("quorate");
    }
}
