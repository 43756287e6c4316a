/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.contract.StoreSizeContract;

final class H2SizeTest extends StoreSizeContract {
    @Override
    protected StorageEngineProvider provider() {
        return new H2EngineProvider();
    }
}
