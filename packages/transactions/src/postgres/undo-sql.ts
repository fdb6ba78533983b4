import { ACTIONS_TABLE } from "./postgres-actions.ts";
import { quoted } from "./postgres-client.ts";

/**
 * What a database needs for work that is undone by itself; made by `guard`, or by your migrations.
 *
 * A row trigger locks each row that a transaction writes, by its primary key and by every unique key, and keeps the row
 * as it was and as it is. Whoever else writes such a row is refused, with or without a transaction. Rows are kept by
 * `to_json`, so that no driver rounds or shifts what is in them.
 */
export const UNDO_SCHEMA: string = String.raw`
-- One process at a time: two that replace the same function refuse each other.
select pg_advisory_xact_lock(hashtext('quorate_undo'));

${ACTIONS_TABLE};
-- With a look first: "create index if not exists" waits for our transactions also when the index exists.
do $$ begin
  if to_regclass(format('%I.quorate_undo', current_schema())) is null then
    create table quorate_locks (
      key text primary key,
      branch text not null
    );
    create index quorate_locks_branch on quorate_locks (branch);
    create table quorate_undo (
      number bigint generated always as identity primary key,
      branch text not null,
      relation regclass not null,
      before json,
      after json
    );
    create index quorate_undo_branch on quorate_undo (branch);
  end if;
end $$;
-- Whoever writes looks here first: while it has a value, no transaction of ours is under way, and none has locked a row.
-- What is done to a sequence counts for all at once, and is not rolled back.
create sequence if not exists quorate_unlocked;
grant select on sequence quorate_unlocked to public;
-- A backup may bring back a value that is no longer so.
select setval('quorate_unlocked', 1, false);

-- Under what a row is locked, as it was and as it is: its primary key, and every unique key. Like the triggers it runs in
-- others' sessions with its owner's rights, and so says where each thing is that it uses. Setting a path takes longer.
create or replace function quorate_keys(relation oid, keys text[], before json, after json) returns text[]
language plpgsql immutable as $$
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

create or replace function quorate_lock(wanted text[], own text) returns void language plpgsql as $$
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

-- Locks a row, and keeps it for a transaction of ours. Others who find nothing locked at all leave word of it.
create or replace function quorate_keep(relation oid, keys text[], was anyelement, became anyelement)
returns void language plpgsql
set search_path from current set timezone to 'UTC' set extra_float_digits to 1 set enable_seqscan to off as $$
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

do $do$ begin
  execute format($create$
    create or replace function quorate_write() returns trigger language plpgsql security definer as $$
    begin
      if pg_catalog.pg_sequence_last_value(%2$L) is not null then return null; end if;
      perform %1$I.quorate_keep(tg_relid, tg_argv, old, new);
      return null;
    end $$;

    -- The same where the text of a key does not depend on settings: one query tells whether a row is locked. It comes
    -- after the write, which has waited for whoever was writing the same row, and so sees his lock. Of a table that was
    -- analyzed while it was empty, the plan puts no keys together before it has found a row. One write in a hundred
    -- takes the longer way, to find out whether anything is locked.
    create or replace function quorate_write_plain() returns trigger language plpgsql security definer as $$
    begin
      if pg_catalog.pg_sequence_last_value(%2$L) is not null then return null; end if;
      if pg_catalog.concat(pg_catalog.current_setting('quorate.branch', true),
        pg_catalog.current_setting('transaction_isolation')) operator(pg_catalog.<>) 'read committed'
        or pg_catalog.mod(pg_catalog.date_part('microseconds', pg_catalog.clock_timestamp())::pg_catalog.int8, 100)
          operator(pg_catalog.=) 0
        or exists (select from %1$I.quorate_locks where key operator(pg_catalog.=) any ((
          select %1$I.quorate_keys(tg_relid, tg_argv, pg_catalog.to_json(old), pg_catalog.to_json(new))
        )::pg_catalog.text[]))
      then
        perform %1$I.quorate_keep(tg_relid, tg_argv, old, new);
      end if;
      return null;
    end $$;

    -- For each transaction of ours, also of processes of an earlier version.
    create or replace function quorate_begin() returns trigger language plpgsql security definer as $$
    begin
      perform pg_catalog.setval(%2$L, 1, false);
      return null;
    end $$;
  $create$, current_schema(), format('%I.quorate_unlocked', current_schema()));
  -- Waits for the transactions of ours that are under way, and so is made once.
  if not exists (select from pg_trigger where tgrelid = 'quorate_actions'::regclass and tgname = 'quorate_begin') then
    create trigger quorate_begin after insert on quorate_actions
      for each statement execute function quorate_begin();
  end if;
end $do$;
analyze quorate_locks;

create or replace function quorate_truncate() returns trigger language plpgsql as $$
begin
  raise exception 'truncate cannot be undone: delete the rows of %', tg_relid::regclass;
end $$;

-- Refuses a transaction that writes tables without triggers, by the locks that it has.
create or replace function quorate_require_triggers() returns void language plpgsql as $$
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

create or replace function quorate_forget(ended text) returns void language plpgsql
set search_path from current set enable_seqscan to off as $$
begin
  delete from quorate_undo where branch = ended;
  delete from quorate_locks where branch = ended;
  delete from quorate_actions where branch = ended;
end $$;

create or replace function quorate_undo_row(step quorate_undo) returns void language plpgsql as $$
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
end $$;

-- The last write first. A foreign key that cascades writes in the other order: what it refuses is tried again from the
-- first write on, and so on, while that helps. Any order that is possible ends at the same rows.
create or replace function quorate_undo(undone text) returns void language plpgsql
set search_path from current set timezone to 'UTC' set extra_float_digits to 1 as $$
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
`;

