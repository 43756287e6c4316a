/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.contract.StoreFilesContract;

final class H2FilesTest extends StoreFilesContract {
    @Override
    protected StorageEngineProvider provider() {
        return new H2EngineProvider();
    }
}
