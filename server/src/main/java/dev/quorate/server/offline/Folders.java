/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;

/** Operations on directories. */
final class Folders {
    private static final Logger LOG = Logs.of(Folders.class);

    private Folders() {}

    /**
     * Deletes a directory with its content. Logs a failure, because the result of the operation does not depend on it.
     */
    static void delete(Path folder) {
        try {
            DurableFiles.deleteTree(folder);
        } catch (IOException e) {
            LOG.atWarn().setCause(e).addKeyValue("path", folder).log("failed to delete the temporary directory");
        }
    }
}