/** Puts a table under the triggers, by its name as SQL has it; a second time has no effect. */
export function guardTable(table: string): string {
  return `do $guard$
declare
  relation regclass := ${quoted(table)};
  keys text;
  are_plain bool;
  only_when text := 'when (pg_sequence_last_value(''quorate_unlocked'') is null)';
  others text;
begin
  select string_agg(tgname, ', ') into others from pg_trigger
  where tgrelid = relation and not tgisinternal and tgname not in ('quorate_write', 'quorate_truncate');
  if others is not null then
    raise exception '% has triggers of its own, which would act again when a row is undone: %', relation, others;
  end if;
  select string_agg(quote_literal(names), ', ' order by is_primary desc, names), bool_and(is_plain)
  into keys, are_plain from (
    select indisprimary as is_primary, names, is_plain from pg_index, lateral (
      select string_agg(attname, chr(31) order by place) as names,
        -- Of other types, the text depends on settings, such as the time zone.
        bool_and(typtype = 'e' or typname in
          ('int2', 'int4', 'int8', 'numeric', 'bool', 'text', 'varchar', 'bpchar', 'uuid', 'date')) as is_plain
      from unnest(indkey) with ordinality as k (number, place)
      join pg_attribute on attrelid = indrelid and attnum = number
      join pg_type on pg_type.oid = atttypid
    ) as columns
    where indrelid = relation and indisunique and indexprs is null and indpred is null
  ) as indexes;
  if not exists (select from pg_index where indrelid = relation and indisprimary) then
    raise exception '% has no primary key, by which its rows could be found again', relation;
  end if;
  -- The condition is looked at as the row is written; a deferrable key waits for other writers only after that.
  if exists (select from pg_index where indrelid = relation and not indimmediate) then only_when := ''; end if;
  execute format('create or replace trigger quorate_write after insert or update or delete on %s
    for each row %s execute function %s(%s)',
    relation, only_when, case when are_plain then 'quorate_write_plain' else 'quorate_write' end, keys);
  execute format('create or replace trigger quorate_truncate before truncate on %s
    for each statement execute function quorate_truncate()', relation);
end $guard$`;
}
