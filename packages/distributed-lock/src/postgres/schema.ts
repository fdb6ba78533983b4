/**
 * Returns the SQL that creates or upgrades the store's tables and functions. It is idempotent, and
 * several processes may run it concurrently. The functions maintain three invariants:
 *
 * - A session exists until its row is deleted, which also deletes its contenders. Calls delete
 *   sessions that have expired by the server's clock (`reap`). No client can therefore see a
 *   session as expired and later as alive.
 * - Joins of one queue are serialized by an advisory lock, held until the commit is visible. A
 *   smaller token therefore never appears after a larger one.
 * - Each statement in a function sees everything committed before it started. That holds only for
 *   `VOLATILE` functions under `READ COMMITTED`, so `enter` checks the isolation level.
 *
 * Processes of earlier releases share the schema, and replace the functions that they know whenever
 * they connect. Add new functions instead of changing existing ones, and update `ADDED_FUNCTIONS`.
 */
export function schemaOf(schema: string): string {
  return `
SELECT pg_advisory_xact_lock(hashtextextended('${schema}', 0));
CREATE SCHEMA IF NOT EXISTS ${schema};

CREATE TABLE IF NOT EXISTS ${schema}.sessions (
  id text COLLATE "C" PRIMARY KEY,
  ttl interval NOT NULL,
  ends_at timestamptz NOT NULL
);
CREATE INDEX IF NOT EXISTS sessions_ends_at ON ${schema}.sessions (ends_at);

CREATE SEQUENCE IF NOT EXISTS ${schema}.tokens AS bigint NO CYCLE CACHE 1;
CREATE TABLE IF NOT EXISTS ${schema}.contenders (
  token bigint PRIMARY KEY DEFAULT nextval('${schema}.tokens'),
  queue text COLLATE "C" NOT NULL,
  id text COLLATE "C" NOT NULL,
  session_id text COLLATE "C" NOT NULL REFERENCES ${schema}.sessions ON DELETE CASCADE,
  role text NOT NULL,
  metadata text NOT NULL,
  UNIQUE (queue, id)
);
CREATE INDEX IF NOT EXISTS contenders_queue ON ${schema}.contenders (queue, token);
CREATE INDEX IF NOT EXISTS contenders_exclusive ON ${schema}.contenders (queue, token)
  WHERE role = 'exclusive';
CREATE INDEX IF NOT EXISTS contenders_session ON ${schema}.contenders (session_id);

CREATE TABLE IF NOT EXISTS ${schema}.places_left (
  session_id text COLLATE "C" REFERENCES ${schema}.sessions ON DELETE CASCADE,
  queue text COLLATE "C",
  id text COLLATE "C",
  PRIMARY KEY (session_id, queue, id)
);

CREATE TABLE IF NOT EXISTS ${schema}.records (
  queue text COLLATE "C" PRIMARY KEY,
  record text NOT NULL
);
${FUNCTIONS.replaceAll("SCHEMA", schema)}`;
}

/** A schema that has this function supports locks. Every release creates it. */
export const OLDEST_FUNCTION = "open_session";

/** A schema that also has these functions in PL/pgSQL is up to date. */
export const ADDED_FUNCTIONS: readonly string[] = ["write_record", "join_if_free", "reap"];

/** Maximum number of expired sessions that one call deletes. */
const MAX_REAPED_PER_CALL = 100;

