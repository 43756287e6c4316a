/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.contract.StoreSizeContract;

final class BboltSizeTest extends StoreSizeContract {
    @Override
    protected StorageEngineProvider provider() {
        return new BboltEngineProvider();
    }
}
