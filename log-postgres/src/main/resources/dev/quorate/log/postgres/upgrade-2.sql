-- SPDX-License-Identifier: Apache-2.0
-- Upgrades a store of Quorate to format 2, in one transaction. Replace all instances of release 0.0.8 first, because
-- they cannot use that format. Later releases keep running, and the grants stay. This file may be run again.
--
-- Run it as the owner of the store. For a new store, run schema.sql first, which packages have as postgresql.sql.
-- For another schema, replace the name in each "quorate". After ALTER SCHEMA ... RENAME, run it with the new name.
--
-- It adds no object, since pg_restore --clean of an earlier dump could not drop the schema otherwise.
DO $upgrade$ DECLARE routines oid[]; former text; BEGIN

SET LOCAL lock_timeout = '3s';
SET LOCAL synchronous_commit = on;
routines := ARRAY(SELECT oid FROM pg_proc WHERE pronamespace = to_regnamespace('"quorate"') AND proname ~
  '^(admit|append|catalog|complete|configure|expect|lock|match|page|part|prune|publish|put_part|read|restore|state)_v1$');
IF cardinality(routines) < 16 OR EXISTS (SELECT FROM unnest(ARRAY['store', 'log', 'durable', 'snapshot', 'part']) name
                                         WHERE to_regclass('"quorate".' || name) IS NULL) THEN
  RAISE 'the schema "quorate" holds no complete store: tables or routines are missing' USING ERRCODE = 'QS001',
    HINT = 'Check the database and the name of the schema. For a new store, run postgresql.sql or schema.sql first.';
END IF;
-- Appends check the format under this lock, so no row without a stamp follows the upgrade.
PERFORM pg_advisory_xact_lock('"quorate".log'::regclass::oid::int, 0);

-- The routines of a renamed schema still contain its former name.
SELECT substring(prosrc FROM '"[^"]+"') INTO former FROM pg_proc WHERE oid = ANY (routines) AND proname = 'lock_v1';
IF former <> '"quorate"' THEN
  EXECUTE (SELECT string_agg(replace(pg_get_functiondef(one), former, '"quorate"'), ';') FROM unnest(routines) one);
END IF;

-- The checks of every call. A caller that expects format 2 negates store_id. Format 1 still works, because a restore of
-- only the data can bring it back. A STABLE function sees the tables at one moment.
CREATE OR REPLACE FUNCTION "quorate".state_v1(store_id bigint,
  OUT id bigint, OUT identity text, OUT clock bigint, OUT head bigint, OUT last bigint, OUT last_link bytea)