const FUNCTIONS = `
CREATE OR REPLACE FUNCTION SCHEMA.tell_gone() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  PERFORM pg_notify('SCHEMA_g_' || OLD.token, '');
  RETURN NULL;
END $$;
-- PostgreSQL 13 has no CREATE OR REPLACE TRIGGER.
DO $$
BEGIN
  IF NOT EXISTS (SELECT FROM pg_trigger
    WHERE tgrelid = 'SCHEMA.contenders'::regclass AND tgname = 'tell_gone') THEN
    CREATE TRIGGER tell_gone AFTER DELETE ON SCHEMA.contenders
      FOR EACH ROW EXECUTE FUNCTION SCHEMA.tell_gone();
  END IF;
END $$;

-- Deletes expired sessions, and skips those that another transaction has locked. The subquery reads
-- the clock once, because a comparison with the volatile clock_timestamp() cannot use the index.
CREATE OR REPLACE FUNCTION SCHEMA.reap() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  DELETE FROM SCHEMA.sessions WHERE id = ANY (ARRAY(
    SELECT id FROM SCHEMA.sessions WHERE ends_at <= (SELECT clock_timestamp())
    ORDER BY ends_at LIMIT ${MAX_REAPED_PER_CALL} FOR UPDATE SKIP LOCKED));
END $$;

-- Checks the isolation level, and makes the commit wait for the disks of the primary and of its
-- synchronous standbys, whatever the database's default.
CREATE OR REPLACE FUNCTION SCHEMA.enter() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed' THEN
    RAISE EXCEPTION 'locks need transactions of isolation READ COMMITTED';
  END IF;
  IF current_setting('synchronous_commit') NOT IN ('on', 'remote_apply') THEN
    PERFORM set_config('synchronous_commit', 'on', true);
  END IF;
END $$;

CREATE OR REPLACE FUNCTION SCHEMA.open_session(p_id text, p_ttl_ms double precision)
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM SCHEMA.enter();
  PERFORM SCHEMA.reap();
  INSERT INTO SCHEMA.sessions VALUES
    (p_id, p_ttl_ms * interval '1 ms', clock_timestamp() + p_ttl_ms * interval '1 ms');
END $$;

-- Returns the renewed TTL in ms, or null if the session has expired.
CREATE OR REPLACE FUNCTION SCHEMA.keep_alive(p_id text)
RETURNS double precision LANGUAGE plpgsql AS $$
DECLARE v_ttl interval;
BEGIN
  PERFORM SCHEMA.enter();
  UPDATE SCHEMA.sessions SET ends_at = clock_timestamp() + ttl
    WHERE id = p_id AND ends_at > clock_timestamp() RETURNING ttl INTO v_ttl;
  IF v_ttl IS NULL THEN DELETE FROM SCHEMA.sessions WHERE id = p_id; END IF;
  RETURN extract(epoch FROM v_ttl) * 1000;
END $$;

CREATE OR REPLACE FUNCTION SCHEMA.close_session(p_id text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM SCHEMA.enter();
  DELETE FROM SCHEMA.sessions WHERE id = p_id;
END $$;

-- Reads a contender and its blockers in one snapshot. The partial index on exclusive contenders
-- lets a reader find its blockers without scanning the other readers.
CREATE OR REPLACE FUNCTION SCHEMA.standing_of(
  p_queue text, p_session text, p_id text, p_roles text, p_limit int)
RETURNS TABLE (ref text, ahead text[]) LANGUAGE plpgsql AS $$
BEGIN
  RETURN QUERY SELECT c.token::text, CASE p_roles
    WHEN 'any' THEN ARRAY(
      SELECT o.token::text FROM SCHEMA.contenders o
      WHERE o.queue = c.queue AND o.token < c.token ORDER BY o.token DESC LIMIT p_limit)
    ELSE ARRAY(
      SELECT o.token::text FROM SCHEMA.contenders o
      WHERE o.queue = c.queue AND o.token < c.token AND o.role = 'exclusive'
      ORDER BY o.token DESC LIMIT p_limit)
    END
  FROM SCHEMA.contenders c
  WHERE c.queue = p_queue AND c.id = p_id AND c.session_id = p_session;
END $$;

CREATE OR REPLACE FUNCTION SCHEMA.standing(
  p_queue text, p_session text, p_id text, p_roles text, p_limit int)
RETURNS TABLE (ref text, ahead text[]) LANGUAGE plpgsql AS $$
BEGIN
  PERFORM SCHEMA.enter();
  PERFORM SCHEMA.reap();
  RETURN QUERY SELECT * FROM SCHEMA.standing_of(p_queue, p_session, p_id, p_roles, p_limit);
END $$;

-- Returns no row if the join is refused. To avoid deadlocks, it locks the caller's session before
-- it reaps other sessions.
CREATE OR REPLACE FUNCTION SCHEMA.join_queue(
  p_queue text, p_session text, p_id text, p_role text, p_metadata text, p_roles text, p_limit int)
RETURNS TABLE (ref text, ahead text[]) LANGUAGE plpgsql AS $$
BEGIN
  PERFORM SCHEMA.enter();
  PERFORM pg_advisory_xact_lock(hashtextextended('SCHEMA ' || p_queue, 0));
  PERFORM FROM SCHEMA.sessions s
    WHERE s.id = p_session AND s.ends_at > clock_timestamp() FOR KEY SHARE;
  IF NOT FOUND THEN RETURN; END IF;
  PERFORM FROM SCHEMA.places_left l
    WHERE l.session_id = p_session AND l.queue = p_queue AND l.id = p_id;
  IF FOUND THEN RETURN; END IF;
  PERFORM SCHEMA.reap();
  PERFORM FROM SCHEMA.contenders c WHERE c.queue = p_queue LIMIT 1;
  IF NOT FOUND THEN
    PERFORM pg_notify(
      'SCHEMA_j_' || left(encode(sha256(convert_to(p_queue, 'UTF8')), 'hex'), 32), '');
  END IF;
  PERFORM FROM SCHEMA.contenders c WHERE c.queue = p_queue AND c.id = p_id;
  IF NOT FOUND THEN
    INSERT INTO SCHEMA.contenders (queue, id, session_id, role, metadata)
      VALUES (p_queue, p_id, p_session, p_role, p_metadata);
  END IF;
  RETURN QUERY SELECT * FROM SCHEMA.standing_of(p_queue, p_session, p_id, p_roles, p_limit);
END $$;

CREATE OR REPLACE FUNCTION SCHEMA.permits_of(p_metadata text) RETURNS int
LANGUAGE sql IMMUTABLE AS $$
  SELECT coalesce(substring(p_metadata FROM '^quorate-permits=([1-9][0-9]{0,3});')::int, 1);
$$;

-- Returns a row for each place, or one whose ref is 'busy' or 'undecided'. Fewer rows mean that the
-- join is refused. The places are sorted by queue, so their advisory locks cannot deadlock.
CREATE OR REPLACE FUNCTION SCHEMA.join_if_free(
  p_queues text[], p_notices text[], p_ids text[],
  p_session text, p_role text, p_metadata text, p_total int)
RETURNS TABLE (ref text, ahead text[]) LANGUAGE plpgsql AS $$
DECLARE v_verdict text;
BEGIN
  PERFORM SCHEMA.enter();
  FOR i IN 1..cardinality(p_queues) LOOP
    PERFORM pg_advisory_xact_lock(hashtextextended('SCHEMA ' || p_queues[i], 0));
  END LOOP;
  PERFORM FROM SCHEMA.sessions s
    WHERE s.id = p_session AND s.ends_at > clock_timestamp() FOR KEY SHARE;
  IF NOT FOUND THEN RETURN; END IF;
  PERFORM FROM SCHEMA.places_left l
    WHERE l.session_id = p_session AND (l.queue, l.id) IN (SELECT * FROM unnest(p_queues, p_ids));
  IF FOUND THEN RETURN; END IF;
  -- Unlike reap, this reaches the dead holders however many other sessions have expired.
  DELETE FROM SCHEMA.sessions WHERE id = ANY (ARRAY(
    SELECT s.id FROM SCHEMA.sessions s WHERE s.ends_at <= (SELECT clock_timestamp()) AND EXISTS (
      SELECT FROM SCHEMA.contenders c WHERE c.session_id = s.id AND c.queue = ANY (p_queues))
    FOR UPDATE SKIP LOCKED));
  FOR i IN 1..cardinality(p_queues) LOOP
    SELECT CASE WHEN EXISTS (SELECT FROM SCHEMA.contenders c WHERE c.queue = p_notices[i])
      THEN 'undecided' ELSE 'busy' END INTO v_verdict
    WHERE CASE
      WHEN EXISTS (SELECT FROM SCHEMA.contenders c WHERE c.queue = p_queues[i] AND c.id = p_ids[i])
        THEN false
      WHEN p_role = 'shared' THEN EXISTS (
        SELECT FROM SCHEMA.contenders c WHERE c.queue = p_queues[i] AND c.role = 'exclusive')
      ELSE p_total < SCHEMA.permits_of(p_metadata) + (SELECT sum(SCHEMA.permits_of(f.metadata))
        FROM (SELECT c.metadata FROM SCHEMA.contenders c
          WHERE c.queue = p_queues[i] ORDER BY c.token LIMIT p_total) f)
      END;
    IF FOUND THEN
      RETURN QUERY SELECT v_verdict, '{}'::text[];
      RETURN;
    END IF;
  END LOOP;
  FOR i IN 1..cardinality(p_queues) LOOP
    RETURN QUERY SELECT * FROM SCHEMA.join_queue(
      p_queues[i], p_session, p_ids[i], p_role, p_metadata, 'any', p_total - 1);
  END LOOP;
END $$;

-- Without a token, waits for any join in progress on this queue and bars later joins of this place.
CREATE OR REPLACE FUNCTION SCHEMA.leave_queue(
  p_queue text, p_session text, p_id text, p_token bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM SCHEMA.enter();
  IF p_token IS NULL THEN
    PERFORM pg_advisory_xact_lock(hashtextextended('SCHEMA ' || p_queue, 0));
    INSERT INTO SCHEMA.places_left SELECT s.id, p_queue, p_id FROM SCHEMA.sessions s
      WHERE s.id = p_session FOR KEY SHARE ON CONFLICT DO NOTHING;
    DELETE FROM SCHEMA.contenders
      WHERE queue = p_queue AND id = p_id AND session_id = p_session;
  ELSE
    DELETE FROM SCHEMA.contenders WHERE token = p_token AND queue = p_queue AND id = p_id;
  END IF;
END $$;

CREATE OR REPLACE FUNCTION SCHEMA.contenders_of(p_queue text, p_limit int)
RETURNS TABLE (ref text, id text, session_id text, role text, metadata text)
LANGUAGE plpgsql AS $$
BEGIN
  PERFORM SCHEMA.enter();
  PERFORM SCHEMA.reap();
  RETURN QUERY SELECT c.token::text, c.id, c.session_id, c.role, c.metadata
    FROM SCHEMA.contenders c WHERE c.queue = p_queue ORDER BY c.token LIMIT p_limit;
END $$;

-- Returns the ms until the contender's session expires, or null if the contender is gone.
CREATE OR REPLACE FUNCTION SCHEMA.time_left(p_queue text, p_token bigint)
RETURNS double precision LANGUAGE plpgsql AS $$
BEGIN
  PERFORM SCHEMA.enter();
  PERFORM SCHEMA.reap();
  RETURN (SELECT extract(epoch FROM s.ends_at - clock_timestamp()) * 1000
    FROM SCHEMA.contenders c JOIN SCHEMA.sessions s ON s.id = c.session_id
    WHERE c.token = p_token AND c.queue = p_queue);
END $$;

CREATE OR REPLACE FUNCTION SCHEMA.read_record(p_queue text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  PERFORM SCHEMA.enter();
  RETURN (SELECT r.record FROM SCHEMA.records r WHERE r.queue = p_queue);
END $$;

-- Returns false if the contender is gone. The row lock delays the contender's removal until this
-- write has committed, so the next lock holder always reads it.
CREATE OR REPLACE FUNCTION SCHEMA.write_record(
  p_queue text, p_session text, p_id text, p_token bigint, p_record text)
RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  PERFORM SCHEMA.enter();
  PERFORM SCHEMA.reap();
  PERFORM FROM SCHEMA.contenders c
    WHERE c.token = p_token AND c.queue = p_queue AND c.id = p_id AND c.session_id = p_session
    FOR KEY SHARE;
  IF NOT FOUND THEN RETURN false; END IF;
  INSERT INTO SCHEMA.records VALUES (p_queue, p_record)
    ON CONFLICT (queue) DO UPDATE SET record = excluded.record;
  RETURN true;
END $$;
`;
