/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.contract.DurableStorageEngineContract;
import java.nio.file.Path;
import java.util.List;

class JournalEngineTest extends DurableStorageEngineContract {
    @Override
    protected StorageEngineProvider provider() {
        return new JournalProvider();
    }

    @Override
    protected List<Path> vitalFiles() {
        return List.of(directory().resolve("journal"));
    }

    /** A file with other first bytes counts as foreign, and not as corrupt. */
    @Override
    protected boolean hasChecksumFor(Path file, int offset) {
        return offset >= Integer.BYTES;
    }
}
