/**
 * The triggers of a guarded table. They lock each row that a branch writes and add it to the undo
 * log, and they reject other writers of a locked row.
 *
 * A lock is a row of `quorate_locks`, so it outlasts the branch's local commit. The setting
 * `quorate.branch` names the writer's branch, and is empty for an outside writer. While the
 * sequence `quorate_unlocked` has a value, no branch is open and no row is locked, so the row
 * trigger is skipped.
 */

/** Fixes the text form of values, so that row images and lock keys do not depend on the session. */
export const IMAGE_SETTINGS: string = `set timezone to 'UTC' set datestyle to 'ISO, YMD'
set intervalstyle to 'postgres' set extra_float_digits to 1 set bytea_output to 'hex'
set lc_monetary to 'C'`;

/** Small tables are read by index too, because they may grow while a plan is cached. */
export const PLAN_SETTINGS: string = `set enable_seqscan to off set jit to off
set plan_cache_mode to force_generic_plan`;

/** An index entry holds about 2,700 bytes. Longer lock keys are hashed. */
const MAX_KEY_BYTES = 2_000;
/**
 * Maximum attempts to take a lock. An attempt is repeated if the lock was released between the
 * insert and the check.
 */
const MAX_LOCK_ATTEMPTS = 100;

export const CAPTURE_SQL: string = String.raw`
-- Returns the lock keys of a row: its primary key and its unique keys, before and after a write.
-- The labels of the table and of its primary key are arguments of the trigger, so they survive a
-- rename and a restore.
create or replace function quorate_lock_keys(
  relation oid, table_label text, key_label text, before json, after json
) returns text[] language plpgsql stable as $$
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
        if octet_length(key) > ${MAX_KEY_BYTES} then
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

-- Locks the keys for the branch "own". If that is empty, only checks that they are not locked.
-- Returns whether the write belongs to a branch.
create or replace function quorate_lock_row(relation regclass, keys text[], own text) returns bool
language plpgsql as $$
declare
  locked int;
  holder text;
begin
  for attempt in 1..${MAX_LOCK_ATTEMPTS} loop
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

-- Restores the fast path of outside writers if no row is locked and no branch is open.
create or replace function quorate_mark_unlocked() returns void language plpgsql as $$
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

-- The row trigger. It runs after the write, which has waited for any other writer of the row, so
-- it sees that writer's lock. The setting quorate.branch is "undo" during an undo.
create or replace function quorate_capture() returns trigger language plpgsql security definer
${IMAGE_SETTINGS}
${PLAN_SETTINGS} as $$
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

create or replace function quorate_truncate() returns trigger language plpgsql as $$
begin
  raise exception 'truncate cannot be undone: delete the rows of %', tg_relid::regclass;
end $$;

-- Returns a table and its partitions at all levels.
create or replace function quorate_tree(relation regclass) returns setof regclass
language sql stable as $$
  select relation union select relid from pg_partition_tree(relation)
$$;

-- Creates the triggers of a table. If they are current, takes no lock and needs no rights.
create or replace function quorate_create_triggers(relation regclass) returns void language plpgsql
${IMAGE_SETTINGS} as $$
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
`;
