/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.PagedRange;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Flag;
import dev.quorate.server.offline.SnapshotKeys;
import dev.quorate.server.offline.SnapshotRestore;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Keys of a cluster or a snapshot file at one revision, in key order. */
@API(status = API.Status.INTERNAL)
public final class KeySource {
    public static final Flag REVISION = Flag.number("rev", 0, "revision at which to read the keys");
    public static final Flag SNAPSHOT =
            Flag.string("snapshot", "", "snapshot or backup file from which to read the keys");

    private final Supplier<@Nullable KeyValue> rest;
    private final @Nullable SnapshotKeys snapshot;
    /** Number of keys; 0 if it is unknown. */
    final long total;

    private @Nullable KeyValue head;

    private KeySource(Supplier<@Nullable KeyValue> rest, long total, @Nullable SnapshotKeys snapshot) {
        this.snapshot = snapshot;
        this.rest = rest;
        this.total = total;
        this.head = rest.get();
    }

    public static KeySource of(PagedRange pages) {
        return new KeySource(pages::next, pages.total(), null);
    }

    /** Opens the source that {@link #REVISION} and {@link #SNAPSHOT} select. A snapshot needs no client. */
    public static KeySource open(Arguments arguments, Console console, Supplier<Client> client, KeyRange range) {
        long revision = arguments.number("rev");
        if (arguments.isSet("rev") && revision <= 0) { // 0 is often the result of a failed calculation
            throw ExitException.badArguments("`--rev` must be at least 1");
        } else if (!arguments.isSet("snapshot")) {
            return of(new PagedRange(client.get(), range, false, revision));
        }
        Path file = Path.of(arguments.text("snapshot"));
        SnapshotKeys keys =
                new SnapshotKeys(file, range, revision, Runtime.getRuntime().maxMemory() / 4);
        console.resources().add(keys::close);
        SnapshotRestore.warningFor(file).ifPresent(text -> console.err().println("warning: " + text));
        if (!keys.hasHash()) {
            console.err().println("warning: " + file + " has no checksum, so corrupt values cannot be detected");
        }
        return new KeySource(keys::next, 0, keys);
    }

    /** Returns the smallest unread key; null after the last one. */
    public @Nullable KeyValue head() {
        return head;
    }

    /** Explains that the source has no key, and says where deleted keys may be. */
    public String whyEmpty() {
        if (snapshot == null) {
            return "no key has this prefix; to find deleted keys, run 'history --prefix', and pass an earlier revision to --rev";
        }
        long deletion = snapshot.lastDeletion();
        return "the snapshot has no key with this prefix"
                + (deletion == 0
                        ? ""
                        : ", since revision " + deletion + " deleted the last; add --rev " + (deletion - 1)
                                + ", or an earlier one");
    }

    public static KeyValue missing(Bytes key) {
        return new KeyValue(key, 0, 0, 0, Bytes.EMPTY, 0);
    }

    /** Advances beyond a key, and returns it. A key that does not exist has version 0. */
    public KeyValue take(Bytes key) {
        KeyValue found = missing(key);
        for (; head != null && head.key().compareTo(key) <= 0; head = rest.get()) {
            found = head.key().equals(key) ? head : found;
        }
        return found;
    }
}
