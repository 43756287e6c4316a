-- SPDX-License-Identifier: Apache-2.0
-- Creates a complete, empty store of Quorate, unless the schema has one. The first instance runs this file by itself
-- if its role may. For another schema, replace the name in each "quorate". If the instances use another role:
--
--   GRANT USAGE ON SCHEMA "quorate" TO app;
--   GRANT SELECT, INSERT, DELETE ON ALL TABLES IN SCHEMA "quorate" TO app;
--   GRANT EXECUTE ON ALL ROUTINES IN SCHEMA "quorate" TO app;
--
-- Error codes: QS001 incomplete store, QS002 another store, QS003 another format, QW001 and QW002 try again.
DO $store$ BEGIN

SET LOCAL lock_timeout = '3s';
SET LOCAL synchronous_commit = on;
PERFORM pg_advisory_xact_lock(hashtextextended('"quorate"', 0));
IF EXISTS (SELECT FROM pg_proc p JOIN pg_namespace s ON s.oid = p.pronamespace
           WHERE s.nspname = btrim('"quorate"', '"') AND p.proname = 'state_v1') THEN
  RAISE NOTICE 'the schema "quorate" has a store already';
  RETURN;
END IF;
IF to_regnamespace('"quorate"') IS NULL THEN -- IF NOT EXISTS would need the privilege in any case
  CREATE SCHEMA "quorate";
END IF;

-- No row is ever updated.
CREATE TABLE "quorate".store (id bigint PRIMARY KEY, format int NOT NULL);
CREATE TABLE "quorate".log (n bigint PRIMARY KEY, link bytea NOT NULL, data bytea NOT NULL);
-- The WAL is ordered, so a visible number proves that the log is durable up to that row.
CREATE TABLE "quorate".durable (n bigint PRIMARY KEY);
CREATE TABLE "quorate".snapshot (
  n bigint PRIMARY KEY, link bytea NOT NULL, id bigint NOT NULL, parts int NOT NULL, manifest bytea NOT NULL);
CREATE TABLE "quorate".part (id bigint, number int, data bytea NOT NULL, PRIMARY KEY (id, number));
ALTER TABLE "quorate".log ALTER data SET STORAGE EXTERNAL; -- compression would prolong the log's lock
ALTER TABLE "quorate".part ALTER data SET STORAGE EXTERNAL;

INSERT INTO "quorate".store VALUES (('x' || encode(sha256(uuid_send(gen_random_uuid())), 'hex'))::bit(63)::bigint | 1, 1);
INSERT INTO "quorate".log VALUES (0, '', '');
INSERT INTO "quorate".durable VALUES (0);

-- Overrides the role's settings until the transaction ends. Plans must not depend on the size that a table once had.
-- Only the commit that marks rows as durable waits for the disk and the standby.
CREATE FUNCTION "quorate".configure_v1(waits boolean) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  RETURN set_config('enable_seqscan', 'off', true) || set_config('enable_bitmapscan', 'off', true)
    || set_config('jit', 'off', true) || set_config('plan_cache_mode', 'force_generic_plan', true)
    || set_config('lock_timeout', '3s', true) || set_config('client_min_messages', 'warning', true)
    || set_config('synchronous_commit', CASE WHEN NOT waits THEN 'off'
         WHEN current_setting('synchronous_commit') = 'remote_apply' THEN 'remote_apply' ELSE 'on' END, true);
END $$;

