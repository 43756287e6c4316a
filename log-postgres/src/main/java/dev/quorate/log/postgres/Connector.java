/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.api.text.FailureText;
import dev.quorate.files.UserText;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;

/** Opens connections. */
interface Connector {
    Connection open() throws SQLException;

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
        if (hosts.size() == 1) {
            return inOrder(address, settings, passwordFile);
        }
        Properties brief = (Properties) settings.clone();
        brief.setProperty("connectTimeout", "1");
        brief.setProperty("socketTimeout", "1");
        List<Connector> singles = new ArrayList<>();
        for (String host : hosts) {
            parts[2] = host;
            singles.add(inOrder(String.join("/", parts), brief, passwordFile));
        }
        List<Connector> rotations = new ArrayList<>();
        while (rotations.size() < hosts.size()) {
            parts[2] = String.join(",", hosts);
            Connector all = inOrder(String.join("/", parts), settings, passwordFile);
            rotations.add(() -> openOrExplain(all, singles));
            Collections.rotate(hosts, -1);
        }
        return new Hosts(rotations);
    }

    /** The driver reports only the last host's failure. If that host is down or a standby, another has the cause. */
    private static Connection openOrExplain(Connector all, List<Connector> singles) throws SQLException {
        SharedLogException failure;
        try {
            return all.open();
        } catch (SharedLogException e) {
            failure = e;
        }
        for (Connector single : singles) {
            if (!List.of(Failures.REACH, Failures.PROMOTE).contains(failure.remedy())) {
                break;
            }
            try {
                return single.open();
            } catch (SharedLogException e) {
                failure = e.remedy().equals(Failures.REACH) ? failure : e;
            }
        }
        throw failure;
    }

    private static Connector inOrder(String address, Properties settings, @Nullable Path passwordFile) {
        return () -> {
            Properties properties = (Properties) settings.clone();
            if (passwordFile != null) {
                properties.setProperty("password", readPassword(passwordFile));
            }
            try {
                return Objects.requireNonNull(new Driver().connect(address, properties));
            } catch (SQLException | RuntimeException e) {
                throw Failures.ofLogin(e, properties.getProperty("password", ""));
            }
        };
    }

    private static String readPassword(Path file) {
        String fault;
        try {
            List<String> lines = UserText.readAll(file)
                    .lines()
                    .filter(line -> !line.isBlank())
                    .toList();
            if (lines.size() == 1) {
                return lines.get(0);
            }
            fault = file + (lines.isEmpty() ? " is empty" : " has several lines");
        } catch (IOException e) {
            fault = FailureText.of(e);
        }
        throw new SharedLogException(
                Kind.REJECTED,
                "cannot read the database's password file: " + fault,
                "name a readable file that holds only the password");
    }
}
