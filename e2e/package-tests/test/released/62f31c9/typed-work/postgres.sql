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
CREATE FUNCTION public.quorate_arrange(image text, places integer[]) RETURNS text
    LANGUAGE sql IMMUTABLE STRICT
    AS $$
  select '(' || string_agg(coalesce(fields[place], ''), ',' order by number) || ')'
  from unnest(places) with ordinality as wanted (place, number), (
    select array(
      select field[1] from regexp_matches(
        substr(left(image, -1), 2) || ',', '("(?:[^"]|"")*"|[^,"]*),', 'g') as field
    ) as fields offset 0
  ) as parsed
$$;
CREATE FUNCTION public.quorate_begin() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
begin
  if pg_sequence_last_value('quorate_unlocked') is not null then
    perform setval('quorate_unlocked', 1, false);
  end if;
  return null;
end $$;
CREATE FUNCTION public.quorate_capture() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET "TimeZone" TO 'UTC'
    SET "DateStyle" TO 'ISO, YMD'
    SET "IntervalStyle" TO 'postgres'
    SET extra_float_digits TO '1'
    SET bytea_output TO 'hex'
    SET lc_monetary TO 'C'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET search_path TO 'public', 'pg_temp'
    AS $$
declare
  own text := coalesce(current_setting('quorate.branch', true), '');
  old_text text;
  new_text text;
  old_json json;
  new_json json;
  keys text[];
begin
  if own = 'undo' or pg_sequence_last_value('quorate_unlocked') is not null then
    return null;
  end if;
  if current_setting('session_replication_role') = 'replica' then
    if own = '' then return null; end if;
    raise exception 'a write to % cannot be undone while session_replication_role is replica',
      tg_relid::regclass using errcode = 'object_not_in_prerequisite_state';
  end if;
  if tg_op <> 'INSERT' then old_text := old::text; old_json := to_json(old); end if;
  if tg_op <> 'DELETE' then new_text := new::text; new_json := to_json(new); end if;
  if old_text = new_text then return null; end if;
  keys := quorate_lock_keys(tg_relid, tg_argv[0], tg_argv[1], old_json, new_json);
  if quorate_lock_row(tg_relid, keys, own) then
    insert into quorate_undo
      (branch, relation, before, after, before_text, after_text, written_at, layout)
    values (own, tg_relid, old_json, new_json, old_text, new_text, statement_timestamp(),
      tg_relid::text || array(
        select concat(attnum, ' ', atttypid::regtype, chr(31), attname) from pg_attribute
        where attrelid = tg_relid and attnum > 0 and not attisdropped order by attnum));
  elsif date_part('microseconds', clock_timestamp())::int % 100 = 0 then
    perform quorate_mark_unlocked();
  end if;
  return null;
end $$;
CREATE FUNCTION public.quorate_catalog_writes() RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
begin
  return array[
    pg_stat_get_xact_tuples_inserted('pg_depend'::regclass)
    + pg_stat_get_xact_tuples_deleted('pg_depend'::regclass)
    + pg_stat_get_xact_tuples_updated('pg_class'::regclass)
    + pg_stat_get_xact_tuples_updated('pg_attribute'::regclass)
    + pg_stat_get_xact_tuples_updated('pg_constraint'::regclass)
    + pg_stat_get_xact_tuples_updated('pg_type'::regclass)
    + pg_stat_get_xact_tuples_inserted('pg_namespace'::regclass)
    + pg_stat_get_xact_tuples_updated('pg_namespace'::regclass)
    + pg_stat_get_xact_tuples_deleted('pg_namespace'::regclass),
    pg_stat_get_xact_tuples_inserted('pg_proc'::regclass)
    + pg_stat_get_xact_tuples_updated('pg_proc'::regclass)
    + pg_stat_get_xact_tuples_updated('pg_trigger'::regclass)
    + pg_stat_get_xact_tuples_inserted('pg_enum'::regclass)
    + pg_stat_get_xact_tuples_updated('pg_enum'::regclass)
    + pg_stat_get_xact_tuples_inserted('pg_largeobject'::regclass)
    + pg_stat_get_xact_tuples_updated('pg_largeobject'::regclass)
    + pg_stat_get_xact_tuples_inserted('pg_largeobject_metadata'::regclass)
    + pg_stat_get_xact_tuples_deleted('pg_largeobject_metadata'::regclass)];
end $$;
CREATE FUNCTION public.quorate_check_branch(checked text) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $$
declare
  held record;
  triggers name[];
  problem text;
  started bigint[];
  writes bigint[] := quorate_catalog_writes();
  has_temporary_ddl bool := false;
  has_ddl_lock bool := false;
