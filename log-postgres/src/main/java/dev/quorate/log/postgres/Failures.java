/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.io.FileNotFoundException;
import java.security.GeneralSecurityException;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** Gives a failure its kind and remedy, and removes passwords from its message. */
final class Failures {
    static final String RESTORE =
            "if a restore is running, wait for its end. Otherwise keep running instances up, save their data with \"quoratectl snapshot save\", and restore the whole schema from a backup. For a new store, choose an unused schema";
    static final String STANDBY =
            "check the database's synchronous standby and its disk. If that standby was promoted, stop the former primary, or let the URL lead only to the new one";
    static final String PRIMARY = "let the URL lead to the writable primary, or list all servers in it";
    static final String REACH = "check that the database is running, and that its host and port are reachable";
    static final String PROMOTE =
            "only standbys answer: start the primary, or let the URL reach it. If it is lost, make sure that it stays down, and promote a standby";
    static final String SUPPORTED = "use PostgreSQL 14 or later";

    private static final String UPGRADE =
            "let the schema's owner run sql/postgresql-upgrade-2.sql from Quorate's package, or dev/quorate/log/postgres/upgrade-2.sql from the jar quorate-log-postgres, with the schema's present name in each \"quorate\"";

    /** The pattern matches the start of "SQLSTATE message". PgBouncer has the state 08P01 for all its errors. */
    private record Rule(String pattern, Kind kind, String remedy) {}

    private static final Rule TLS = new Rule(
            "08... .*(not support SSL|could not be verified|SSL required|[Cc]hannel [Bb]inding)",
            Kind.REJECTED,
            "check sslmode, sslrootcert and the other TLS parameters of the URL against the server's certificate");
    private static final Rule OTHER = new Rule("", Kind.UNAVAILABLE, "see the database's log");
    private static final List<Rule> RULES = List.of(
            TLS,
            new Rule(
                    "28|08004|08P01 .*(authentication failed|no such user)",
                    Kind.REJECTED,
                    "check the user and the password, and that pg_hba.conf admits them from this host"),
            new Rule(
                    "3D|08P01 .*(no such database|does not exist)",
                    Kind.REJECTED,
                    "correct the database's name in the URL, or create that database"),
            new Rule(
                    "08P01 (An error occurred while setting up|Protocol error)",
                    Kind.REJECTED,
                    "check the port, because this server does not speak PostgreSQL's protocol"),
            new Rule("22023|42704|08P01 unsupported startup", Kind.REJECTED, "correct the parameters of the URL"),
            new Rule("25006", Kind.REJECTED, PRIMARY),
            new Rule(
                    "QS007|42501 .*row-level security",
                    Kind.REJECTED,
                    "let the tables' owner run ALTER TABLE ... DISABLE ROW LEVEL SECURITY, or give the role a policy that permits all rows"),
            new Rule(
                    "42501",
                    Kind.REJECTED,
                    "grant the role CONNECT and CREATE on the database. Or let an administrator run sql/postgresql.sql and then sql/postgresql-upgrade-2.sql from Quorate's package, or dev/quorate/log/postgres/schema.sql and then upgrade-2.sql from the jar quorate-log-postgres, and grant USAGE on the schema, SELECT, INSERT and DELETE on its tables, and EXECUTE on its routines"),
            new Rule("QS001|3F000|42P01|42P10|42703|42883", Kind.UNUSABLE, RESTORE),
            new Rule(
                    "QS002",
                    Kind.UNUSABLE,
                    "let the URL lead to the former store again, or restart this instance to use the new one"),
            new Rule(Salvage.UNREADABLE, Kind.UNUSABLE, Salvage.REMEDY),
            new Rule("QS003", Kind.UNUSABLE, "upgrade Quorate on this instance"),
            new Rule(
                    "QS004",
                    Kind.UNUSABLE,
                    "stop that server, and let the URL lead to the current primary; start no instance until then. If you have restored it on purpose, save the later writes with \"quoratectl snapshot save\" from each instance, keep the highest revision, and restart all instances"),
            new Rule(
                    "QS005",
                    Kind.UNUSABLE,
                    "give the schema its former name again. Or, unless release 0.0.8 has to use this store, "
                            + UPGRADE),
            new Rule("QS006", Kind.UNUSABLE, UPGRADE),
            new Rule("QW001", Kind.UNAVAILABLE, STANDBY),
            new Rule("QW00[23]|40", Kind.UNAVAILABLE, "a retry is enough, which an instance makes by itself"),
            new Rule("55P03", Kind.UNAVAILABLE, "end the transaction that holds the lock"),
            new Rule(
                    "53300",
                    Kind.UNAVAILABLE,
                    "raise the connection limit, so that each instance can open four connections"),
            new Rule("53", Kind.UNAVAILABLE, "give the database more disk space or memory"),
            new Rule("08001 .*targetServerType", Kind.UNAVAILABLE, PROMOTE),
            new Rule("08|57P", Kind.UNAVAILABLE, REACH));

    private Failures() {}

    static SharedLogException of(Throwable failure) {
        if (failure instanceof SharedLogException known) {
            return known;
        }
        String message = FailureText.of(failure);
        String state = "";
        boolean certificate = false;
        for (Throwable cause : Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(16)
                .toList()) {
            if (cause instanceof SQLException sql && sql.getSQLState() != null) {
                state = sql.getSQLState();
            }
            ServerErrorMessage server = cause instanceof PSQLException driver ? driver.getServerErrorMessage() : null;
            if (server != null) {
                message = Objects.requireNonNullElse(server.getMessage(), state); // its details may quote a row
            }
            certificate |= cause instanceof GeneralSecurityException || cause instanceof FileNotFoundException;
        }
        String text = state + " " + message;
        Rule rule = certificate
                ? TLS
                : RULES.stream()
                        .filter(each ->
                                Pattern.compile(each.pattern()).matcher(text).lookingAt())
                        .findFirst()
                        .orElse(OTHER);
        // A DataSource may quote its URL.
        return new SharedLogException(
                rule.kind(),
                message.replaceAll("(?i)(password=).*", "$1***").replaceAll("://.*@", "://***@"),
                rule.remedy());
    }

    static SharedLogException ofLogin(Throwable failure, String password) {
        SharedLogException plain = of(failure);
        if (password.isEmpty()) {
            return plain;
        }
        boolean padded = plain.kind() == Kind.REJECTED && !password.equals(password.strip());
        return new SharedLogException(
                plain.kind(),
                FailureText.of(plain).replaceAll("(?<!\\w)" + Pattern.quote(password) + "(?!\\w)", "***"),
                plain.remedy() + (padded ? ". The password begins or ends with white space" : ""));
    }

    /** Returns whether a connection is still fit for use. After other failures, a new one may reach a better server. */
    static boolean keepsConnection(Throwable failure) {
        return failure instanceof SQLException sql
                && String.valueOf(sql.getSQLState()).matches("QW...|40...|55P03|57014");
    }
}
