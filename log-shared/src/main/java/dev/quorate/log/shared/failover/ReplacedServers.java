/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.failover;

import dev.quorate.raft.spi.SharedLogException;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * The identities to which an instance never returns. Only a later hello shows that a server was replaced, because a
 * mere answer of another server may come from a deposed primary.
 */
@API(status = API.Status.INTERNAL)
public final class ReplacedServers {
    private static final int COUNT_MAX = 256;

    private final Set<String> replaced = new LinkedHashSet<>();
    private String confirming = ""; // the last server that has confirmed an append

    public void confirmedBy(String identity) {
        if (!confirming.equals(identity)) {
            add(confirming);
            confirming = identity;
        }
    }

    /** Refuses a replaced identity, given those that the log has had, with the current one last. */
    public void requireCurrent(String identity, Deque<String> logged) {
        logged.stream().filter(one -> !one.equals(logged.getLast())).forEach(this::add);
        if (replaced.contains(identity)) {
            throw new SharedLogException(
                    SharedLogException.Kind.UNUSABLE,
                    "a database server has answered that another one had replaced, so two servers may act as the primary",
                    "let the URL lead only to the current primary. Before you go back to a former one, save the later writes with \"quoratectl snapshot save FILE --latest=false\" (in an application, with Snapshots.save). Then, if the former server is meant to be the primary again, restart it. If you have switched back to a former schema or database on purpose, restart this instance, and run \"quoratectl discard-history\" (beside applications, against a temporary quorated on this database)");
        }
    }

    private void add(String identity) {
        if (replaced.add(identity) && replaced.size() > COUNT_MAX) {
            replaced.remove(replaced.iterator().next());
        }
    }
}
