/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The contract of {@link Quorate} for every URL. A subclass provides one store for all cases. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class QuorateContract {
    private String url = "";
    private @Nullable Quorate root;

    /** Starts the servers, if there are any, and returns the URL. */
    abstract String start(Path directory) throws Exception;

    /** Stops what {@link #start} has started. */
    void stop() throws Exception {}

    @BeforeAll
    final void open(@TempDir Path directory) throws Exception {
        url = start(directory);
        root = Quorate.open(url);
    }

    @AfterAll
    final void close() throws Exception {
        try {
            if (root != null) {
                root.close();
            }
        } finally {
            stop();
        }
    }

    final Quorate root() {
        return Objects.requireNonNull(root);
    }

    /** An embedded store cannot be opened twice. */
    QuorateBuilder another() {
        return url.startsWith("http") ? Quorate.builder(url) : Quorate.builder(root().services());
    }

    @Nested
    class Namespaces extends NamespaceCases {
        Namespaces() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class WatchesAndViews extends WatchCases {
        WatchesAndViews() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class Connections extends ConnectionCases {
        Connections() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class Holds extends HoldCases {
        Holds() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class WhileHeld extends WhileHeldCases {
        WhileHeld() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class OwnKeys extends OwnKeyCases {
        OwnKeys() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class Fences extends FenceCases {
        Fences() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class Stops extends StopCases {
        Stops() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class Shards extends ShardCases {
        Shards() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class Exclusion extends ExclusionCases {
        Exclusion() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class Sharing extends SharingCases {
        Sharing() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class Receipts extends ReceiptCases {
        Receipts() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class Keys extends KeyCases {
        Keys() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class Counters extends CounterCases {
        Counters() {
            super(QuorateContract.this);
        }
    }

    @Nested
    class Updates extends UpdateCases {
        Updates() {
            super(QuorateContract.this);
        }
    }
}
