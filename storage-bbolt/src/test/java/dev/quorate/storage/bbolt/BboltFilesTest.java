/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.contract.StoreFilesContract;

final class BboltFilesTest extends StoreFilesContract {
    @Override
    protected StorageEngineProvider provider() {
        return new BboltEngineProvider();
    }
}
