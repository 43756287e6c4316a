/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.contract.StoreSizeContract;

class JournalSizeTest extends StoreSizeContract {
    @Override
    protected StorageEngineProvider provider() {
        return new JournalProvider();
    }
}
