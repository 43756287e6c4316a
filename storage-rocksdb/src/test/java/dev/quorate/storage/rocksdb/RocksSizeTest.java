/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.contract.StoreSizeContract;

final class RocksSizeTest extends StoreSizeContract {
    @Override
    protected StorageEngineProvider provider() {
        return new RocksEngineProvider();
    }
}
