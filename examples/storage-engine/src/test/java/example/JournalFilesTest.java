/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.contract.StoreFilesContract;

class JournalFilesTest extends StoreFilesContract {
    @Override
    protected StorageEngineProvider provider() {
        return new JournalProvider();
    }
}
