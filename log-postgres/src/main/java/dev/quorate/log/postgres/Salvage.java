/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.HexFormat;

/**
 * Statements that replace a routine which has failed at an unreadable page. They are no routines themselves, because
 * those of format 1 never change.
 */
final class Salvage {
    /** Corrupt data or indexes, I/O errors, missing files, and what a corrupt row causes without checksums. */
    static final String UNREADABLE =
            "XX00[12]|58030|XX000 invalid memory alloc|(XX000|58P01) .*@(SlruReportIOError|mdopenfork|_mdfd_getseg)";

    static final String REMEDY =
            "check the database's disk, and keep all running instances up: if their leader can write, it replaces corrupt data at its next check. Otherwise see \"Corrupt tables\" in docs/operators/postgresql.md";

    /** As {@code catalog_v1}, without reading the log. */
    static final String CATALOG = """
            SELECT state.identity, state.clock, false AS origin, s.*
            FROM "quorate".state_v1(?) state LEFT JOIN "quorate".snapshot s ON true ORDER BY s.n DESC""";

    private static final String PRUNE = """
            DO $prune$ DECLARE state record; kept record; one record; first_row bigint; reached bigint; done int := 0;
              fault text := 'a kept snapshot is incomplete';
            BEGIN
              COMMIT; SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
              state := "quorate".lock_v1(#store);
              PERFORM "quorate".expect_v1(state.identity, convert_from(decode('#identity', 'hex'), 'UTF8'));
              SELECT count(*), min(n) AS older, coalesce(array_agg(id), '{}') AS ids,
                  bool_and("quorate".complete_v1(n, link, id, parts)) AS safe
                INTO kept FROM (SELECT * FROM "quorate".snapshot ORDER BY n DESC LIMIT 2) newest;
              IF kept.safe IS NOT FALSE THEN
                DELETE FROM "quorate".snapshot WHERE n < kept.older;
                BEGIN FOR one IN SELECT id, number FROM "quorate".part WHERE id <> ALL (kept.ids) LOOP BEGIN
                  DELETE FROM "quorate".part WHERE id = one.id AND number = one.number;
                  done := done + 1;
                  EXIT WHEN done = 4;
                EXCEPTION WHEN internal_error OR system_error THEN fault := SQLERRM;
                END; END LOOP;
                EXCEPTION WHEN internal_error OR system_error THEN fault := SQLERRM; done := 0;
                END;
                IF kept.count = 2 THEN BEGIN
                  SELECT min(n) INTO first_row FROM "quorate".log;
                  SELECT max(n) INTO reached FROM (SELECT n, sum(length(data)) OVER (ORDER BY n) - length(data) AS before
                    FROM "quorate".log WHERE n >= first_row AND n < least(kept.older, #row, state.head, first_row + 1000)) page
                    WHERE before < 4194304;
                  DELETE FROM "quorate".durable WHERE n <= reached;
                  DELETE FROM "quorate".log WHERE n BETWEEN first_row AND reached;
                  done := done + FOUND::int;
                EXCEPTION WHEN internal_error OR system_error THEN fault := SQLERRM;
                END; END IF;
              END IF;
              COMMIT;
              IF done = 0 THEN RAISE data_corrupted USING MESSAGE = fault; END IF;
            END $prune$""";

    private Salvage() {}

    /** Throws the failure again, unless an unreadable page has caused it. */
    static void requireUnreadable(SQLException failure) throws SQLException {
        if (!Failures.isUnreadable(failure)) {
            throw failure;
        }
    }

    /** As {@code prune_v1}, but it skips what it cannot delete. The statement fails if it deletes no part or row. */
    static String pruning(long markedId, String identity, long keptRow) {
        return PRUNE.replace("#store", Long.toString(markedId))
                .replace("#identity", HexFormat.of().formatHex(identity.getBytes(StandardCharsets.UTF_8)))
                .replace("#row", Long.toString(keptRow));
    }
}
