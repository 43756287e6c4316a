/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import com.github.difflib.algorithm.Change;
import com.github.difflib.algorithm.DiffAlgorithmListener;
import com.github.difflib.algorithm.myers.MyersDiff;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/** Limits Myers' algorithm, whose time grows with lines times edits, and whose memory with the square of the edits. */
final class LineDiff implements DiffAlgorithmListener {
    private static final int EDITS_MAX = 2000;
    private static final int COMPARISONS_MAX = 100_000_000;

    private LineDiff() {}

    /** Returns the changes between two lists that are not empty, the last change first, or null at the limit. */
    static @Nullable List<Change> changes(List<String> before, List<String> after) {
        try {
            return new MyersDiff<String>().computeDiff(before, after, new LineDiff());
        } catch (CancellationException e) {
            return null;
        }
    }

    @Override
    public void diffStep(int edits, int lines) {
        if (edits > Math.min(EDITS_MAX, COMPARISONS_MAX / lines)) {
            throw new CancellationException();
        }
    }

    @Override
    public void diffStart() {}

    @Override
    public void diffEnd() {}
}
