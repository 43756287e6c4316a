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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.postgresql.util.GT;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** Gives a failure its kind and remedy, and removes passwords from its message. */
final class Failures {
    static final String RESTORE =
            "if a restore is running, wait for its end. Otherwise keep running instances up, save their data with \"quoratectl snapshot save FILE --latest=false\" (in an application, with Snapshots.save), and restore the whole schema from a backup. For a new store, choose an unused schema";
    static final String STANDBY =
            "check the database's synchronous standby and its disk. If that standby was promoted, stop the former primary, or let the URL lead only to the new one";
    static final String PRIMARY = "let the URL lead to the writable primary, or list all servers in it";
    static final String REACH = "check that the database is running, and that its host and port are reachable";
    static final String PROMOTE =
            "only standbys answer: start the primary, or let the URL reach it. If it is lost, make sure that it stays down, and promote a standby";
    static final String SUPPORTED = "use PostgreSQL 14 or later";

    private static final String UPGRADE =
            "let the owner of the store's tables and routines run sql/postgresql-upgrade-2.sql from Quorate's package, or dev/quorate/log/postgres/upgrade-2.sql from the jar quorate-log-postgres, with the schema's present name in each \"quorate\"";

    /**
     * The pattern matches the start of "SQLSTATE message @routine". Text decides only where a state has several causes:
     * PgBouncer has 08P01 for all its errors, and the driver has few states for a failed login.
     */
    private record Rule(String pattern, Kind kind, String remedy) {}

    private static final Rule TLS = new Rule(
            "08... .*(SSL required|[Cc]hannel [Bb]inding|Received fatal alert: (?!internal_error)|"
                    + translated(
                            "The hostname {0} could not be verified by hostnameverifier {1}.",
                            "Direct SSL connection was established without ALPN protocol negotiation extension.")
                    + ")",
            Kind.REJECTED,
            "check sslmode, sslrootcert and the other TLS parameters of the URL against the server's certificate. Name a private CA with sslrootcert=FILE");
    private static final Rule PARAMETERS = new Rule(
            "22023|42704|08P01 unsupported startup|08004 .*(GSS|requireAuth)",
            Kind.REJECTED,
            "correct the parameters of the URL");
    private static final Rule STANDBYS = new Rule("08001 .*targetServerType", Kind.UNAVAILABLE, PROMOTE);
    private static final Rule UNREACHABLE = new Rule("08|57P", Kind.UNAVAILABLE, REACH);
    private static final Rule UNREADABLE = new Rule(Salvage.UNREADABLE, Kind.UNUSABLE, Salvage.REMEDY);
    private static final Rule OTHER = new Rule("", Kind.UNAVAILABLE, "see the database's log");
    private static final List<Rule> RULES = List.of(
            TLS,
            new Rule(
                    "08... .*" + translated("The server does not support SSL."),
                    Kind.REJECTED,
                    "enable TLS in the database. To allow connections without it, set sslmode=prefer in the URL"),
            PARAMETERS,
            new Rule(
                    "28|08004|08P01 .*(authentication failed|no such user)",
                    Kind.REJECTED,
                    "check the user and the password, and that pg_hba.conf admits them from this host"),
            new Rule(
                    "3D|08P01 .*(no such database|does not exist)",
                    Kind.REJECTED,
                    "correct the database's name in the URL, or create that database"),
            new Rule(
                    "08P01 (Protocol error|"
                            + translated(
                                    "An error occurred while setting up the SSL connection.",
                                    "An error occurred while setting up the GSS Encoded connection.",
                                    "Protocol error.  Session setup failed.")
                            + ")",
                    Kind.REJECTED,
                    "check the port, because this server does not speak PostgreSQL's protocol"),
            new Rule("25006", Kind.REJECTED, PRIMARY),
            new Rule(
                    "QS007|42501 .*@(ExecWithCheckOptions|check_enable_rls)",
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
                    "keep this instance running, because it may have the last copy of the former store, and save that with \"quoratectl snapshot save FILE --latest=false\" (in an application, with Snapshots.save). Then let the URL lead to the former store again, or stop the instances of the new one and restore the whole schema from a backup. To use the new store instead, restart this instance after the snapshot"),
            UNREADABLE,
            new Rule("QS003", Kind.UNUSABLE, "upgrade Quorate on this instance"),
            new Rule(
                    "QS004",
                    Kind.UNUSABLE,
                    "stop that server, and let the URL lead to the current primary; start no instance until then. If you have restored it on purpose, save the later writes with \"quoratectl snapshot save FILE --latest=false\" (in an application, with Snapshots.save) from each instance, keep the highest revision, remove the servers with a later timeline from the URL, and restart all instances"),
            new Rule("QS005", Kind.UNUSABLE, "give the schema its former name again. Or " + UPGRADE),
            new Rule("QS006", Kind.UNUSABLE, UPGRADE),
            new Rule("QS008", Kind.REJECTED, UPGRADE),
            new Rule(
                    "QS009",
                    Kind.UNUSABLE,
                    "if the URL leads to a former server, let it lead to the current one. If you have restored an earlier backup on purpose, keep this instance running, and "
                            + UPGRADE),
            new Rule("QW001", Kind.UNAVAILABLE, STANDBY),
            new Rule("QW00[23]|40", Kind.UNAVAILABLE, "a retry is enough, which an instance makes by itself"),
            new Rule("QW004", Kind.UNAVAILABLE, "remove the cause of this warning, such as a trigger or an extension"),
            new Rule(
                    "57014",
                    Kind.UNAVAILABLE,
                    "raise the role's statement_timeout, unless the call was cancelled by hand"),
            new Rule("55P03", Kind.UNAVAILABLE, "end the transaction that holds the lock"),
            new Rule(
                    "53300|08P01 no more connections",
                    Kind.UNAVAILABLE,
                    "raise the connection limit, so that each instance can open four connections"),
            new Rule("53", Kind.UNAVAILABLE, "give the database more disk space or memory"),
            STANDBYS,
            UNREACHABLE);

