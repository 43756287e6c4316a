/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.contract.StoreFilesContract;

final class RocksFilesTest extends StoreFilesContract {
    @Override
    protected StorageEngineProvider provider() {
        return new RocksEngineProvider();
    }
}
