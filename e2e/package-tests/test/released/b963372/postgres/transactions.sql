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
CREATE FUNCTION public.quorate_begin() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    AS $$
    begin
      perform pg_catalog.setval('public.quorate_unlocked', 1, false);
      return null;
    end $$;
CREATE FUNCTION public.quorate_forget(ended text) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO '$user', 'public'
    SET enable_seqscan TO 'off'
    AS $$
begin
  delete from quorate_undo where branch = ended;
  delete from quorate_locks where branch = ended;
  delete from quorate_actions where branch = ended;
end $$;
CREATE FUNCTION public.quorate_keep(relation oid, keys text[], was anyelement, became anyelement) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO '$user', 'public'
    SET "TimeZone" TO 'UTC'
    SET extra_float_digits TO '1'
    SET enable_seqscan TO 'off'
    AS $$
declare
  own text := coalesce(current_setting('quorate.branch', true), '');
  before json := to_json(was);
  after json := to_json(became);
begin
  if own = 'undo' or before::text = after::text then return; end if;
  perform quorate_lock(quorate_keys(relation, keys, before, after), own);
  if own <> '' then
    insert into quorate_undo (branch, relation, before, after) values (own, relation, before, after);
  elsif current_setting('transaction_isolation') = 'read committed' and not exists (select from quorate_locks) then
    begin
      -- Refused while a transaction of ours is under way: each has begun with a row there.
      lock table quorate_actions in share mode nowait;
      if not exists (select from quorate_locks) then perform setval('quorate_unlocked', 1); end if;
      raise 'gives the table back at once';
    exception when others then -- The write is none the worse for it.
    end;
  end if;
end $$;
CREATE FUNCTION public.quorate_keys(relation oid, keys text[], before json, after json) RETURNS text[]
    LANGUAGE plpgsql IMMUTABLE
    AS $$
declare
  columns pg_catalog.text;
  name pg_catalog.text;
  image pg_catalog.json;
  identity pg_catalog.jsonb;
  key pg_catalog.text;
  wanted pg_catalog.text[];
begin
  foreach columns in array keys loop
    key := null;
    foreach image in array array[before, after] loop
      continue when image is null;
      identity := '[]';
      foreach name in array pg_catalog.string_to_array(columns, pg_catalog.chr(31)) loop
        identity := pg_catalog.jsonb_concat(identity,
          pg_catalog.jsonb_build_array(pg_catalog.json_object_field(image, name)));
      end loop;
      -- Of unique keys, those with a null are no obstacle to others.
      continue when pg_catalog.jsonb_contains(identity, '[null]');
      continue when pg_catalog.texteq(key, pg_catalog.concat(relation, ' ', columns, ' ', identity));
      key := pg_catalog.concat(relation, ' ', columns, ' ', identity);
      wanted := pg_catalog.array_append(wanted, key);
    end loop;
  end loop;
  return wanted;
end $$;
CREATE FUNCTION public.quorate_lock(wanted text[], own text) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  locked int;
  holder text;
begin
  loop
    -- Under read committed, whoever only looks sees what was committed. Otherwise an insert is needed to meet it.
    if own <> '' or current_setting('transaction_isolation') <> 'read committed' then
      insert into quorate_locks select key, own from unnest(wanted) as key order by key on conflict do nothing;
      get diagnostics locked = row_count;
      if own = '' then delete from quorate_locks where key = any (wanted) and branch = ''; end if;
      if locked = cardinality(wanted) then return; end if;
    end if;
    select branch into holder from quorate_locks where key = any (wanted) and branch <> own limit 1;
    if found then
      raise exception 'a row of % is locked by the transaction %', split_part(wanted[1], ' ', 1)::oid::regclass, holder
        using errcode = 'lock_not_available';
    end if;
    -- What was in the way may be gone.
    if own = '' or cardinality(wanted) = (select count(*) from quorate_locks where key = any (wanted)) then
      return;
    end if;
  end loop;
end $$;
CREATE FUNCTION public.quorate_require_triggers() RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  unguarded text;
begin
  select string_agg(relation::regclass::text, ', ') into unguarded from pg_locks
  where pid = pg_backend_pid() and mode = 'RowExclusiveLock' and relation >= 16384
    -- By itself, so that the few tables are looked up, and not all read for a join.
    and (
      select relkind = 'r' and relpersistence <> 't'
        and relname not in ('quorate_actions', 'quorate_locks', 'quorate_undo')
        and not exists (select from pg_trigger where tgrelid = relation and tgname = 'quorate_write')
      from pg_class where oid = relation
    );
  if unguarded is not null then
    raise exception '%: not under triggers, and so cannot be undone', unguarded
      using errcode = 'object_not_in_prerequisite_state';
  end if;
