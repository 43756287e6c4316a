/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import java.io.IOException;
import java.nio.channels.FileChannel;
import org.apiguardian.api.API;
import org.h2.store.fs.FilePath;
import org.h2.store.fs.FilePathWrapper;

/** Path of an {@link AtomicFile}, which has exactly the content of its last sync after a crash. */
@API(status = API.Status.INTERNAL)
public final class AtomicFilePath extends FilePathWrapper {
    static final String SCHEME = "quorate-atomic";
    static final String JOURNAL_SUFFIX = ".journal";

    /** Creates a path; called by H2, which creates one for each file. */
    public AtomicFilePath() {}

    @Override
    public String getScheme() {
        return SCHEME;
    }

    @Override
    public FileChannel open(String mode) throws IOException {
        FileChannel file = getBase().open(mode);
        try {
            FilePath journal = FilePath.get(getBase() + JOURNAL_SUFFIX);
            boolean readOnly = "r".equals(mode);
            return new AtomicFile(file, readOnly, () -> readOnly && !journal.exists() ? null : journal.open(mode));
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }
}
