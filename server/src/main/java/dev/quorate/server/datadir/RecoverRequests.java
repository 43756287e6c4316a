/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import java.util.Optional;
import org.apiguardian.api.API;

/** The requests of {@code quoratectl recover}, as an instance sees them. They survive a restart. */
@API(status = API.Status.INTERNAL)
public interface RecoverRequests {
    /** What the operator asks for. */
    enum Request {
        CHECK,
        RECOVER
    }

    /** How far an instance has come with a request. */
    enum State {
        /** Nothing is decided, and the request stays. All other states delete it. */
        ACCEPTED,
        WORKING,
        REFUSED,
        DONE;

        public boolean isFinal() {
            return this == REFUSED || this == DONE;
        }
    }

    Optional<Request> pending();

    /** Returns whether the last response has the state {@code WORKING}, so that a command may wait for more. */
    boolean isWorking();

    /** Adds lines to the response. */
    void respond(Request request, State state, String text);
}
