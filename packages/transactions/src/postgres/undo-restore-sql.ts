/**
 * Undoes a branch from its undo log.
 *
 * A range of log entries is reduced to its net effect: the rows that it left and the rows that it
 * replaced. One statement then exchanges them in all tables, so foreign keys are checked only when
 * every row is back. No cascade ever runs, because a range that would cause one is rejected first.
 * The range is normally the whole branch. If a constraint depends on the order of the writes, as
 * when two rows swapped a unique value, the log is undone backwards in the shortest valid ranges.
 */
import { IMAGE_SETTINGS } from "./undo-capture-sql.ts";

/** A range up to this many entries may start in the middle of a statement. */
const MAX_UNALIGNED_ENTRIES = 32;
/** The undo stops after this many ranges in a row have failed. */
const MAX_FAILED_RANGES = 100;
/** The undo stops if another session holds one of its rows or tables for this long. */
const LOCK_TIMEOUT_MS = 5_000;

export const RESTORE_SQL: string = String.raw`
-- Maps a table's current columns to their places in a log entry. A column that was added since has
-- no place. "layout" is the table's OID, then the number, type and name of each column. An entry of
-- the first schema version has no layout, and its columns are the keys of "sample".
create or replace function quorate_map_columns(relation regclass, layout text[], sample json)
returns table (name text, place int) language plpgsql stable as $$
declare
  numbers int[];
  types text[];
  names text[];
  is_by_number bool;
  live record;
  matched int := 0;
  added text;
begin
  select array_agg(split_part(entry, ' ', 1)::int), array_agg(substring(entry, ' ([^\x1f]*)')),
    array_agg(substring(entry, '\x1f(.*)'))
  into numbers, types, names from unnest(layout[2:]) as entry;
  if layout is null then names := array(select json_object_keys(sample)); end if;
  -- Numbers survive a rename. Names survive a restore, which closes the gaps of dropped columns.
  is_by_number := layout is not null and layout[1] = relation::oid::text and not exists (
    select from pg_attribute where attrelid = relation and attnum > 0 and not attisdropped
      and attnum <> all (numbers) and attnum < any (numbers));
  for live in
    select attnum, attname, atttypid::regtype::text as type from pg_attribute
    where attrelid = relation and attnum > 0 and not attisdropped order by attnum
  loop
    name := live.attname;
    place := case when is_by_number then array_position(numbers, live.attnum::int)
      else array_position(names, name) end;
    if place is null then added := name; else matched := matched + 1; end if;
    if types[place] <> live.type and not (
      array[types[place], live.type] <@ array['text', 'character varying']
      or coalesce(array_position(array['smallint', 'integer', 'bigint', 'numeric'], types[place])
        < array_position(array['smallint', 'integer', 'bigint', 'numeric'], live.type), false)
      -- A type that was renamed is still the same type.
      or to_regtype(types[place]) is null and (
        select typtype = 'e' from pg_type where oid = live.type::regtype)
    ) then
      raise exception 'column % of % was changed from % to %: change it back',
        quote_ident(name), relation, types[place], live.type;
    end if;
    -- A migration may have copied the values to a new column and given it the old name.
    if is_by_number and place is null and name = any (names) then
      raise exception 'column % of % was replaced by a new column', quote_ident(name), relation;
    end if;
    return next;
  end loop;
  if not is_by_number and added is not null and matched < cardinality(names) then
    raise exception 'column % of % may have been renamed: restore the columns %',
      quote_ident(added), relation, array_to_string(names, ', ');
  end if;
end $$;

-- Rearranges the fields of a row's text. The result has a null where "places" has one.
create or replace function quorate_arrange(image text, places int[]) returns text
language sql immutable strict as $$
  select '(' || string_agg(coalesce(fields[place], ''), ',' order by number) || ')'
  from unnest(places) with ordinality as wanted (place, number), (
    select array(
      select field[1] from regexp_matches(
        substr(left(image, -1), 2) || ',', '("(?:[^"]|"")*"|[^,"]*),', 'g') as field
    ) as fields offset 0
  ) as parsed
$$;

-- Applies a format to each column name, and joins the results with commas.
create or replace function quorate_list(pattern text, names text[]) returns text
language sql immutable as $$
  select coalesce(string_agg(format(pattern, name), ', '), '') from unnest(names) as name
$$;

-- Plans the undo of a range of entries in one table. Locks the rows that the range left, and
-- verifies that they are unchanged. "changes" is a query with a row for each change: the location
-- and the value of the present row, and the wanted value. "steps" are the statements that make the
-- changes, and each returns true for every row that it restored exactly.
create or replace function quorate_plan_table(
  target regclass, undone text, first bigint, last bigint,
  out changes text, out steps text[], out total int
) language plpgsql
-- The planner cannot estimate the size of a range, and a nested loop would take quadratic time.
set enable_nestloop to off as $$
declare
  entries text := format(
    'from quorate_undo where branch = %L and relation = %s::oid and number between %s and %s',
    undone, target::oid, first, last);
  row_type regtype := (select reltype from pg_class where oid = target);
  -- Without its schema, the table could be hidden by a "with" query of the same name.
  qualified text := (pg_identify_object('pg_class'::regclass, target, 0)).identity;
  newest quorate_undo;
  places int[];
  inserted text[];
  updated text[];
  key_names text[];
  same_key text;
  image text;
  same_row text;
  paired record;
begin
  if row_type is null then
    raise exception 'the table with the OID % was dropped', target::oid;
  elsif quorate_obstacle(target) is not null then
    raise exception '%', quorate_obstacle(target);
  end if;
  execute 'select * ' || entries || ' order by number desc limit 1' into newest;
  select array_agg(place order by attnum), array_agg(name) filter (where is_stored),
    array_agg(name) filter (where is_stored and attidentity <> 'a')
  into places, inserted, updated
  from quorate_map_columns(target, newest.layout, coalesce(newest.before, newest.after))
  join pg_attribute on attrelid = target and attname = name,
  lateral (select place is not null and attgenerated = '' as is_stored) as kind;
  select array_agg(attname::text order by place), string_agg(
    format('(%%1$s).%1$s operator(%2$s.=) (%%2$s).%1$s',
      replace(quote_ident(attname), '%', '%%'), opcnamespace::regnamespace), ' and ')
  into key_names, same_key
  from pg_index, generate_series(0, indnkeyatts - 1) as place, pg_attribute, pg_opclass
  where indrelid = target and indisprimary and attrelid = target and attnum = indkey[place]
    and pg_opclass.oid = indclass[place];
  if not key_names <@ inserted then
    raise exception 'the primary key of % has a column that is generated or was added later',
      target;
  end if;

  if newest.layout is null then
    image := format('json_populate_record(null::%s, %%s)::text',
      replace(row_type::text, '%', '%%'));
    same_row := 'to_jsonb(row(%s)) = to_jsonb(row(%s))';
  else
    image := case when places = array(select generate_series(1, cardinality(newest.layout) - 1))
      then '%s_text' else format('quorate_arrange(%%s_text, %L)', places) end;
    same_row := 'row(%s)::text = row(%s)::text';
  end if;

  execute format($query$
    with recursive entries as (select number, %1$s as before, %2$s as after %3$s),
    -- Images that the range both wrote and replaced cancel out.
    net as materialized (
      select image, image::%4$s as value, sum(sign) as sign, min(number) as number
      from entries, lateral (values (before, -1), (after, 1)) as images (image, sign)
      where image is not null group by image having sum(sign) <> 0
    ),
    present as materialized (
      select net.*, found.* from net left join lateral (
        select t.ctid as location, %5$s as is_unchanged from only %6$s as t where %7$s
        order by 2 desc limit 1 for update
      ) as found on true where sign > 0
    ),
    wanted as (select * from net where sign < 0),
    by_key as (
      select location, p.image as present, w.image as wanted, w.number
      from present as p full join wanted as w on %8$s
    ),
    -- A row whose key was updated is updated back, so that the rows that refer to it can stay.
    history (origin, image, number) as (
      select wanted, wanted, 0::bigint from by_key where present is null and %10$L
      union
      select origin, after, entries.number
      from history join entries on before = image and entries.number > history.number
    ),
    moves as (
      select distinct on (origin) * from (
        select distinct on (present) origin, location, present
        from history join by_key on present = image and wanted is null
      ) as ends
    ),
    pairs as (
      select coalesce(k.location, m.location) as location,
        coalesce(k.present, m.present) as present, wanted, number
      from by_key as k left join moves as m on origin = wanted
      where not exists (select from moves where moves.present = k.present)
    )
    select array_agg(location) as locations, array_agg(present) as present,
      array_agg(wanted) as wanted, count(*) as total,
      bool_or(wanted is null) as deletes, bool_or(present is null) as inserts,
      bool_or(present is not null and wanted is not null) as updates,
      (select min(row(%9$s)::text) from present as p where is_unchanged is not true) as changed,
      (select array[image, value::text] from net where value::text <> image limit 1) as altered
    from (select * from pairs order by number) as ordered
  $query$, format(image, 'before'), format(image, 'after'), entries, row_type,
    format(same_row, quorate_list('t.%I', inserted), quorate_list('(net.value).%I', inserted)),
    qualified, replace(format(same_key, chr(1), 'net.value'), '(' || chr(1) || ')', 't'),
    format(same_key, 'p.value', 'w.value'), quorate_list('(p.value).%I', key_names),
    coalesce(key_names <@ updated, false))
  into paired;
  -- A cast to a type with a lower precision or length rounds or truncates without an error.
  if paired.altered is not null then
    raise exception 'the type of column % of % no longer holds a logged value exactly: %', (
      select string_agg(quote_ident(name), ', ')
      from quorate_map_columns(target, newest.layout, coalesce(newest.before, newest.after))
        with ordinality as mapped (name, place, number)
      where quorate_arrange(paired.altered[1], array[number::int])
        <> quorate_arrange(paired.altered[2], array[number::int])
    ), target, 'change it back';
  elsif paired.changed is not null then
    raise exception 'the row of % with the key (%)=% was changed or deleted while it was locked: %',
      target, quorate_list('%I', key_names), paired.changed,
      'set it to the value of "after" in quorate_undo';
  end if;

  total := paired.total;
  changes := format('(select location, present::%1$s, wanted::%1$s, wanted is null as is_delete
    from unnest(%2$L::tid[], %3$L::text[], %4$L::text[]) as c (location, present, wanted)
    offset 0)',
    row_type, paired.locations, paired.present, paired.wanted);
  steps := '{}';
  if paired.deletes then
    steps := steps || format('delete from only %s as t using %s as c
      where t.ctid = c.location and c.is_delete returning true', target, changes);
  end if;
  if paired.updates and updated is not null then
    steps := steps || format('update only %s as t set %s from %s as c
      where t.ctid = c.location and not c.is_delete returning %s', target,
      quorate_list('%1$I = case when row((c.present).%1$I)::text = row((c.wanted).%1$I)::text
        then t.%1$I else (c.wanted).%1$I end', updated), changes,
      format(same_row, quorate_list('t.%I', inserted), quorate_list('(c.wanted).%I', inserted)));
  end if;
  if paired.inserts then
    steps := steps || format('insert into %s (%s) overriding system value
      select %s from %s as c where c.location is null returning true',
      target, quorate_list('%I', inserted), quorate_list('(c.wanted).%I', inserted), changes);
  end if;
end $$;

-- Fails if the planned changes of a table would make a foreign key delete or update a row. "plans"
-- has the query of changes for each table, by OID. The referenced rows are locked, so no new
-- reference can appear.
create or replace function quorate_forbid_cascades(parent regclass, plans jsonb) returns void
language plpgsql as $$
declare
  reference record;
  lost text;
  child_changes text;
  is_needed bool;
  referring text;
  key text;
  is_kept bool;
begin
  for reference in
    select conname, conrelid::regclass as child, confdeltype in ('c', 'n', 'd') as on_delete,
      confupdtype in ('c', 'n', 'd') as on_update, columns.*
    from pg_constraint join pg_class on pg_class.oid = conrelid and relkind = 'r', lateral (
      select array_agg(p.attname::text order by place) as names,
        string_agg(format('(c.present).%I operator(%s.%s) t.%I',
          p.attname, oprnamespace::regnamespace, oprname, f.attname), ' and ') as refers,
        string_agg(format('(w.wanted).%1$I as %1$I', f.attname), ', ') as wanted
      from generate_subscripts(conkey, 1) as place
      join pg_attribute as p on p.attrelid = confrelid and p.attnum = confkey[place]
      join pg_attribute as f on f.attrelid = conrelid and f.attnum = conkey[place]
      join pg_operator on pg_operator.oid = conpfeqop[place]
    ) as columns
    where contype = 'f' and (confdeltype in ('c', 'n', 'd') or confupdtype in ('c', 'n', 'd'))
      and confrelid in (select parent union select relid from pg_partition_ancestors(parent))
  loop
    lost := format('(select * from %s as c where case when c.is_delete then %L
      else %L and c.location is not null and row(%s)::text <> row(%s)::text end) as c',
      plans ->> parent::oid::text, reference.on_delete, reference.on_update,
      quorate_list('(c.present).%I', reference.names),
      quorate_list('(c.wanted).%I', reference.names));
    execute 'select exists (select from ' || lost || ')' into is_needed;
    continue when not is_needed;
    if row_security_active(reference.child) then
      raise exception 'row-level security may hide rows of % that refer to %: %',
        reference.child, parent, 'run recovery with a role that bypasses it';
    end if;
    child_changes := plans ->> reference.child::oid::text;
    -- The child's rows as they will be: those that stay, then those that are restored.
    referring := format('select min(row(%s)::text) from %s',
      quorate_list('(c.present).%I', reference.names), lost);
    execute format('%s join only %s as t on %s', referring, reference.child, reference.refers)
      || coalesce(' where not exists (select from ' || child_changes
        || ' as w where w.location = t.ctid)', '')
    into key;
    if key is null and child_changes is not null then
      execute format('%s join (select %s from %s as w) as t on %s',
        referring, reference.wanted, child_changes, reference.refers)
      into key;
    end if;
    continue when key is null;
    execute format('select exists (select from %s as w where row(%s)::text = $1)',
      plans ->> parent::oid::text, quorate_list('(w.wanted).%I', reference.names))
    into is_kept using key;
    -- If the key only moves to another row, shorter ranges may succeed.
    raise exception 'a row of % refers to the key (%)=% of %, which the undo would remove: %',
      reference.child, quorate_list('%I', reference.names), key, parent,
      'delete that row or change its reference'
      using errcode = case when is_kept then 'foreign_key_violation' else 'P0001' end;
  end loop;
end $$;

create or replace function quorate_undo_range(undone text, first bigint, last bigint) returns void
language plpgsql as $$
declare
  target regclass;
  plan record;
  plans jsonb := '{}';
  steps text[] := '{}';
  expected int := 0;
  restored int;
begin
  for target in
    select distinct relation from quorate_undo
    where branch = undone and number between first and last order by relation
  loop
    plan := quorate_plan_table(target, undone, first, last);
    continue when plan.total = 0;
    plans := plans || jsonb_build_object(target::oid, plan.changes);
    steps := steps || plan.steps;
    expected := expected + plan.total;
  end loop;
  if expected = 0 then return; end if;
  perform quorate_forbid_cascades(parent::oid, plans) from jsonb_object_keys(plans) as parent;
  -- The sum runs the steps in order: in each table deletes, then updates, then inserts.
  execute (
    select coalesce('with ' || string_agg(format('quorate_%s (ok) as (%s)', number, step), ', ')
      || ' select '
      || string_agg(format('(select count(*) from quorate_%s where ok)', number), ' + '),
      'select 0')
    from unnest(steps) with ordinality as numbered (step, number)
  ) into restored;
  if restored <> expected then
    raise exception 'only % of % rows of % could be restored exactly', restored, expected,
      (select string_agg(name::oid::regclass::text, ', ') from jsonb_object_keys(plans) as name)
      using errcode = 'integrity_constraint_violation';
  end if;
end $$;

-- Undoes a branch from its last write to its first, in the shortest ranges that succeed.
create or replace function quorate_undo_backwards(undone text) returns void language plpgsql as $$
declare
  entry record;
  last bigint;
  size int := 0;
  failures int := 0;
begin
  for entry in
    select number, lag(number) over log is null as is_first,
      coalesce(written_at <> lag(written_at) over log, true) as starts_statement
    from quorate_undo where branch = undone window log as (order by number) order by number desc
  loop
    last := coalesce(last, entry.number);
    size := size + 1;
    continue when size > ${MAX_UNALIGNED_ENTRIES} and not entry.starts_statement;
    begin
      perform quorate_undo_range(undone, entry.number, last);
      last := null;
      size := 0;
      failures := 0;
    exception when integrity_constraint_violation or raise_exception then
      failures := failures + 1;
      if entry.is_first or failures = ${MAX_FAILED_RANGES} then raise; end if;
    end;
  end loop;
end $$;

-- Restores every row that a branch wrote, or fails and changes nothing.
create or replace function quorate_undo_branch(undone text) returns void language plpgsql
${IMAGE_SETTINGS} set xmloption to 'content' set array_nulls to on
set jit to off set lock_timeout to ${LOCK_TIMEOUT_MS} as $$
declare
  first bigint;
  last bigint;
begin
  perform set_config('quorate.branch', 'undo', true);
  select min(number), max(number) into first, last
  from (select number from quorate_undo where branch = undone offset 0) as entries;
  set constraints all deferred;
  begin
    perform quorate_undo_range(undone, first, last);
  exception when integrity_constraint_violation then
    perform quorate_undo_backwards(undone);
  end;
  set constraints all immediate;
end $$;
`;
