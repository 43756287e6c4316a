/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.contract.DurableStorageEngineContract;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

final class RocksEngineTest extends DurableStorageEngineContract {
    /**
     * RocksDB treats an invalid last record of its manifest as an incomplete write of a crash. The store then opens in
     * an earlier, consistent state: the member replays the log from there or refuses to start.
     */
    @Override
    protected boolean readsAhead() {
        return true;
    }

    @Override
    protected long oldestAfterChangedByte(long last) {
        return 0;
    }

    /** A table ends with a footer without a checksum. A record of the manifest may look like a torn write. */
    @Override
    protected boolean hasChecksumFor(Path file, int offset) throws IOException {
        return file.toString().endsWith(".sst") && offset < Files.size(file) - 53;
    }

    @Override
    protected StorageEngineProvider provider() {
        return new RocksEngineProvider();
    }

    @Override
    protected List<Path> vitalFiles() throws IOException {
        try (Stream<Path> files = Files.list(directory())) {
            return files.filter(file -> {
                        String name = file.getFileName().toString();
                        return name.equals("CURRENT") || name.startsWith("MANIFEST") || name.endsWith(".sst");
                    })
                    .toList();
        }
    }

    @Override
    protected boolean keepsStamps() {
        return true;
    }
}
