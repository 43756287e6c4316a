/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.ObjectStore.TransientException;
import dev.quorate.api.snapshot.ObjectStore.UnreadableException;
import dev.quorate.api.text.FailureText;
import dev.quorate.server.feature.backup.store.BackupStore.DamagedException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.concurrent.Executor;
import org.apiguardian.api.API;

/**
 * How a restore reads a location.
 *
 * @param downloads runs each download of a segment on a thread of its own
 */
@API(status = API.Status.INTERNAL)
public record RestoreContext(Patience patience, Executor downloads) {
    /** Reads one object at a time, and retries nothing. */
    public static final RestoreContext DIRECT = new RestoreContext(
            (cause, failures) -> {
                throw cause;
            },
            Runnable::run);

    /** Decides how long a restore waits for a failure to pass. Called by the restoring thread. */
    public interface Patience {
        /** Reports the failure and waits before a retry, or throws to give up. */
        void pause(TransientException cause, int failures) throws IOException;

        /** Called when a retry has ended in another way. */
        default void resume() {}

        /** Returns the usual pause after a number of failures in a row. */
        static Duration backoff(int failures) {
            return Duration.ofSeconds(Math.min(10, 1L << Math.min(4, failures - 1)));
        }
    }

    interface Attempt<T> {
        T run() throws IOException;
    }

    <T> T retry(Attempt<T> attempt) throws IOException {
        int failures = 0;
        try {
            while (true) {
                try {
                    return attempt.run();
                } catch (TransientException e) {
                    patience.pause(e, ++failures);
                }
            }
        } finally {
            if (failures > 0) {
                patience.resume();
            }
        }
    }

    /** Returns the cause of a failed read, with its remedy. Only damage or a missing object gets the given one. */
    static String explain(IOException failure, String ifDamaged) {
        String remedy = "";
        if (failure instanceof DamagedException || failure instanceof NoSuchFileException) {
            remedy = ifDamaged;
        } else if (failure instanceof TransientException) {
            remedy = ". This may pass, so try again";
        } else if (failure instanceof UnreadableException) {
            remedy = ". Make that object readable again";
        }
        return FailureText.of(failure) + remedy;
    }
}
