/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/** Opens connections. */
interface Connector {
    Connection open() throws SQLException;

    /** Connects only to the first host, even if it is a standby. A connector that cannot do so connects as usual. */
    default Connection probe() throws SQLException {
        return open();
    }

    /** Returns one connector for each host, which tries that host first. */
    default List<Connector> rotations() {
        return List.of(this);
    }

    /** The hosts of a URL. */
    record Hosts(List<Connector> rotations) implements Connector {
        @Override
        public Connection open() throws SQLException {
            return rotations.get(0).open();
        }
    }

    /** Returns a connector whose failures do not contain the password. */
    static Connector of(String address, Properties settings, @Nullable Path passwordFile) {
        String[] parts = address.split("/", -1); // jdbc:postgresql://HOSTS/DATABASE
        List<String> hosts = Arrays.asList(parts[2].split(",", -1));
        List<Connector> rotations = new ArrayList<>();
        while (rotations.size() < hosts.size()) {
            rotations.add(new Login(List.copyOf(hosts), parts[3], settings, passwordFile));
            Collections.rotate(hosts, -1);
        }
        return new Hosts(rotations);
    }
}
