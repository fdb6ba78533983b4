/** Checks that reject a table or a branch whose writes could not be undone. */
import { IMAGE_SETTINGS } from "./undo-capture-sql.ts";

type Counter = "inserted" | "updated" | "deleted";
type Counters = Readonly<Record<string, readonly Counter[]>>;

/**
 * Creating or dropping nearly any object writes `pg_depend`, and altering a table updates one of
 * the others. These counters also change for a temporary table, which a branch may create.
 */
const GENERAL_COUNTERS: Counters = {
  pg_depend: ["inserted", "deleted"],
  pg_class: ["updated"],
  pg_attribute: ["updated"],
  pg_constraint: ["updated"],
  pg_type: ["updated"],
  pg_namespace: ["inserted", "updated", "deleted"],
};
const OTHER_COUNTERS: Counters = {
  pg_proc: ["inserted", "updated"],
  pg_trigger: ["updated"],
  pg_enum: ["inserted", "updated"],
  pg_largeobject: ["inserted", "updated"],
  pg_largeobject_metadata: ["inserted", "deleted"],
};

function sumOf(counters: Counters): string {
  const calls = Object.entries(counters).flatMap(([catalog, kinds]) =>
    kinds.map((kind) => `pg_stat_get_xact_tuples_${kind}('${catalog}'::regclass)`),
  );
  return calls.join("\n    + ");
}

export const CHECK_SQL: string = String.raw`
-- Returns why the writes to a table cannot be undone, or null if they can.
create or replace function quorate_obstacle(relation regclass) returns text
language plpgsql stable as $$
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

create or replace function quorate_guard(relation regclass) returns void language plpgsql as $$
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

-- Counts this session's writes to the system catalogs, in two groups. Within a
-- transaction the counters only grow, so a difference means DDL.
create or replace function quorate_catalog_writes() returns bigint[] language plpgsql as $$
begin
  return array[
    ${sumOf(GENERAL_COUNTERS)},
    ${sumOf(OTHER_COUNTERS)}];
end $$;

-- Starts a branch. The insert fails if the branch has already been rolled back.
create or replace function quorate_start_branch(started text) returns void language plpgsql as $$
declare
  -- Unlike "perform", an assignment does not start the executor.
  writes text := set_config('quorate.catalog_writes', quorate_catalog_writes()::text, true);
begin
  insert into quorate_actions (branch, action)
  values (set_config('quorate.branch', started, true), 'undo');
end $$;

-- Returns why the current role could not undo a branch's writes to a table, or null if it could.
create or replace function quorate_missing_right(target regclass, checked text) returns text
language plpgsql stable as $$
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

-- Returns why a NOT VALID check constraint would reject a row that a branch has replaced, or null.
create or replace function quorate_violated_check(target regclass, checked text) returns text
language plpgsql stable ${IMAGE_SETTINGS} set xmloption to 'content' set array_nulls to on as $$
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
end $$;

-- Runs before a branch commits, under the pool's role. The branch's relation locks show which
-- tables it has written.
create or replace function quorate_check_branch(checked text) returns void language plpgsql as $$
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
`;