    private Failures() {}

    /** Returns a pattern for messages of the driver in the JVM's language. */
    private static String translated(String... messages) {
        return Stream.of(messages)
                .map(message -> Pattern.quote(GT.tr(message, "#", "#")).replace("#", "\\E.*\\Q"))
                .collect(Collectors.joining("|"));
    }

    private record Diagnosis(Rule rule, String message) {}

    private static Diagnosis diagnose(Throwable failure) {
        String message = FailureText.of(failure);
        String state = "";
        String routine = "";
        Rule byType = null;
        for (Throwable cause : Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(16)
                .toList()) {
            if (cause instanceof SharedLogException known) {
                return new Diagnosis(new Rule("", known.kind(), known.remedy()), FailureText.of(known));
            } else if (cause instanceof SQLException sql && sql.getSQLState() != null) {
                state = sql.getSQLState();
            } else if (cause instanceof GeneralSecurityException || cause instanceof FileNotFoundException) {
                byType = TLS;
            } else if (cause instanceof ClassNotFoundException && !state.isEmpty()) { // a plugin that the URL names
                byType = PARAMETERS;
            }
            ServerErrorMessage server = cause instanceof PSQLException driver ? driver.getServerErrorMessage() : null;
            if (server != null) {
                message = Objects.requireNonNullElse(server.getMessage(), state); // its details may quote a row
                routine = " @" + server.getRoutine();
            }
        }
        String text = state + " " + message + routine;
        Rule byState = RULES.stream()
                .filter(each -> Pattern.compile(each.pattern()).matcher(text).lookingAt())
                .findFirst()
                .orElse(OTHER);
        return new Diagnosis(byType == null ? byState : byType, message);
    }

    static SharedLogException of(Throwable failure) {
        if (failure instanceof SharedLogException known) {
            return known;
        }
        Diagnosis found = diagnose(failure);
        // A DataSource may quote its URL.
        return new SharedLogException(
                found.rule.kind(),
                found.message.replaceAll("(?i)(password=).*", "$1***").replaceAll("://.*@", "://***@"),
                found.rule.remedy());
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

    static boolean isUnreachable(Throwable failure) {
        return diagnose(failure).rule.equals(UNREACHABLE);
    }

    static boolean findsNoPrimary(Throwable failure) {
        return List.of(UNREACHABLE, STANDBYS).contains(diagnose(failure).rule);
    }

    static boolean isUnreadable(Throwable failure) {
        return diagnose(failure).rule.equals(UNREADABLE);
    }
}
