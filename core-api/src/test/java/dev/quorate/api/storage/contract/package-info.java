/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Contract tests of {@link dev.quorate.api.storage.StorageEngine}, which the tests of each adapter extend.
 *
 * <p>Starting points: {@link dev.quorate.api.storage.contract.StorageEngineContract}, and
 * {@link dev.quorate.api.storage.contract.DurableStorageEngineContract} for engines that store files.
 * {@link dev.quorate.api.storage.contract.StoreFilesContract} and
 * {@link dev.quorate.api.storage.contract.StoreSizeContract} test the read-only mode and the sizes under steady load.
 *
 * <p>Random tests print their seed when they fail.
 */
@NullMarked
package dev.quorate.api.storage.contract;

import org.jspecify.annotations.NullMarked;