begin
  if current_setting('quorate.branch', true) is distinct from checked then
    problem := 'the setting quorate.branch was changed or reset, so writes were not logged';
  elsif current_setting('session_replication_role') = 'replica' then
    problem := 'session_replication_role is replica, which disables triggers and foreign keys';
  else
    started := current_setting('quorate.catalog_writes');
    for held in
      select relation::regclass, mode, (
        select case when relpersistence = 't' then 'temporary'
          when relkind not in ('r', 'f') then 'other'
          when relname in ('quorate_actions', 'quorate_locks', 'quorate_undo') then 'other'
          when relhasrules or relrowsecurity then 'special'
          when relchecks > 0 then 'constrained' else 'table' end
        from pg_class where oid = relation
      ) as kind
      from pg_lock_status() where pid = pg_backend_pid() and relation >= 16384
        and mode not in ('AccessShareLock', 'RowShareLock')
        -- Most locks are on indexes and on the log. These tests skip them without a query.
        and (mode <> 'RowExclusiveLock' or relation not in ('quorate_actions'::regclass,
            'quorate_locks'::regclass, 'quorate_undo'::regclass, 'quorate_unlocked'::regclass)
          and pg_index_has_property(relation, 'clusterable') is null)
    loop
      if held.mode <> 'RowExclusiveLock' then
        if held.kind = 'temporary' then has_temporary_ddl := true;
        else has_ddl_lock := true;
        end if;
        continue;
      end if;
      continue when held.kind in ('temporary', 'other');
      triggers := array(
        select tgname from pg_trigger where tgrelid = held.relation and not tgisinternal
          and tgenabled in ('O', 'A') and tgname <> 'quorate_truncate');
      if 'quorate_write' <> all (triggers) then
        problem := format('%s is not guarded: call guard for it', held.relation);
      elsif held.kind = 'special' or cardinality(triggers) > 1
        or not (has_table_privilege(held.relation, 'select')
          and has_table_privilege(held.relation, 'insert')
          and has_table_privilege(held.relation, 'update')
          and has_table_privilege(held.relation, 'delete'))
      then
        problem := coalesce(
          quorate_obstacle(held.relation), quorate_missing_right(held.relation, checked));
      end if;
      if problem is null and held.kind <> 'table' then
        perform from pg_constraint where conrelid = held.relation and not convalidated;
        if found then problem := quorate_violated_check(held.relation, checked); end if;
      end if;
      exit when problem is not null;
    end loop;
    if writes[2] <> started[2]
      or writes[1] <> started[1] and (has_ddl_lock or not has_temporary_ddl)
      or has_ddl_lock and not current_setting('track_counts')::bool
    then
      problem := 'it ran DDL or truncate, or wrote a large object: do that outside the transaction';
    end if;
  end if;
  if problem is not null then
    raise exception 'the transaction could not be undone, because %', problem
      using errcode = 'object_not_in_prerequisite_state';
  end if;
end $$;
CREATE FUNCTION public.quorate_create_triggers(relation regclass) RETURNS void
    LANGUAGE plpgsql
    SET "TimeZone" TO 'UTC'
    SET "DateStyle" TO 'ISO, YMD'
    SET "IntervalStyle" TO 'postgres'
    SET extra_float_digits TO '1'
    SET bytea_output TO 'hex'
    SET lc_monetary TO 'C'
    AS $$
declare
  member regclass;
  existing record;
  labels text[];
  condition text := 'when (pg_sequence_last_value(''quorate_unlocked'') is null)';