LANGUAGE plpgsql STABLE AS $$
DECLARE settings text := "quorate".configure_v1(false); stored record; stores int := 0; fault text;
BEGIN
  IF pg_is_in_recovery() THEN
    RAISE 'the database server is a standby' USING ERRCODE = '25006';
  END IF;
  FOR stored IN SELECT s.id, s.format, s.xmin FROM "quorate".store s LOOP
    stores := stores + 1;
  END LOOP;
  IF stores <> 1 THEN
    RAISE 'the table store in the schema "quorate" has % rows instead of one', stores USING ERRCODE = 'QS001';
  ELSIF abs(store_id) NOT IN (0, stored.id) THEN
    RAISE 'the schema "quorate" holds another store: % instead of %', to_hex(stored.id), to_hex(abs(store_id)) USING ERRCODE = 'QS002';
  ELSIF stored.format <> (CASE WHEN store_id < 0 THEN 2 ELSE 1 END) THEN
    RAISE 'the store has the % format %', CASE stored.format WHEN 1 THEN 'older' ELSE 'newer' END, stored.format USING ERRCODE = 'QS003';
  END IF;
  SELECT n, link INTO last, last_link FROM "quorate".log ORDER BY n DESC LIMIT 1;
  SELECT n INTO head FROM "quorate".durable ORDER BY n DESC LIMIT 1;
  PERFORM FROM "quorate".snapshot ORDER BY n DESC LIMIT 1;
  IF NOT FOUND THEN
    PERFORM FROM "quorate".log WHERE n = 0;
  END IF;
  fault := CASE
    WHEN num_nulls(to_regclass('"quorate".store_pkey'), to_regclass('"quorate".log_pkey'), to_regclass('"quorate".durable_pkey'),
      to_regclass('"quorate".snapshot_pkey'), to_regclass('"quorate".part_pkey')) > 0 THEN 'a table lacks its primary key'
    WHEN head IS NULL THEN 'the table durable is empty'
    WHEN last IS NULL OR last < head THEN 'the log lacks its last rows'
    WHEN NOT FOUND THEN 'the log lacks its first rows, and there is no snapshot' END;
  IF fault IS NOT NULL THEN
    RAISE 'the schema "quorate" holds no complete store: %', fault USING ERRCODE = 'QS001';
  END IF;
  id := stored.id;
  -- A copy from a template differs only in the OID of its database. The path has that even if pg_database is unreadable.
  identity := concat_ws('/', (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint, '"quorate".log'::regclass::oid, stored.xmin,
    CASE stored.format WHEN 2 THEN split_part(pg_relation_filepath('"quorate".log'), '/', -2) END);
  clock := extract(epoch FROM clock_timestamp()) * 1000000;
END $$;

-- Answers the usual read with one query, or with two if the caller lacks a few small rows. These queries make all checks
-- of state_v1 and match_v1, which handle every other case and name its cause. As there, the table store is locked first.
CREATE OR REPLACE FUNCTION "quorate".read_v1(store_id bigint, known bigint, known_link bytea,
  OUT identity text, OUT clock bigint, OUT match text, OUT head bigint, OUT page bytea)
LANGUAGE plpgsql STABLE AS $$
DECLARE settings text := "quorate".configure_v1(false); last bigint; last_link bytea;
BEGIN
  SELECT concat_ws('/', (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint, '"quorate".log'::regclass::oid, s.xmins[1],
        split_part(pg_relation_filepath('"quorate".log'), '/', -2)),
      (date_part('epoch', clock_timestamp()) * 1000000)::bigint, 'PRESENT'::text,
      (SELECT n FROM "quorate".durable ORDER BY n DESC LIMIT 1), ''::bytea, l.n, l.link
    INTO identity, clock, match, head, page, last, last_link
    FROM (SELECT ARRAY(SELECT CASE WHEN id = -store_id AND id > 0 AND format = 2 THEN xmin END FROM "quorate".store) AS xmins OFFSET 0) s,
      (SELECT n, link FROM "quorate".log ORDER BY n DESC LIMIT 1) l
    WHERE NOT pg_is_in_recovery() AND cardinality(s.xmins) = 1 AND num_nulls(s.xmins[1],
      coalesce((SELECT n FROM "quorate".snapshot ORDER BY n DESC LIMIT 1), (SELECT n FROM "quorate".log WHERE n = 0)),
      to_regclass('"quorate".store_pkey'), to_regclass('"quorate".log_pkey'), to_regclass('"quorate".durable_pkey'),
      to_regclass('"quorate".snapshot_pkey'), to_regclass('"quorate".part_pkey')) = 0;
  IF head <= last AND known = last AND known_link = last_link THEN
    RETURN;
  ELSIF head <= last AND last - known BETWEEN 1 AND 16 THEN
    SELECT string_agg(CASE WHEN n = known OR n > head THEN ''
        ELSE int8send(n) || int4send(length(link)) || link || int4send(length(data)) || data END, '' ORDER BY n)
      INTO page FROM "quorate".log
      WHERE n BETWEEN known AND last AND CASE n WHEN known THEN link = known_link ELSE length(data) <= 131072 END
      HAVING count(*) > last - known;
    IF FOUND THEN RETURN; END IF;
  ELSIF (head <= last) IS NOT TRUE THEN
    SELECT s.identity, s.clock, s.head, s.last, s.last_link INTO identity, clock, head, last, last_link FROM "quorate".state_v1(store_id) s;
  END IF;
  match := "quorate".match_v1(known, known_link, last, last_link);
  page := CASE match WHEN 'PRESENT' THEN "quorate".page_v1(known, head) ELSE '' END;
END $$;

-- The first transaction numbers and stamps the row under the lock. The second one makes it durable without the lock, so
-- that all instances share their flushes. If own_link is set, head is the new row, and the page ends before it.
-- In format 2, expected has a prefix, so that a backend that still runs the former procedure appends nothing.
CREATE OR REPLACE PROCEDURE "quorate".append_v1(store_id bigint, known bigint, known_link bytea, expected text, client int, batch bytea,
  INOUT identity text = NULL, INOUT clock bigint = NULL, INOUT match text = NULL, INOUT head bigint = NULL,
  INOUT page bytea = NULL, INOUT own_link bytea = NULL)
LANGUAGE plpgsql AS $$
DECLARE state record; ignored text;
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed' THEN
    COMMIT; SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
  END IF;
  ignored := "quorate".admit_v1(client);
  state := "quorate".lock_v1(store_id);
  match := "quorate".match_v1(known, known_link, state.last, state.last_link);
  IF match <> 'PRESENT' OR expected <> concat(CASE WHEN store_id < 0 THEN 'stamped ' END, state.identity) THEN
    COMMIT AND CHAIN;
    SELECT * INTO identity, clock, match, head, page FROM "quorate".read_v1(store_id, known, known_link);
    RETURN;
  END IF;
  IF store_id < 0 THEN
    batch := batch || int8send(state.clock);
  END IF;
  identity := state.identity; clock := state.clock; head := state.last + 1; own_link := sha256(state.last_link || batch);
  INSERT INTO "quorate".log VALUES (head, own_link, batch);
  COMMIT AND CHAIN;

  ignored := "quorate".configure_v1(true) || "quorate".admit_v1(client);
  page := "quorate".page_v1(known, head - 1);
  INSERT INTO "quorate".durable SELECT n FROM "quorate".log WHERE n = head AND link = own_link;
  IF NOT FOUND OR page IS NULL THEN
    RAISE 'the log was truncated or restored during an append' USING ERRCODE = 'QW002';
  END IF;
  -- The end of the call commits. With COMMIT here, a role's statement_timeout would cancel the wait for the standby.
END $$;

UPDATE "quorate".store SET format = 2 WHERE format = 1; -- this changes the identity
BEGIN
  PERFORM "quorate".state_v1((SELECT -min(id) FROM "quorate".store)); -- a failed check undoes the upgrade
  RAISE SQLSTATE 'QW000'; -- undoes the settings of that call, which would last for the rest of a migration
EXCEPTION WHEN SQLSTATE 'QW000' THEN NULL;
END;

END $upgrade$;
