/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.log.postgres.TestPostgres;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** The contract for {@code jdbc:postgresql:}. The clients of each case are on different embedded instances. */
class PostgresRecipesIT extends QuorateContract {
    private final List<Quorate> others = new ArrayList<>();
    private final AtomicInteger clients = new AtomicInteger();

    @Override
    String start(Path directory) throws Exception {
        String url = TestPostgres.shared().createDatabase().jdbcUrl();
        others.add(Quorate.open(url));
        others.add(Quorate.open(url));
        return url;
    }

    @Override
    QuorateBuilder another() {
        return Quorate.builder(
                others.get(clients.getAndIncrement() % others.size()).services());
    }

    @Override
    void stop() {
        others.forEach(Quorate::close);
    }
}