end $$;
CREATE FUNCTION public.quorate_truncate() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
  raise exception 'truncate cannot be undone: delete the rows of %', tg_relid::regclass;
end $$;
CREATE FUNCTION public.quorate_undo(undone text) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO '$user', 'public'
    SET "TimeZone" TO 'UTC'
    SET extra_float_digits TO '1'
    AS $$
declare
  step quorate_undo;
  direction int := -1;
  done int;
  refused text;
begin
  perform set_config('quorate.branch', 'undo', true);
  loop
    done := 0;
    refused := null;
    for step in select * from quorate_undo where branch = undone order by number * direction loop
      begin
        perform quorate_undo_row(step);
        delete from quorate_undo where number = step.number;
        done := done + 1;
      exception when integrity_constraint_violation or foreign_key_violation or unique_violation then
        refused := coalesce(refused, sqlerrm);
      end;
    end loop;
    exit when refused is null;
    if done = 0 then raise exception '%', refused; end if;
    direction := -direction;
  end loop;
end $$;
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE public.quorate_undo (
    number bigint NOT NULL,
    branch text NOT NULL,
    relation regclass NOT NULL,
    before json,
    after json
);
CREATE FUNCTION public.quorate_undo_row(step public.quorate_undo) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  row_is text;
  inserted text;
  updated text;
  unchanged bigint;
