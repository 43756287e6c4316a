/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import java.util.Optional;
import org.apiguardian.api.API;

/**
 * The small files in the directory {@code member} that a startup consults. Each write is atomic and durable. The
 * methods throw {@link dev.quorate.server.boot.BootException} if the disk fails.
 */
@API(status = API.Status.INTERNAL)
public interface Marks {
    /** Holds the {@link Origin}. */
    String ORIGIN = "origin";

    /** Exists if the last startup had {@code --force-new-cluster}, or after a restore of several members. */
    String FORCED = "forced";

    /** Exists if a peer has proved that this member has bootstrapped its cluster a second time. */
    String SPLIT_BRAIN = "split-brain";

    Optional<String> read(String name);

    void write(String name, String text);

    void delete(String name);

    /** Names a mark in a message. */
    String place(String name);
}
