/** Checks that reject a table or a branch whose writes could not be undone. */

/** Catalogs that also change when a temporary table is created, which a branch may do. */
const TABLE_CATALOGS = ["class", "attribute", "type", "constraint", "namespace", "sequence"];
const OTHER_CATALOGS = [
  "proc",
  "enum",
  "trigger",
  "policy",
  "description",
  "extension",
  "authid",
  "auth_members",
  "default_acl",
  "db_role_setting",
  "largeobject",
  "largeobject_metadata",
];

function countWrites(catalogs: readonly string[]): string {
  const counters = catalogs.flatMap((catalog) =>
    ["inserted", "updated", "deleted"].map(
      (kind) => `pg_stat_get_xact_tuples_${kind}('pg_${catalog}'::regclass)`,
    ),
  );
  return counters.join("\n    + ");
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
  if obstacle is not null then
    raise exception '%', obstacle using errcode = 'object_not_in_prerequisite_state';
  end if;
  perform quorate_create_triggers(relation);
end $$;

-- Counts this session's writes to the catalogs of tables, and to other catalogs. Within a
-- transaction the counters only grow, so a difference means DDL.
create or replace function quorate_catalog_writes() returns bigint[] language plpgsql as $$
begin
  return array[
    ${countWrites(TABLE_CATALOGS)},
    ${countWrites(OTHER_CATALOGS)}];
end $$;

-- Starts a branch. The insert fails if the branch has already been rolled back.
create or replace function quorate_start_branch(started text) returns void language plpgsql as $$
begin
  insert into quorate_actions (branch, action) values (started, 'undo');
  perform set_config('quorate.branch', started, true),
    set_config('quorate.catalog_writes', quorate_catalog_writes()::text, true);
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

-- Runs before a branch commits, under the pool's role. The branch's relation locks show which
-- tables it has written.
create or replace function quorate_check_branch(checked text) returns void language plpgsql
set plan_cache_mode to force_generic_plan as $$
declare
  held record;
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
      select relation::regclass, mode, relkind, relpersistence
      -- "offset 0" looks up the few locked relations instead of joining all of them.
      from pg_locks left join lateral (
        select relkind, relpersistence, relname from pg_class where oid = relation offset 0
      ) as class on true
      where pid = pg_backend_pid() and relation >= 16384
        and mode not in ('AccessShareLock', 'RowShareLock')
        and (mode <> 'RowExclusiveLock' or relkind in ('r', 'f') and relpersistence <> 't'
          and relname not in ('quorate_actions', 'quorate_locks', 'quorate_undo'))
    loop
      if held.relpersistence = 't' then has_temporary_ddl := true;
      elsif held.mode <> 'RowExclusiveLock' then has_ddl_lock := true;
      elsif exists (
        select from pg_trigger
        where tgrelid = held.relation and tgname = 'quorate_write' and tgenabled in ('O', 'A')
      ) then
        problem := coalesce(
          quorate_obstacle(held.relation), quorate_missing_right(held.relation, checked));
      else
        problem := format('%s is not guarded: call guard for it', held.relation);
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