begin
  select string_agg(quote_ident(attname), ', '),
    string_agg(quote_ident(attname), ', ') filter (where attidentity <> 'a')
  into inserted, updated from pg_attribute
  where attrelid = step.relation and attnum > 0 and not attisdropped and attgenerated = '';
  select string_agg(format('t.%1$I = k.%1$I', attname), ' and ') into row_is
  from pg_index join pg_attribute on attrelid = indrelid and attnum = any (indkey)
  where indrelid = step.relation and indisprimary;
  if step.after is not null then
    execute format('select count(*) from %1$s t, json_populate_record(null::%1$s, $1) k
      where %2$s and to_json(t)::text = $1::text', step.relation, row_is)
    into unchanged using step.after;
    if unchanged <> 1 then
      raise exception 'a row of % has changed past its trigger since it was %', step.relation, step.after
        using errcode = 'integrity_constraint_violation';
    end if;
  end if;
  if step.before is null then
    execute format('delete from %1$s t using json_populate_record(null::%1$s, $1) k where %2$s',
      step.relation, row_is) using step.after;
  elsif step.after is null then
    execute format('insert into %1$s (%2$s) overriding system value
      select %2$s from json_populate_record(null::%1$s, $1)', step.relation, inserted)
    using step.before;
  else
    execute format('update %1$s t set (%2$s) = (select %2$s from json_populate_record(null::%1$s, $2))
      from json_populate_record(null::%1$s, $1) k where %3$s', step.relation, updated, row_is)
    using step.after, step.before;
  end if;
end $_$;
CREATE FUNCTION public.quorate_write() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    AS $$
    begin
      if pg_catalog.pg_sequence_last_value('public.quorate_unlocked') is not null then return null; end if;
      perform public.quorate_keep(tg_relid, tg_argv, old, new);
      return null;
    end $$;
CREATE FUNCTION public.quorate_write_plain() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    AS $$
    begin
      if pg_catalog.pg_sequence_last_value('public.quorate_unlocked') is not null then return null; end if;
      if pg_catalog.concat(pg_catalog.current_setting('quorate.branch', true),
        pg_catalog.current_setting('transaction_isolation')) operator(pg_catalog.<>) 'read committed'
        or pg_catalog.mod(pg_catalog.date_part('microseconds', pg_catalog.clock_timestamp())::pg_catalog.int8, 100)
          operator(pg_catalog.=) 0
        or exists (select from public.quorate_locks where key operator(pg_catalog.=) any ((
          select public.quorate_keys(tg_relid, tg_argv, pg_catalog.to_json(old), pg_catalog.to_json(new))
        )::pg_catalog.text[]))
      then
        perform public.quorate_keep(tg_relid, tg_argv, old, new);
      end if;
      return null;
    end $$;
CREATE TABLE public.holds (
    id character varying(30) NOT NULL,
    count integer,
    state character varying(30)
);
CREATE TABLE public.items (
    id character varying(30) NOT NULL,
    dish character varying(30)
);
CREATE TABLE public.orders (
    id character varying(30) NOT NULL
);
CREATE TABLE public.quorate_actions (
    branch text NOT NULL,
    action text,
    input jsonb,
    tried_at timestamp with time zone DEFAULT now() NOT NULL
);
CREATE TABLE public.quorate_decisions (
    key text NOT NULL,
    decision text NOT NULL,
    decided_at timestamp with time zone DEFAULT now() NOT NULL
);
CREATE TABLE public.quorate_locks (
    key text NOT NULL,
    branch text NOT NULL
);
ALTER TABLE public.quorate_undo ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.quorate_undo_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE SEQUENCE public.quorate_unlocked
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
INSERT INTO public.holds VALUES ('done', 2, 'confirmed');
INSERT INTO public.holds VALUES ('decided', 2, 'held');
INSERT INTO public.holds VALUES ('aborted', 2, 'held');
INSERT INTO public.holds VALUES ('undecided', 2, 'held');
INSERT INTO public.items VALUES ('done/inserted', 'tea');
INSERT INTO public.items VALUES ('done/updated', 'soup');
INSERT INTO public.items VALUES ('decided/inserted', 'tea');
INSERT INTO public.items VALUES ('decided/updated', 'soup');
INSERT INTO public.items VALUES ('aborted/inserted', 'tea');
INSERT INTO public.items VALUES ('aborted/updated', 'soup');
INSERT INTO public.items VALUES ('undecided/inserted', 'tea');
INSERT INTO public.items VALUES ('undecided/updated', 'soup');
INSERT INTO public.orders VALUES ('done');
INSERT INTO public.quorate_actions VALUES ('quorate/shop/decided~8fli0j9y/direct.1', 'hold', '{"id": "decided", "count": 2}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_actions VALUES ('quorate/shop/decided~8fli0j9y/undo', 'undo', NULL, '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_actions VALUES ('quorate/shop/aborted~o00y11h2/direct.1', 'hold', '{"id": "aborted", "count": 2}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_actions VALUES ('quorate/shop/aborted~o00y11h2/undo', 'undo', NULL, '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_actions VALUES ('quorate/shop/undecided~4i95fje3/direct.1', 'hold', '{"id": "undecided", "count": 2}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_actions VALUES ('quorate/shop/undecided~4i95fje3/undo', 'undo', NULL, '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('shop/done~64zked0j', 'commit done~64zked0j', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('shop/done', 'commit done~64zked0j', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('shop/decided~8fli0j9y', 'commit decided~8fli0j9y', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('shop/decided', 'commit decided~8fli0j9y', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('shop/aborted', 'abort', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/finished/hotel', '{"result":"old hotel for Köln"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/finished/flight', '{"result":"old flight for Köln"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/finished/charge', '{"result":"old charge for Köln"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/finished/mail', '{"kind":"finished","results":{"hotel":"old hotel for Köln","flight":"old flight for Köln","charge":"old charge for Köln","mail":"old mail for Köln"}}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/over/trip/finished', '{"kind":"finished","results":{"hotel":"old hotel for Köln","flight":"old flight for Köln","charge":"old charge for Köln","mail":"old mail for Köln"}}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/undone/hotel', '{"result":"old hotel for Oslo"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/undone/flight', '{"result":"old flight for Oslo"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/undone/charge', '{"failure":"card declined"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/undone/trip/undone/charge', 'undone', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/undone/trip/undone/flight', 'undone', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/undone/trip/undone/hotel', 'undone', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/over/trip/undone', '{"kind":"undone","step":"charge","reason":"card declined"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/open/trip/past-pivot', '{"input":{"to":"Bern","cents":300},"owner":"f25f4320-d743-41f2-b1bd-d1ae7efb12cd"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/open/trip/open', '{"input":{"to":"Rome","cents":200},"owner":"465a55d7-d5f8-4ee1-b6ac-06638bf0babb"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/open/trip/compensating', '{"input":{"to":"Riga","cents":800},"owner":"59f817a7-49cf-465a-9f19-ae8b395289f5"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/past-pivot/hotel', '{"result":"old hotel for Bern"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/open/hotel', '{"result":"old hotel for Rome"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/past-pivot/flight', '{"result":"old flight for Bern"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/compensating/hotel', '{"result":"old hotel for Riga"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/compensating/flight', '{"result":"old flight for Riga"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/past-pivot/charge', '{"result":"old charge for Bern"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/steps/trip/compensating/charge', '{"failure":"card declined"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/undone/trip/compensating/charge', 'undone', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/undone/trip/compensating/flight', 'undone', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/claims/trip/past-pivot/1', '8485939a-6274-4e3d-bebd-f9e882b4a778', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/claims/trip/open/1', '335f9904-a8df-4495-bdcf-2d1b44c43fb7', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('travel/saga/claims/trip/compensating/1', 'ab6d95ac-1e8b-462e-8fcb-d22e37e95018', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_locks VALUES ('16395 id ["decided/inserted"]', 'quorate/shop/decided~8fli0j9y/undo');
INSERT INTO public.quorate_locks VALUES ('16395 id ["decided/updated"]', 'quorate/shop/decided~8fli0j9y/undo');
INSERT INTO public.quorate_locks VALUES ('16395 id ["decided/deleted"]', 'quorate/shop/decided~8fli0j9y/undo');
INSERT INTO public.quorate_locks VALUES ('16395 id ["aborted/inserted"]', 'quorate/shop/aborted~o00y11h2/undo');
INSERT INTO public.quorate_locks VALUES ('16395 id ["aborted/updated"]', 'quorate/shop/aborted~o00y11h2/undo');
INSERT INTO public.quorate_locks VALUES ('16395 id ["aborted/deleted"]', 'quorate/shop/aborted~o00y11h2/undo');
INSERT INTO public.quorate_locks VALUES ('16395 id ["undecided/inserted"]', 'quorate/shop/undecided~4i95fje3/undo');
INSERT INTO public.quorate_locks VALUES ('16395 id ["undecided/updated"]', 'quorate/shop/undecided~4i95fje3/undo');
INSERT INTO public.quorate_locks VALUES ('16395 id ["undecided/deleted"]', 'quorate/shop/undecided~4i95fje3/undo');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (4, 'quorate/shop/decided~8fli0j9y/undo', 'public.items', NULL, '{"id":"decided/inserted","dish":"tea"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (5, 'quorate/shop/decided~8fli0j9y/undo', 'public.items', '{"id":"decided/updated","dish":"Käse"}', '{"id":"decided/updated","dish":"soup"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (6, 'quorate/shop/decided~8fli0j9y/undo', 'public.items', '{"id":"decided/deleted","dish":null}', NULL);
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (7, 'quorate/shop/aborted~o00y11h2/undo', 'public.items', NULL, '{"id":"aborted/inserted","dish":"tea"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (8, 'quorate/shop/aborted~o00y11h2/undo', 'public.items', '{"id":"aborted/updated","dish":"Käse"}', '{"id":"aborted/updated","dish":"soup"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (9, 'quorate/shop/aborted~o00y11h2/undo', 'public.items', '{"id":"aborted/deleted","dish":null}', NULL);
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (10, 'quorate/shop/undecided~4i95fje3/undo', 'public.items', NULL, '{"id":"undecided/inserted","dish":"tea"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (11, 'quorate/shop/undecided~4i95fje3/undo', 'public.items', '{"id":"undecided/updated","dish":"Käse"}', '{"id":"undecided/updated","dish":"soup"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (12, 'quorate/shop/undecided~4i95fje3/undo', 'public.items', '{"id":"undecided/deleted","dish":null}', NULL);
SELECT pg_catalog.setval('public.quorate_undo_number_seq', 12, true);
SELECT pg_catalog.setval('public.quorate_unlocked', 1, false);
ALTER TABLE ONLY public.holds
    ADD CONSTRAINT holds_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.items
    ADD CONSTRAINT items_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.orders
    ADD CONSTRAINT orders_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.quorate_actions
    ADD CONSTRAINT quorate_actions_pkey PRIMARY KEY (branch);
ALTER TABLE ONLY public.quorate_decisions
    ADD CONSTRAINT quorate_decisions_pkey PRIMARY KEY (key);
ALTER TABLE ONLY public.quorate_locks
    ADD CONSTRAINT quorate_locks_pkey PRIMARY KEY (key);
ALTER TABLE ONLY public.quorate_undo
    ADD CONSTRAINT quorate_undo_pkey PRIMARY KEY (number);
CREATE INDEX quorate_locks_branch ON public.quorate_locks USING btree (branch);
CREATE INDEX quorate_undo_branch ON public.quorate_undo USING btree (branch);
CREATE TRIGGER quorate_begin AFTER INSERT ON public.quorate_actions FOR EACH STATEMENT EXECUTE FUNCTION public.quorate_begin();
CREATE TRIGGER quorate_truncate BEFORE TRUNCATE ON public.items FOR EACH STATEMENT EXECUTE FUNCTION public.quorate_truncate();
CREATE TRIGGER quorate_write AFTER INSERT OR DELETE OR UPDATE ON public.items FOR EACH ROW WHEN ((pg_sequence_last_value('public.quorate_unlocked'::regclass) IS NULL)) EXECUTE FUNCTION public.quorate_write_plain('id');
GRANT SELECT ON SEQUENCE public.quorate_unlocked TO PUBLIC;
-- Row locks contain the OID of their table, which a dump does not preserve.
UPDATE public.quorate_locks SET key = regexp_replace(key, '^16395 ', 'public.items'::regclass::oid || ' ');
-- A dump omits prepared transactions. These have the names that the release gave them.
SET search_path = public;
BEGIN; insert into orders values ('aborted'); PREPARE TRANSACTION 'quorate/shop/aborted~o00y11h2/direct';
BEGIN; insert into orders values ('decided'); PREPARE TRANSACTION 'quorate/shop/decided~8fli0j9y/direct';
BEGIN; insert into orders values ('undecided'); PREPARE TRANSACTION 'quorate/shop/undecided~4i95fje3/direct';
