SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE SCHEMA quorate_locks;
CREATE FUNCTION quorate_locks.close_session(p_id text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM quorate_locks.enter();
  DELETE FROM quorate_locks.sessions WHERE id = p_id;
END $$;
CREATE FUNCTION quorate_locks.contenders_of(p_queue text, p_limit integer) RETURNS TABLE(ref text, id text, session_id text, role text, metadata text)
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM quorate_locks.enter();
  PERFORM quorate_locks.reap();
  RETURN QUERY SELECT c.token::text, c.id, c.session_id, c.role, c.metadata
    FROM quorate_locks.contenders c WHERE c.queue = p_queue ORDER BY c.token LIMIT p_limit;
END $$;
CREATE FUNCTION quorate_locks.enter() RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed' THEN
    RAISE EXCEPTION 'locks need transactions of isolation READ COMMITTED';
  END IF;
  IF current_setting('synchronous_commit') NOT IN ('on', 'remote_apply') THEN
    PERFORM set_config('synchronous_commit', 'on', true);
  END IF;
END $$;
CREATE FUNCTION quorate_locks.join_queue(p_queue text, p_session text, p_id text, p_role text, p_metadata text, p_roles text, p_limit integer) RETURNS TABLE(ref text, ahead text[])
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM quorate_locks.enter();
  PERFORM pg_advisory_xact_lock(hashtextextended('quorate_locks ' || p_queue, 0));
  PERFORM FROM quorate_locks.sessions s
    WHERE s.id = p_session AND s.ends_at > clock_timestamp() FOR KEY SHARE;
  IF NOT FOUND THEN RETURN; END IF;
  PERFORM FROM quorate_locks.places_left l
    WHERE l.session_id = p_session AND l.queue = p_queue AND l.id = p_id;
  IF FOUND THEN RETURN; END IF;
  PERFORM quorate_locks.reap();
  PERFORM FROM quorate_locks.contenders c WHERE c.queue = p_queue LIMIT 1;
  IF NOT FOUND THEN
    PERFORM pg_notify('quorate_locks_j_' || left(encode(sha256(convert_to(p_queue, 'UTF8')), 'hex'), 32), '');
  END IF;
  PERFORM FROM quorate_locks.contenders c WHERE c.queue = p_queue AND c.id = p_id;
  IF NOT FOUND THEN
    INSERT INTO quorate_locks.contenders (queue, id, session_id, role, metadata)
      VALUES (p_queue, p_id, p_session, p_role, p_metadata);
  END IF;
  RETURN QUERY SELECT * FROM quorate_locks.standing_of(p_queue, p_session, p_id, p_roles, p_limit);
END $$;
CREATE FUNCTION quorate_locks.keep_alive(p_id text) RETURNS double precision
    LANGUAGE plpgsql
    AS $$
DECLARE v_ttl interval;
BEGIN
  PERFORM quorate_locks.enter();
  UPDATE quorate_locks.sessions SET ends_at = clock_timestamp() + ttl
    WHERE id = p_id AND ends_at > clock_timestamp() RETURNING ttl INTO v_ttl;
  IF v_ttl IS NULL THEN DELETE FROM quorate_locks.sessions WHERE id = p_id; END IF;
  RETURN extract(epoch FROM v_ttl) * 1000;
END $$;
CREATE FUNCTION quorate_locks.leave_queue(p_queue text, p_session text, p_id text, p_token bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM quorate_locks.enter();
  IF p_token IS NULL THEN
    PERFORM pg_advisory_xact_lock(hashtextextended('quorate_locks ' || p_queue, 0));
    INSERT INTO quorate_locks.places_left SELECT s.id, p_queue, p_id FROM quorate_locks.sessions s
      WHERE s.id = p_session FOR KEY SHARE ON CONFLICT DO NOTHING;
    DELETE FROM quorate_locks.contenders
      WHERE queue = p_queue AND id = p_id AND session_id = p_session;
  ELSE
    DELETE FROM quorate_locks.contenders WHERE token = p_token AND queue = p_queue AND id = p_id;
  END IF;
END $$;
CREATE FUNCTION quorate_locks.open_session(p_id text, p_ttl_ms double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM quorate_locks.enter();
  PERFORM quorate_locks.reap();
  INSERT INTO quorate_locks.sessions VALUES
    (p_id, p_ttl_ms * interval '1 ms', clock_timestamp() + p_ttl_ms * interval '1 ms');
END $$;
CREATE FUNCTION quorate_locks.reap() RETURNS void
    LANGUAGE sql
    AS $$
  DELETE FROM quorate_locks.sessions WHERE id = ANY (ARRAY(
    SELECT id FROM quorate_locks.sessions WHERE ends_at <= (SELECT clock_timestamp())
    ORDER BY ends_at LIMIT 100 FOR UPDATE SKIP LOCKED));
$$;
CREATE FUNCTION quorate_locks.standing(p_queue text, p_session text, p_id text, p_roles text, p_limit integer) RETURNS TABLE(ref text, ahead text[])
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM quorate_locks.enter();
  PERFORM quorate_locks.reap();
  RETURN QUERY SELECT * FROM quorate_locks.standing_of(p_queue, p_session, p_id, p_roles, p_limit);
END $$;
CREATE FUNCTION quorate_locks.standing_of(p_queue text, p_session text, p_id text, p_roles text, p_limit integer) RETURNS TABLE(ref text, ahead text[])
    LANGUAGE sql
    AS $$
  SELECT c.token::text, CASE p_roles
    WHEN 'any' THEN ARRAY(
      SELECT o.token::text FROM quorate_locks.contenders o
      WHERE o.queue = c.queue AND o.token < c.token ORDER BY o.token DESC LIMIT p_limit)
    ELSE ARRAY(
      SELECT o.token::text FROM quorate_locks.contenders o
      WHERE o.queue = c.queue AND o.token < c.token AND o.role = 'exclusive'
      ORDER BY o.token DESC LIMIT p_limit)
    END
  FROM quorate_locks.contenders c
  WHERE c.queue = p_queue AND c.id = p_id AND c.session_id = p_session;
$$;
CREATE FUNCTION quorate_locks.tell_gone() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM pg_notify('quorate_locks_g_' || OLD.token, '');
  RETURN NULL;
END $$;
CREATE FUNCTION quorate_locks.time_left(p_queue text, p_token bigint) RETURNS double precision
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM quorate_locks.enter();
  PERFORM quorate_locks.reap();
  RETURN (SELECT extract(epoch FROM s.ends_at - clock_timestamp()) * 1000
    FROM quorate_locks.contenders c JOIN quorate_locks.sessions s ON s.id = c.session_id
    WHERE c.token = p_token AND c.queue = p_queue);
END $$;
CREATE SEQUENCE quorate_locks.tokens
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE quorate_locks.contenders (
    token bigint DEFAULT nextval('quorate_locks.tokens'::regclass) NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    session_id text NOT NULL COLLATE pg_catalog."C",
    role text NOT NULL,
    metadata text NOT NULL
);
CREATE TABLE quorate_locks.places_left (
    session_id text NOT NULL COLLATE pg_catalog."C",
    queue text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C"
);
CREATE TABLE quorate_locks.sessions (
    id text NOT NULL COLLATE pg_catalog."C",
    ttl interval NOT NULL,
    ends_at timestamp with time zone NOT NULL
);
INSERT INTO quorate_locks.contenders VALUES (1, 'orders/7', '9dd091d6-52ea-410e-b7a5-d23e2d46f7be.1', '9dd091d6-52ea-410e-b7a5-d23e2d46f7be', 'exclusive', 'ada in Köln');
INSERT INTO quorate_locks.contenders VALUES (2, 'orders/7', 'e35ab655-ae72-43a1-bc8f-e08aeca91013.1', 'e35ab655-ae72-43a1-bc8f-e08aeca91013', 'exclusive', 'bob in Köln');
INSERT INTO quorate_locks.contenders VALUES (3, 'menu', '11e7a075-0040-45ec-b991-dc8f3838fbe0.1', '11e7a075-0040-45ec-b991-dc8f3838fbe0', 'shared', 'cyd in Köln');
INSERT INTO quorate_locks.contenders VALUES (4, 'menu', 'b1cfdc7c-7d5e-4d30-8da3-ac2c0f8f3606.1', 'b1cfdc7c-7d5e-4d30-8da3-ac2c0f8f3606', 'shared', 'dan in Köln');
INSERT INTO quorate_locks.sessions VALUES ('9dd091d6-52ea-410e-b7a5-d23e2d46f7be', '438000:00:00', '2076-12-13 04:32:06.682315+00');
INSERT INTO quorate_locks.sessions VALUES ('e35ab655-ae72-43a1-bc8f-e08aeca91013', '438000:00:00', '2076-12-13 04:32:06.726047+00');
INSERT INTO quorate_locks.sessions VALUES ('11e7a075-0040-45ec-b991-dc8f3838fbe0', '438000:00:00', '2076-12-13 04:32:06.752333+00');
INSERT INTO quorate_locks.sessions VALUES ('b1cfdc7c-7d5e-4d30-8da3-ac2c0f8f3606', '438000:00:00', '2076-12-13 04:32:06.775928+00');
SELECT pg_catalog.setval('quorate_locks.tokens', 4, true);
ALTER TABLE ONLY quorate_locks.contenders
    ADD CONSTRAINT contenders_pkey PRIMARY KEY (token);
ALTER TABLE ONLY quorate_locks.contenders
    ADD CONSTRAINT contenders_queue_id_key UNIQUE (queue, id);
ALTER TABLE ONLY quorate_locks.places_left
    ADD CONSTRAINT places_left_pkey PRIMARY KEY (session_id, queue, id);
ALTER TABLE ONLY quorate_locks.sessions
    ADD CONSTRAINT sessions_pkey PRIMARY KEY (id);
CREATE INDEX contenders_exclusive ON quorate_locks.contenders USING btree (queue, token) WHERE (role = 'exclusive'::text);
CREATE INDEX contenders_queue ON quorate_locks.contenders USING btree (queue, token);
CREATE INDEX contenders_session ON quorate_locks.contenders USING btree (session_id);
CREATE INDEX sessions_ends_at ON quorate_locks.sessions USING btree (ends_at);
CREATE TRIGGER tell_gone AFTER DELETE ON quorate_locks.contenders FOR EACH ROW EXECUTE FUNCTION quorate_locks.tell_gone();
ALTER TABLE ONLY quorate_locks.contenders
    ADD CONSTRAINT contenders_session_id_fkey FOREIGN KEY (session_id) REFERENCES quorate_locks.sessions(id) ON DELETE CASCADE;
ALTER TABLE ONLY quorate_locks.places_left
    ADD CONSTRAINT places_left_session_id_fkey FOREIGN KEY (session_id) REFERENCES quorate_locks.sessions(id) ON DELETE CASCADE;