-- The checks of every call. A store_id of 0 accepts any store. A STABLE function sees the tables at one moment.
CREATE FUNCTION "quorate".state_v1(store_id bigint,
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
  ELSIF store_id NOT IN (0, stored.id) THEN
    RAISE 'the schema "quorate" holds another store: % instead of %', to_hex(stored.id), to_hex(store_id) USING ERRCODE = 'QS002';
  ELSIF stored.format <> 1 THEN
    RAISE 'the store has the newer format %', stored.format USING ERRCODE = 'QS003';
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
  identity := concat_ws('/', (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint, '"quorate".log'::regclass::oid, stored.xmin);
  clock := extract(epoch FROM clock_timestamp()) * 1000000;
END $$;

-- Takes the log's lock. The caller reads at READ COMMITTED, and commits before it returns, so that a frozen client never holds it.
CREATE FUNCTION "quorate".lock_v1(store_id bigint) RETURNS record LANGUAGE plpgsql AS $$
DECLARE ignored text := set_config('lock_timeout', '3s', true);
BEGIN
  ignored := pg_advisory_xact_lock('"quorate".log'::regclass::oid::int, 0);
  RETURN "quorate".state_v1(store_id);
END $$;

-- What the log has at the caller's position. Fails at a hole within the next page.
CREATE FUNCTION "quorate".match_v1(known bigint, known_link bytea, last bigint, last_link bytea) RETURNS text
LANGUAGE plpgsql STABLE AS $$
DECLARE stored bytea; upto bigint := least(last, known + 1000);
BEGIN
  IF known >= last THEN
    RETURN CASE WHEN known = last AND known_link = last_link THEN 'PRESENT' ELSE 'LOST' END;
  END IF;
  SELECT link INTO stored FROM "quorate".log WHERE n = known;
  IF NOT FOUND THEN
    PERFORM FROM "quorate".log WHERE n < known ORDER BY n DESC LIMIT 1;
    IF NOT FOUND THEN RETURN 'TRUNCATED'; END IF;
  END IF;
  IF (SELECT count(*) FROM "quorate".log WHERE n BETWEEN known AND upto) <= upto - known THEN
    RAISE 'the log in the schema "quorate" lacks a row between % and %', known, upto USING ERRCODE = 'QS001';
  END IF;
  RETURN CASE WHEN stored = known_link THEN 'PRESENT' ELSE 'LOST' END;
END $$;

-- The rows after a known one, each as number, link and data. NULL if the first one is gone.
CREATE FUNCTION "quorate".page_v1(known bigint, upto bigint) RETURNS bytea LANGUAGE plpgsql STABLE AS $$
BEGIN
  IF upto <= known THEN RETURN ''; END IF;
  RETURN (SELECT string_agg(int8send(n) || int4send(length(link)) || link || int4send(length(data)) || data, '' ORDER BY n)
    FROM (SELECT n, link, data, sum(length(data)) OVER (ORDER BY n) - length(data) AS before
          FROM "quorate".log WHERE n > known AND n <= least(upto, known + 1000)) page
    WHERE before < 2097152 HAVING min(n) = known + 1);
END $$;

CREATE FUNCTION "quorate".read_v1(store_id bigint, known bigint, known_link bytea,
  OUT identity text, OUT clock bigint, OUT match text, OUT head bigint, OUT page bytea)
LANGUAGE plpgsql STABLE AS $$
DECLARE state record := "quorate".state_v1(store_id);
BEGIN
  identity := state.identity; clock := state.clock; head := state.head;
  match := "quorate".match_v1(known, known_link, state.last, state.last_link);
  page := CASE match WHEN 'PRESENT' THEN "quorate".page_v1(known, head) ELSE '' END;
END $$;

-- Lets each client occupy one backend. A backend that waits for the standby does not notice that its client has left.
CREATE FUNCTION "quorate".admit_v1(client int) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  IF NOT pg_try_advisory_xact_lock('"quorate".durable'::regclass::oid::int, client) THEN
    RAISE 'an earlier append still waits for its commit' USING ERRCODE = 'QW001';
  END IF;
  RETURN '';
END $$;

-- The first transaction numbers the row under the lock. The second one makes it durable without the lock, so that all
-- instances share their flushes. If own_link is set, head is the new row, and the page ends before it.
CREATE PROCEDURE "quorate".append_v1(store_id bigint, known bigint, known_link bytea, expected text, client int, batch bytea,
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
  IF match <> 'PRESENT' OR state.identity <> expected THEN
    COMMIT AND CHAIN;
    SELECT * INTO identity, clock, match, head, page FROM "quorate".read_v1(store_id, known, known_link);
    RETURN;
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

-- One row for each usable snapshot, or one without a snapshot.
CREATE FUNCTION "quorate".catalog_v1(store_id bigint)
RETURNS TABLE (identity text, clock bigint, origin boolean, n bigint, link bytea, id bigint, parts int, manifest bytea)
LANGUAGE plpgsql STABLE AS $$
DECLARE state record := "quorate".state_v1(store_id);
BEGIN
  RETURN QUERY SELECT state.identity, state.clock, EXISTS (SELECT FROM "quorate".log l WHERE l.n = 0 AND l.link = ''),
      s.n, s.link, s.id, s.parts, s.manifest
    FROM (SELECT) one LEFT JOIN "quorate".snapshot s ON s.link = (SELECT l.link FROM "quorate".log l WHERE l.n = s.n)
    ORDER BY s.n DESC;
END $$;

CREATE FUNCTION "quorate".part_v1(store_id bigint, snapshot_id bigint, part_number int) RETURNS bytea
LANGUAGE plpgsql STABLE AS $$
BEGIN
  PERFORM "quorate".state_v1(store_id);
  RETURN coalesce((SELECT data FROM "quorate".part WHERE id = snapshot_id AND number = part_number), '');
END $$;

CREATE FUNCTION "quorate".expect_v1(identity text, expected text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  IF identity <> expected THEN
    RAISE 'the database was restarted, replaced or restored' USING ERRCODE = 'QW002';
  END IF;
END $$;

CREATE PROCEDURE "quorate".put_part_v1(store_id bigint, expected text, snapshot_id bigint, part_number int, content bytea,
  INOUT stored boolean = true)
LANGUAGE plpgsql AS $$
BEGIN
  COMMIT; SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
  PERFORM "quorate".expect_v1(("quorate".state_v1(store_id)).identity, expected);
  INSERT INTO "quorate".part VALUES (snapshot_id, part_number, content) ON CONFLICT (id, number) DO NOTHING;
  COMMIT;
END $$;

CREATE FUNCTION "quorate".complete_v1(at_row bigint, at_link bytea, snapshot_id bigint, parts int) RETURNS boolean
LANGUAGE plpgsql STABLE AS $$
BEGIN
  RETURN EXISTS (SELECT FROM "quorate".log WHERE n = at_row AND link = at_link)
    AND parts = (SELECT count(*) FROM "quorate".part WHERE id = snapshot_id AND number BETWEEN 0 AND parts - 1);
END $$;

-- A crash may undo a publication, but then also each truncation that relied on it.
CREATE PROCEDURE "quorate".publish_v1(store_id bigint, expected text,
  at_row bigint, at_link bytea, snapshot_id bigint, part_count int, content bytea, INOUT published boolean = NULL)
LANGUAGE plpgsql AS $$
DECLARE state record;
BEGIN
  COMMIT; SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
  state := "quorate".lock_v1(store_id);
  INSERT INTO "quorate".snapshot SELECT at_row, at_link, snapshot_id, part_count, content
    WHERE state.identity = expected AND "quorate".complete_v1(at_row, at_link, snapshot_id, part_count)
      AND NOT EXISTS (SELECT FROM "quorate".snapshot WHERE n >= at_row);
  published := FOUND;
  COMMIT;
END $$;

-- Replaces the origin of an unwritten log by a row with a snapshot. As in an append, a second commit makes that durable.
CREATE PROCEDURE "quorate".restore_v1(store_id bigint, expected text,
  at_link bytea, snapshot_id bigint, part_count int, content bytea, INOUT restored boolean = NULL)
LANGUAGE plpgsql AS $$
DECLARE state record;
BEGIN
  COMMIT; SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
  state := "quorate".lock_v1(store_id);
  restored := state.identity = expected AND CASE state.last
    WHEN 0 THEN "quorate".complete_v1(0, '', snapshot_id, part_count) WHEN 1 THEN state.last_link = at_link ELSE false END;
  IF restored AND state.last = 0 THEN
    INSERT INTO "quorate".log VALUES (1, at_link, '');
    INSERT INTO "quorate".snapshot VALUES (1, at_link, snapshot_id, part_count, content);
    DELETE FROM "quorate".log WHERE n = 0;
  END IF;
  COMMIT AND CHAIN;
  IF restored THEN
    PERFORM "quorate".configure_v1(true);
    DELETE FROM "quorate".durable WHERE n = 1; -- a repeated call waits for the standby only if it writes
    INSERT INTO "quorate".durable VALUES (1) ON CONFLICT (n) DO NOTHING;
  END IF;
END $$;

CREATE PROCEDURE "quorate".prune_v1(store_id bigint, expected text, kept_row bigint, INOUT result text = NULL)
LANGUAGE plpgsql AS $$
DECLARE state record; kept record; first_row bigint; first_mark bigint; wanted bigint; reached bigint; deleted int;
BEGIN
  COMMIT; SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
  PERFORM "quorate".expect_v1(("quorate".state_v1(store_id)).identity, expected);
  -- While a long transaction prevents vacuum, these scans pass all deleted rows. So they come before the lock.
  SELECT min(n) INTO first_row FROM "quorate".log;
  SELECT min(n) INTO first_mark FROM "quorate".durable;
  state := "quorate".lock_v1(store_id);
  PERFORM "quorate".expect_v1(state.identity, expected);
  SELECT count(*), min(n) AS older, coalesce(array_agg(id), '{}') AS ids, bool_and("quorate".complete_v1(n, link, id, parts)) AS safe
    INTO kept FROM (SELECT * FROM "quorate".snapshot ORDER BY n DESC LIMIT 2) newest;
  IF kept.safe IS FALSE THEN
    result := 'UNSAFE';
  ELSE
    DELETE FROM "quorate".snapshot WHERE n < kept.older;
    DELETE FROM "quorate".part WHERE (id, number) IN (SELECT id, number FROM "quorate".part WHERE id <> ALL (kept.ids) LIMIT 4);
    GET DIAGNOSTICS deleted = ROW_COUNT;
    wanted := CASE kept.count WHEN 2 THEN least(kept.older, kept_row, state.head) ELSE 0 END;
    SELECT coalesce(min(n), least(wanted, first_row + 1000)) INTO reached
      FROM (SELECT n, sum(length(data)) OVER (ORDER BY n) - length(data) AS before
            FROM "quorate".log WHERE n >= first_row AND n < least(wanted, first_row + 1000)) page
      WHERE before >= 4194304;
    DELETE FROM "quorate".log WHERE n >= first_row AND n < reached;
    DELETE FROM "quorate".durable WHERE n >= first_mark AND n < reached;
    result := CASE WHEN deleted = 4 OR reached < wanted THEN 'SOME' ELSE 'ALL' END;
  END IF;
  COMMIT;
END $$;

END $store$;
