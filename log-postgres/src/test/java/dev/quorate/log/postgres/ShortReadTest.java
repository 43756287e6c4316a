/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.log.postgres.TestPostgres.Database;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The read of format 2 has its own copy of the checks. It must agree with the read that calls the common ones. */
@Tag("slow")
class ShortReadTest {
    private static final String SETUP = """
            UPDATE quorate.store SET id = 7;
            INSERT INTO quorate.log SELECT n, int4send(n), int8send(n) FROM generate_series(1, 20) n;
            INSERT INTO quorate.durable SELECT generate_series(1, 20);
            CREATE FUNCTION outcome(routine text, id bigint, known bigint, link bytea) RETURNS text LANGUAGE plpgsql AS $$
            DECLARE result text;
            BEGIN
              EXECUTE 'SELECT (identity, clock - extract(epoch FROM now()) * 1e6 BETWEEN -1e9 AND 1e9, match, head, md5(page))::text FROM '
                || routine || '($1, $2, $3)' INTO result USING id, known, link;
              RETURN result;
            EXCEPTION WHEN SQLSTATE 'QS000' THEN RETURN SQLSTATE || SQLERRM;
            END $$""";

    private static final String DIFFERENCES = """
            SELECT coalesce(string_agg((id, known, link, short, plain)::text, ' '), '')
            FROM unnest(ARRAY[-7, 7, 0, -9]) id, unnest(ARRAY[0, 3, 4, 17, 18, 19, 20, 21]) known,
              unnest(ARRAY[int4send(known), '']) link,
              outcome('quorate.read_v1', id, known, link) short, outcome('quorate.plain', id, known, link) plain
            WHERE short IS DISTINCT FROM plain""";

    private static final List<String> CHANGES = List.of(
            "SELECT",
            "DELETE FROM store",
            "INSERT INTO store VALUES (9, 2)",
            "UPDATE store SET id = -7",
            "UPDATE store SET format = 1",
            "UPDATE store SET format = 3",
            "DELETE FROM durable",
            "DELETE FROM durable WHERE n > 18",
            "DELETE FROM durable WHERE n > 18; DELETE FROM log WHERE n = 19",
            "DELETE FROM log",
            "DELETE FROM log WHERE n = 0",
            "DELETE FROM log WHERE n = 18",
            "DELETE FROM log WHERE n = 20",
            "DELETE FROM log WHERE n < 18; INSERT INTO snapshot VALUES (18, '', 1, 0, '')",
            "UPDATE log SET data = repeat('x', 2097152)::bytea WHERE n = 18",
            "ALTER TABLE store DROP CONSTRAINT store_pkey",
            "ALTER TABLE log DROP CONSTRAINT log_pkey",
            "ALTER TABLE durable DROP CONSTRAINT durable_pkey",
            "ALTER TABLE snapshot DROP CONSTRAINT snapshot_pkey",
            "ALTER TABLE part DROP CONSTRAINT part_pkey");

    @Test
    void answersAndFailsAsThePlainReadDoes() throws SQLException {
        Database database = TestPostgres.shared().createDatabase();
        database.createStore(1);
        String plain = database.sql("SELECT pg_get_functiondef('quorate.read_v1'::regproc)");
        database.upgradeStore();
        database.sql(plain.replace("read_v1", "plain") + ";" + SETUP);

        try (Connection connection = database.connect()) {
            Session session = new Session(connection);
            session.execute("SET search_path = quorate, public; SET jit = off");
            for (String change : CHANGES) {
                session.execute("BEGIN;" + change);
                String differences = session.query(DIFFERENCES, row -> row.getString(1));
                assertThat(differences).as(change).isEmpty();
                session.execute("ROLLBACK");
            }
        }
    }
}
