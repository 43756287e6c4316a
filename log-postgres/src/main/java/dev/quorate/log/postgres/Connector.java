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
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;

/** Opens connections. */
interface Connector {
    Connection open() throws SQLException;

    /** Returns a connector whose failures do not contain the password. */
    static Connector of(String address, Properties settings, @Nullable Path passwordFile) {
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