begin
  for member in
    select oid from pg_class where oid in (select quorate_tree(relation)) and relkind <> 'f'
      and not exists (
        select from pg_trigger where tgrelid = pg_class.oid and tgname = 'quorate_truncate')
  loop
    execute format('create or replace trigger quorate_truncate before truncate on %s
      for each statement execute function quorate_truncate()', member);
  end loop;

  -- The condition is evaluated as the row is written. A deferrable key waits for other writers
  -- only after that.
  if exists (
    select from pg_index where indrelid in (select quorate_tree(relation)) and not indimmediate
  ) then
    condition := '';
  end if;
  select tgfoid = 'quorate_capture'::regproc as is_current, * into existing
  from pg_trigger where tgrelid = relation and tgname = 'quorate_write';
  -- A partition's trigger belongs to its parent.
  if existing.tgparentid <> 0 then return; end if;
  if existing.is_current then
    if existing.tgenabled = 'A' and (existing.tgqual is null) = (condition = '') then
      return;
    end if;
    labels := array(
      select convert_from(decode(label, 'escape'), current_setting('server_encoding'))
      from unnest(string_to_array(encode(existing.tgargs, 'escape'), E'\\000')) as label limit 2);
  else
    -- These labels give the same lock keys as the first version of the schema.
    select array[relation::oid::text, string_agg(attname, chr(31) order by place)] into labels
    from pg_index, generate_series(0, indnkeyatts - 1) as place, pg_attribute
    where indrelid = relation and indisprimary and attrelid = indrelid and attnum = indkey[place];
    -- After a restore, another table's label may be this table's OID.
    if exists (
      select from pg_trigger where tgfoid = 'quorate_capture'::regproc
        and starts_with(encode(tgargs, 'escape'), labels[1] || E'\\000')
    ) then
      labels[1] := gen_random_uuid();
    end if;
  end if;
  execute format('create or replace trigger quorate_write after insert or update or delete on %s
    for each row %s execute function quorate_capture(%L, %L)',
    relation, condition, labels[1], coalesce(labels[2], ''));
  execute format('alter table %s enable always trigger quorate_write', relation);

  -- Existing locks may have other keys, such as those with the OID from before a restore. The row
  -- locks keep a branch from being finished between the read and the insert.
  insert into quorate_locks
  select unnest(quorate_lock_keys(entry.relation, labels[1], labels[2], before, after)), branch
  from (
    select * from quorate_undo as logged
    where logged.relation in (select quorate_tree(quorate_create_triggers.relation))
    for share skip locked
  ) as entry
  on conflict do nothing;
end $$;
CREATE FUNCTION public.quorate_forbid_cascades(parent regclass, plans jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $_$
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
end $_$;
CREATE FUNCTION public.quorate_forget(ended text) RETURNS void
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET search_path TO 'public', 'pg_temp'
    AS $$
begin
  delete from quorate_undo where branch = ended;
  delete from quorate_locks where branch = ended;
  delete from quorate_actions where branch = ended;
end $$;
CREATE FUNCTION public.quorate_guard(relation regclass) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $$
declare
  obstacle text := (select min(quorate_obstacle(member)) from quorate_tree(relation) as member);
begin
  if (select relname from pg_class where oid = relation)
    in ('quorate_actions', 'quorate_decisions', 'quorate_locks', 'quorate_outbox', 'quorate_undo')
  then
    obstacle := format('%s belongs to Quorate: guard only the application''s tables', relation);
  end if;
  if obstacle is not null then
    raise exception '%', obstacle using errcode = 'object_not_in_prerequisite_state';
  end if;
  perform quorate_create_triggers(relation);
end $$;
CREATE FUNCTION public.quorate_list(pattern text, names text[]) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
  select coalesce(string_agg(format(pattern, name), ', '), '') from unnest(names) as name
$$;
CREATE FUNCTION public.quorate_lock_keys(relation oid, table_label text, key_label text, before json, after json) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
declare
  unique_key record;
  image json;
  names text[];
  caseless text[];
  name text;
  identity jsonb;
  folded jsonb;
  key text;
  keys text[] := '{}';
  has_primary_key bool := false;
begin
  for unique_key in
    select indexrelid, indisprimary, indkey, indnkeyatts, indclass from pg_index
    where indrelid = relation and indisunique and indexprs is null and indpred is null
  loop
    has_primary_key := has_primary_key or unique_key.indisprimary;
    names := '{}';
    caseless := null;
    for place in 0..unique_key.indnkeyatts - 1 loop
      -- This reads the column's name from the catalog cache, which is faster than a query.
      names := names || (pg_identify_object_as_address(
        'pg_class'::regclass, relation, unique_key.indkey[place])).object_names[3];
      continue when unique_key.indclass[place] < 16384; -- A built-in operator class.
      perform from pg_opclass where oid = unique_key.indclass[place] and opcname ^@ 'citext';
      if found then caseless := caseless || names[place + 1]; end if;
    end loop;
    foreach image in array array[before, after] loop
      continue when image is null;
      identity := '[]';
      foreach name in array names loop
        identity := identity || jsonb_build_array(image -> name);
      end loop;
      -- A unique key with a null conflicts with no other row, unless it is NULLS NOT DISTINCT.
      -- PostgreSQL 14 has no column for that, so it must not reach the query.
      if not unique_key.indisprimary and identity @> '[null]' then
        continue when current_setting('server_version_num')::int < 150000;
        perform from pg_index where indexrelid = unique_key.indexrelid and indnullsnotdistinct;
        continue when not found;
      end if;
      -- A citext key is locked as written, which older processes check, and then in lower case.
      loop
        key := concat_ws(' ', table_label, case when unique_key.indisprimary then key_label
          else array_to_string(names, chr(31)) end, identity);
        if octet_length(key) > 2000 then
          key := encode(sha256(convert_to(key, 'UTF8')), 'hex');
        end if;
        if key <> all (keys) then keys := keys || key; end if;
        exit when caseless is null;
        select jsonb_agg(case when part = any (caseless) then to_jsonb(lower(image ->> part))
          else (image -> part)::jsonb end order by place)
        into folded from unnest(names) with ordinality as parts (part, place);
        exit when folded = identity;
        identity := folded;
      end loop;
    end loop;
  end loop;
  if not has_primary_key and current_setting('quorate.branch', true) <> '' then
    raise exception '%', quorate_obstacle(relation)
      using errcode = 'object_not_in_prerequisite_state';
  end if;
  return keys;
end $$;
CREATE FUNCTION public.quorate_lock_row(relation regclass, keys text[], own text) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
  locked int;
  holder text;
begin
  for attempt in 1..100 loop
    -- Under read committed a query sees every committed lock. Otherwise only an insert does.
    if own <> '' or current_setting('transaction_isolation') <> 'read committed' then
      -- The first form is faster, and most tables have one key.
      if cardinality(keys) = 1 then
        insert into quorate_locks values (keys[1], own) on conflict do nothing;
      else
        insert into quorate_locks select key, own from unnest(keys) as key order by key
        on conflict do nothing;
      end if;
      get diagnostics locked = row_count;
      if own = '' then delete from quorate_locks where key = any (keys) and branch = ''; end if;
      if locked = cardinality(keys) then return own <> ''; end if;
    end if;
    select branch into holder from quorate_locks where key = any (keys) and branch <> own limit 1;
    exit when found;
    if own = ''
      or cardinality(keys) = (select count(*) from quorate_locks where key = any (keys))
    then
      return own <> '';
    end if;
  end loop;
  raise exception 'a row of % is locked by the transaction %',
    relation, coalesce(holder, 'that wrote it last') using errcode = 'lock_not_available';
end $$;
CREATE FUNCTION public.quorate_map_columns(relation regclass, layout text[], sample json) RETURNS TABLE(name text, place integer)
    LANGUAGE plpgsql STABLE
    AS $$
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
CREATE FUNCTION public.quorate_mark_locked() RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
begin
  perform setval('quorate_unlocked', 1, false);
end $$;
CREATE FUNCTION public.quorate_mark_unlocked() RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if current_setting('transaction_isolation') <> 'read committed'
    or exists (select from quorate_locks)
  then
    return;
  end if;
  begin
    -- Fails while a branch is open, because each one starts with an insert into this table.
    lock table quorate_actions in share mode nowait;
    if not exists (select from quorate_locks) then perform setval('quorate_unlocked', 1); end if;
    raise 'rolling back this block releases the table lock';
  exception when others then -- The caller's write does not depend on the result.
  end;
end $$;
CREATE FUNCTION public.quorate_missing_right(target regclass, checked text) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
declare
  missing text;
begin
  if row_security_active(target) then
    return format('%s has row-level security, which could hide rows from an undo', target);
  elsif not has_table_privilege(target, 'select') then missing := 'select';
  elsif not has_table_privilege(target, 'update') then missing := 'update';
  end if;
  if not (has_table_privilege(target, 'insert') and has_table_privilege(target, 'delete')) then
    select coalesce(missing, min(needed)) into missing from (
      select case when before is null then 'delete' when after is null then 'insert' end as needed
      from quorate_undo where branch = checked and relation = target
    ) as entries where not has_table_privilege(target, needed);
  end if;
  if missing is null then return null; end if;
  return format('undo needs a privilege: grant %s on %s to %I', missing, target, current_user);
end $$;
CREATE FUNCTION public.quorate_obstacle(relation regclass) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
declare
  found_in record;
begin
  select exists (select from pg_index where indrelid = relation and indisprimary) as has_key,
    array(
      select tgname::text from pg_trigger where tgrelid = relation and not tgisinternal
        and tgenabled in ('O', 'A') and tgname not in ('quorate_write', 'quorate_truncate')
      union all
      select rulename::text from pg_rewrite where ev_class = relation and ev_enabled in ('O', 'A')
    ) as reactions
  into found_in;
  if not found_in.has_key then
    return format('%s has no primary key, which undo needs to find its rows', relation);
  elsif found_in.reactions <> '{}' then
    return format('%s has triggers of its own or rules, which would run again during an undo: %s',
      relation, array_to_string(found_in.reactions, ', '));
  end if;
  return null;
end $$;
CREATE FUNCTION public.quorate_outdated_tables() RETURNS SETOF regclass
    LANGUAGE sql STABLE
    AS $$
  select tgrelid::regclass from pg_trigger join pg_proc on pg_proc.oid = tgfoid
  where tgname = 'quorate_write' and tgparentid = 0 and proname <> 'quorate_capture'
    and pronamespace = (select relnamespace from pg_class where oid = 'quorate_undo'::regclass)
$$;
CREATE FUNCTION public.quorate_plan_table(target regclass, undone text, first bigint, last bigint, OUT changes text, OUT steps text[], OUT total integer) RETURNS record
    LANGUAGE plpgsql
    SET enable_nestloop TO 'off'
    AS $_$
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
end $_$;
CREATE FUNCTION public.quorate_start_branch(started text) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $$
declare
  -- Unlike "perform", an assignment does not start the executor.
  writes text := set_config('quorate.catalog_writes', quorate_catalog_writes()::text, true);
begin
  insert into quorate_actions (branch, action)
  values (set_config('quorate.branch', started, true), 'undo');
end $$;
CREATE FUNCTION public.quorate_tree(relation regclass) RETURNS SETOF regclass
    LANGUAGE sql STABLE
    AS $$
  select relation union select relid from pg_partition_tree(relation)
$$;
CREATE FUNCTION public.quorate_truncate() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
  raise exception 'truncate cannot be undone: delete the rows of %', tg_relid::regclass;
end $$;
CREATE FUNCTION public.quorate_undo_backwards(undone text) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
    continue when size > 32 and not entry.starts_statement;
    begin
      perform quorate_undo_range(undone, entry.number, last);
      last := null;
      size := 0;
      failures := 0;
    exception when integrity_constraint_violation or raise_exception then
      failures := failures + 1;
      if entry.is_first or failures = 100 then raise; end if;
    end;
  end loop;
end $$;
CREATE FUNCTION public.quorate_undo_branch(undone text) RETURNS void
    LANGUAGE plpgsql
    SET "TimeZone" TO 'UTC'
    SET "DateStyle" TO 'ISO, YMD'
    SET "IntervalStyle" TO 'postgres'
    SET extra_float_digits TO '1'
    SET bytea_output TO 'hex'
    SET lc_monetary TO 'C'
    SET xmloption TO 'content'
    SET array_nulls TO 'on'
    SET jit TO 'off'
    SET lock_timeout TO '5000'
    SET search_path TO 'public', 'pg_temp'
    AS $$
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
CREATE FUNCTION public.quorate_undo_range(undone text, first bigint, last bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.quorate_undo_version() RETURNS integer
    LANGUAGE sql
    AS $$select 3$$;
CREATE FUNCTION public.quorate_violated_check(target regclass, checked text) RETURNS text
    LANGUAGE plpgsql STABLE
    SET "TimeZone" TO 'UTC'
    SET "DateStyle" TO 'ISO, YMD'
    SET "IntervalStyle" TO 'postgres'
    SET extra_float_digits TO '1'
    SET bytea_output TO 'hex'
    SET lc_monetary TO 'C'
    SET xmloption TO 'content'
    SET array_nulls TO 'on'
    AS $_$
declare
  unchecked record;
  is_violated bool;
begin
  for unchecked in
    select conname, pg_get_expr(conbin, conrelid) as condition, relname, reltype::regtype
    from pg_constraint join pg_class on pg_class.oid = conrelid
    where conrelid = target and contype = 'c' and not convalidated
      and 0 <= all (coalesce(conkey, '{}')) -- An image has no system columns.
  loop
    execute format('select exists (
      select from (
        select before_text from quorate_undo where branch = $1 and relation = $2
          and before_text is not null offset 0
      ) as entries
      where (select not (%s) from unnest(array[entries.before_text::%s]) as %I))',
      unchecked.condition, unchecked.reltype, unchecked.relname)
    into is_violated using checked, target;
    if is_violated then
      return format('it wrote a row of %s that violated the NOT VALID constraint %I: %s',
        target, unchecked.conname, 'repair that row outside the transaction');
    end if;
  end loop;
  return null;
end $_$;
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE public.items (
    id character varying(30) NOT NULL,
    data integer[],
    note integer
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
    key text NOT NULL COLLATE pg_catalog."C",
    decision text NOT NULL,
    decided_at timestamp with time zone DEFAULT now() NOT NULL
);
CREATE TABLE public.quorate_locks (
    key text NOT NULL,
    branch text NOT NULL
);
CREATE TABLE public.quorate_outbox (
    id bigint NOT NULL,
    topic text NOT NULL,
    body json NOT NULL,
    CONSTRAINT not_within_postgres_undo CHECK ((COALESCE(current_setting('quorate.branch'::text, true), ''::text) = ''::text))
);
ALTER TABLE public.quorate_outbox ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.quorate_outbox_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE public.quorate_undo (
    number bigint NOT NULL,
    branch text NOT NULL,
    relation regclass NOT NULL,
    before json,
    after json,
    before_text text,
    after_text text,
    written_at timestamp with time zone,
    layout text[]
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
INSERT INTO public.items VALUES ('done/inserted', NULL, NULL);
INSERT INTO public.items VALUES ('done/updated', NULL, NULL);
INSERT INTO public.items VALUES ('decided/inserted', NULL, NULL);
INSERT INTO public.items VALUES ('decided/updated', NULL, NULL);
INSERT INTO public.items VALUES ('aborted/inserted', NULL, NULL);
INSERT INTO public.items VALUES ('aborted/updated', NULL, NULL);
INSERT INTO public.items VALUES ('undecided/inserted', NULL, NULL);
INSERT INTO public.items VALUES ('undecided/updated', NULL, NULL);
INSERT INTO public.orders VALUES ('done');
INSERT INTO public.quorate_actions VALUES ('quorate/shop/decided~9dw25laj/main-db.1', 'hold', '{"id": "decided", "due": "2025-06-01T00:00:00.000Z", "odd": [null, 0, "a��", [["�", 1]]], "bytes": [{"data": [0, 255], "type": "Buffer"}, "AQ==", "Ag=="], "cents": "18446744073709551616", "lines": [["Käse", [-0.5, null]]], "$quorate:types": [[["cents"], "bigint"], [["due"], "Date"], [["lines", 0, 1, 1], "number", "NaN"], [["lines", 0, 1], "Set"], [["lines"], "Map"], [["bytes", 0], "Buffer"], [["bytes", 1], "Uint8Array"], [["bytes", 2], "ArrayBuffer"], [["odd", 0], "undefined"], [["odd", 1], "number", "-0"], [["odd", 2], "string", "\"a\\u0000\\ud800\""], [["odd", 3, 0, 0], "string", "\"\\u0000\""], [["odd", 3], "Object"]]}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_actions VALUES ('quorate/shop/decided~9dw25laj/undo', 'undo', NULL, '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_actions VALUES ('quorate/shop/aborted~aw8h5ug5/main-db.1', 'hold', '{"id": "aborted", "due": "2025-06-01T00:00:00.000Z", "odd": [null, 0, "a��", [["�", 1]]], "bytes": [{"data": [0, 255], "type": "Buffer"}, "AQ==", "Ag=="], "cents": "18446744073709551616", "lines": [["Käse", [-0.5, null]]], "$quorate:types": [[["cents"], "bigint"], [["due"], "Date"], [["lines", 0, 1, 1], "number", "NaN"], [["lines", 0, 1], "Set"], [["lines"], "Map"], [["bytes", 0], "Buffer"], [["bytes", 1], "Uint8Array"], [["bytes", 2], "ArrayBuffer"], [["odd", 0], "undefined"], [["odd", 1], "number", "-0"], [["odd", 2], "string", "\"a\\u0000\\ud800\""], [["odd", 3, 0, 0], "string", "\"\\u0000\""], [["odd", 3], "Object"]]}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_actions VALUES ('quorate/shop/aborted~aw8h5ug5/undo', 'undo', NULL, '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_actions VALUES ('quorate/shop/undecided~idy03h4f/undo', 'undo', NULL, '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_actions VALUES ('quorate/shop/undecided~idy03h4f/main-db.1', 'hold', '{"id": "undecided", "due": "2025-06-01T00:00:00.000Z", "odd": [null, 0, "a��", [["�", 1]]], "bytes": [{"data": [0, 255], "type": "Buffer"}, "AQ==", "Ag=="], "cents": "18446744073709551616", "lines": [["Käse", [-0.5, null]]], "$quorate:types": [[["cents"], "bigint"], [["due"], "Date"], [["lines", 0, 1, 1], "number", "NaN"], [["lines", 0, 1], "Set"], [["lines"], "Map"], [["bytes", 0], "Buffer"], [["bytes", 1], "Uint8Array"], [["bytes", 2], "ArrayBuffer"], [["odd", 0], "undefined"], [["odd", 1], "number", "-0"], [["odd", 2], "string", "\"a\\u0000\\ud800\""], [["odd", 3, 0, 0], "string", "\"\\u0000\""], [["odd", 3], "Object"]]}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('shop/done~5yjs627s', 'commit done~5yjs627s', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('shop/done', 'commit done~5yjs627s', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('shop/decided~9dw25laj', 'commit decided~9dw25laj', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('shop/decided', 'commit decided~9dw25laj', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('shop/aborted', 'abort', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('billing/saga/open/invoice/retrying', '{"input":{"cents":"18446744073709551616","due":"2025-06-01T00:00:00.000Z","lines":[["Käse",[-0.5,null]]],"bytes":[{"type":"Buffer","data":[0,255]},"AQ==","Ag=="],"odd":[null,0,"a��",[["�",1]]]},"owner":"30d47121-8fa4-4c63-96ae-0877bf28b1e4","steps":["draft","charge","mail"],"pivot":"charge","$quorate:types":[[["input","cents"],"bigint"],[["input","due"],"Date"],[["input","lines",0,1,1],"number","NaN"],[["input","lines",0,1],"Set"],[["input","lines"],"Map"],[["input","bytes",0],"Buffer"],[["input","bytes",1],"Uint8Array"],[["input","bytes",2],"ArrayBuffer"],[["input","odd",0],"undefined"],[["input","odd",1],"number","-0"],[["input","odd",2],"string","\"a\\u0000\\ud800\""],[["input","odd",3,0,0],"string","\"\\u0000\""],[["input","odd",3],"Object"]]}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('billing/saga/steps/invoice/abandoned/draft', '{"result":{"cents":"18446744073709551616","due":"2025-06-01T00:00:00.000Z","lines":[["Käse",[-0.5,null]]],"bytes":[{"type":"Buffer","data":[0,255]},"AQ==","Ag=="],"odd":[null,0,"a��",[["�",1]]]},"owner":"a99463f2-894d-4327-8ff6-1ccb4cccac01","$quorate:types":[[["result","cents"],"bigint"],[["result","due"],"Date"],[["result","lines",0,1,1],"number","NaN"],[["result","lines",0,1],"Set"],[["result","lines"],"Map"],[["result","bytes",0],"Buffer"],[["result","bytes",1],"Uint8Array"],[["result","bytes",2],"ArrayBuffer"],[["result","odd",0],"undefined"],[["result","odd",1],"number","-0"],[["result","odd",2],"string","\"a\\u0000\\ud800\""],[["result","odd",3,0,0],"string","\"\\u0000\""],[["result","odd",3],"Object"]]}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('billing/saga/steps/invoice/retrying/draft', '{"result":{"cents":"18446744073709551616","due":"2025-06-01T00:00:00.000Z","lines":[["Käse",[-0.5,null]]],"bytes":[{"type":"Buffer","data":[0,255]},"AQ==","Ag=="],"odd":[null,0,"a��",[["�",1]]]},"owner":"c6485d88-a210-4b79-8d84-6805af736165","$quorate:types":[[["result","cents"],"bigint"],[["result","due"],"Date"],[["result","lines",0,1,1],"number","NaN"],[["result","lines",0,1],"Set"],[["result","lines"],"Map"],[["result","bytes",0],"Buffer"],[["result","bytes",1],"Uint8Array"],[["result","bytes",2],"ArrayBuffer"],[["result","odd",0],"undefined"],[["result","odd",1],"number","-0"],[["result","odd",2],"string","\"a\\u0000\\ud800\""],[["result","odd",3,0,0],"string","\"\\u0000\""],[["result","odd",3],"Object"]]}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('billing/saga/steps/invoice/retrying/charge', '{"result":"7","owner":"c6485d88-a210-4b79-8d84-6805af736165","$quorate:types":[[["result"],"bigint"]]}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('billing/saga/error/invoice/retrying', '{"step":"mail","isCompensating":false,"message":"mailbox full","isStuck":false}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('billing/saga/steps/invoice/abandoned/charge', '{"kind":"abandoned","step":"charge","reason":"abandoned by an operator"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_decisions VALUES ('billing/saga/over/invoice/abandoned', '{"kind":"abandoned","step":"charge","reason":"abandoned by an operator"}', '2025-06-01 00:00:00+00');
INSERT INTO public.quorate_locks VALUES ('16389 id ["decided/inserted"]', 'quorate/shop/decided~9dw25laj/undo');
INSERT INTO public.quorate_locks VALUES ('16389 id ["decided/updated"]', 'quorate/shop/decided~9dw25laj/undo');
INSERT INTO public.quorate_locks VALUES ('16389 id ["decided/deleted"]', 'quorate/shop/decided~9dw25laj/undo');
INSERT INTO public.quorate_locks VALUES ('16389 id ["aborted/inserted"]', 'quorate/shop/aborted~aw8h5ug5/undo');
INSERT INTO public.quorate_locks VALUES ('16389 id ["aborted/updated"]', 'quorate/shop/aborted~aw8h5ug5/undo');
INSERT INTO public.quorate_locks VALUES ('16389 id ["aborted/deleted"]', 'quorate/shop/aborted~aw8h5ug5/undo');
INSERT INTO public.quorate_locks VALUES ('16389 id ["undecided/inserted"]', 'quorate/shop/undecided~idy03h4f/undo');
INSERT INTO public.quorate_locks VALUES ('16389 id ["undecided/updated"]', 'quorate/shop/undecided~idy03h4f/undo');
INSERT INTO public.quorate_locks VALUES ('16389 id ["undecided/deleted"]', 'quorate/shop/undecided~idy03h4f/undo');
INSERT INTO public.quorate_outbox OVERRIDING SYSTEM VALUE VALUES (1, 'billed', '{"cents":"18446744073709551616","due":"2025-06-01T00:00:00.000Z","lines":[["Käse",[-0.5,null]]],"bytes":[{"type":"Buffer","data":[0,255]},"AQ==","Ag=="],"odd":[null,0,"a��",[["�",1]]],"$quorate:types":[[["cents"],"bigint"],[["due"],"Date"],[["lines",0,1,1],"number","NaN"],[["lines",0,1],"Set"],[["lines"],"Map"],[["bytes",0],"Buffer"],[["bytes",1],"Uint8Array"],[["bytes",2],"ArrayBuffer"],[["odd",0],"undefined"],[["odd",1],"number","-0"],[["odd",2],"string","\"a\\u0000\\ud800\""],[["odd",3,0,0],"string","\"\\u0000\""],[["odd",3],"Object"]]}');
INSERT INTO public.quorate_outbox OVERRIDING SYSTEM VALUE VALUES (2, 'paid', '{"$quorate:value":"7","$quorate:types":[[[],"bigint"]]}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (4, 'quorate/shop/decided~9dw25laj/undo', 'public.items', NULL, '{"id":"decided/inserted","data":null}', NULL, '(decided/inserted,)', '2026-12-26 20:42:40.716378+00', '{16389,"1 character varyingid","2 integer[]data"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (5, 'quorate/shop/decided~9dw25laj/undo', 'public.items', '{"id":"decided/updated","data":[1,2]}', '{"id":"decided/updated","data":null}', '(decided/updated,"[0:1]={1,2}")', '(decided/updated,)', '2026-12-26 20:42:40.725907+00', '{16389,"1 character varyingid","2 integer[]data"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (6, 'quorate/shop/decided~9dw25laj/undo', 'public.items', '{"id":"decided/deleted","data":[1,2]}', NULL, '(decided/deleted,"[0:1]={1,2}")', NULL, '2026-12-26 20:42:40.729882+00', '{16389,"1 character varyingid","2 integer[]data"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (7, 'quorate/shop/aborted~aw8h5ug5/undo', 'public.items', NULL, '{"id":"aborted/inserted","data":null}', NULL, '(aborted/inserted,)', '2026-12-26 20:42:40.756029+00', '{16389,"1 character varyingid","2 integer[]data"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (8, 'quorate/shop/aborted~aw8h5ug5/undo', 'public.items', '{"id":"aborted/updated","data":[1,2]}', '{"id":"aborted/updated","data":null}', '(aborted/updated,"[0:1]={1,2}")', '(aborted/updated,)', '2026-12-26 20:42:40.757055+00', '{16389,"1 character varyingid","2 integer[]data"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (9, 'quorate/shop/aborted~aw8h5ug5/undo', 'public.items', '{"id":"aborted/deleted","data":[1,2]}', NULL, '(aborted/deleted,"[0:1]={1,2}")', NULL, '2026-12-26 20:42:40.757816+00', '{16389,"1 character varyingid","2 integer[]data"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (10, 'quorate/shop/undecided~idy03h4f/undo', 'public.items', NULL, '{"id":"undecided/inserted","data":null,"note":null}', NULL, '(undecided/inserted,,)', '2026-12-26 20:42:40.812364+00', '{16389,"1 character varyingid","2 integer[]data","3 integernote"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (11, 'quorate/shop/undecided~idy03h4f/undo', 'public.items', '{"id":"undecided/updated","data":[1,2],"note":null}', '{"id":"undecided/updated","data":null,"note":null}', '(undecided/updated,"[0:1]={1,2}",)', '(undecided/updated,,)', '2026-12-26 20:42:40.813998+00', '{16389,"1 character varyingid","2 integer[]data","3 integernote"}');
INSERT INTO public.quorate_undo OVERRIDING SYSTEM VALUE VALUES (12, 'quorate/shop/undecided~idy03h4f/undo', 'public.items', '{"id":"undecided/deleted","data":[1,2],"note":null}', NULL, '(undecided/deleted,"[0:1]={1,2}",)', NULL, '2026-12-26 20:42:40.81548+00', '{16389,"1 character varyingid","2 integer[]data","3 integernote"}');
SELECT pg_catalog.setval('public.quorate_outbox_id_seq', 2, true);
SELECT pg_catalog.setval('public.quorate_undo_number_seq', 12, true);
SELECT pg_catalog.setval('public.quorate_unlocked', 1, false);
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
ALTER TABLE ONLY public.quorate_outbox
    ADD CONSTRAINT quorate_outbox_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.quorate_undo
    ADD CONSTRAINT quorate_undo_pkey PRIMARY KEY (number);
CREATE INDEX quorate_actions_open ON public.quorate_actions USING btree (tried_at) WHERE (action IS NOT NULL);
CREATE INDEX quorate_locks_branch ON public.quorate_locks USING btree (branch);
CREATE INDEX quorate_undo_branch ON public.quorate_undo USING btree (branch);
CREATE TRIGGER quorate_begin AFTER INSERT ON public.quorate_actions FOR EACH STATEMENT EXECUTE FUNCTION public.quorate_begin();
CREATE TRIGGER quorate_truncate BEFORE TRUNCATE ON public.items FOR EACH STATEMENT EXECUTE FUNCTION public.quorate_truncate();
CREATE TRIGGER quorate_write AFTER INSERT OR DELETE OR UPDATE ON public.items FOR EACH ROW WHEN ((pg_sequence_last_value('public.quorate_unlocked'::regclass) IS NULL)) EXECUTE FUNCTION public.quorate_capture('16389', 'id');
ALTER TABLE public.items ENABLE ALWAYS TRIGGER quorate_write;
GRANT SELECT ON SEQUENCE public.quorate_unlocked TO PUBLIC;
SET search_path = public;
-- A dump omits prepared transactions. These have the IDs that the release gave them.
BEGIN; insert into orders values ('aborted'); PREPARE TRANSACTION 'quorate/shop/aborted~aw8h5ug5/main-db';
BEGIN; insert into orders values ('decided'); PREPARE TRANSACTION 'quorate/shop/decided~9dw25laj/main-db';
BEGIN; insert into orders values ('undecided'); PREPARE TRANSACTION 'quorate/shop/undecided~idy03h4f/main-db';
