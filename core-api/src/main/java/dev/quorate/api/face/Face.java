/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.face;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.transport.ApiTransport;
import java.io.IOException;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Transport that serves the API to clients. A member starts each one that {@link java.util.ServiceLoader} finds.
 *
 * @deprecated implement {@link ApiTransport}
 */
@Deprecated
@API(status = API.Status.DEPRECATED)
public interface Face {
    /** Returns the name of the transport in logs. */
    String name();

    /** Starts to listen. Requests are served when this method returns. */
    Running start(Services services, ListenerSettings settings, Metrics metrics) throws IOException;

    /** Transport of one member; see {@link ApiTransport.Running}. */
    interface Running extends AutoCloseable {
        /** Returns the URLs on which the transport listens. */
        List<String> clientUrls();

        /** Rejects new calls, and waits a short time for active ones to finish. */
        void drain();

        @Override
        void close();
    }
}
