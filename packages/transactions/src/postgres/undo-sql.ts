import { is } from "@quorate/runtime/options/internal";
import { validate } from "../transactions-error.ts";
import { ACTIONS_TABLE } from "./postgres-actions.ts";
import { quoted } from "./postgres-client.ts";
import { CAPTURE_SQL, PLAN_SETTINGS } from "./undo-capture-sql.ts";
import { CHECK_SQL } from "./undo-check-sql.ts";
import { RESTORE_SQL } from "./undo-restore-sql.ts";

/** The value of `quorate_undo_version()`. Increase it with every change to the schema. */
export const UNDO_VERSION = 3;

/** DDL waits this long for a table, and so delays the application's queries by at most as much. */
export const DDL_LOCK_TIMEOUT_MS = 500;

/** Two sessions that create or replace the same object concurrently would fail. */
const SERIALIZE = "select pg_advisory_xact_lock(hashtext('quorate_undo'));";

const TABLES = `
${ACTIONS_TABLE};
-- "if not exists" in DDL would wait for open branches even when there is nothing to do.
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
  if not exists (
    select from pg_attribute where attrelid = 'quorate_undo'::regclass and attname = 'layout'
  ) then
    alter table quorate_undo add before_text text, add after_text text,
      add written_at timestamptz, add layout text[];
  end if;
end $$;
`;

const FUNCTIONS = `
-- While this sequence has a value, no branch is open and no row is locked, so other writers skip
-- the trigger. A change to a sequence is visible immediately and is never rolled back.
create sequence if not exists quorate_unlocked;
grant select on sequence quorate_unlocked to public;

-- Removes that value. Called at each start, because a backup may restore an outdated one.
create or replace function quorate_mark_locked() returns void
language plpgsql security definer as $$
begin
  perform setval('quorate_unlocked', 1, false);
end $$;

-- Removes that value when a branch starts. The branch's lock on quorate_actions keeps it removed.
create or replace function quorate_begin() returns trigger language plpgsql security definer as $$
begin
  if pg_sequence_last_value('quorate_unlocked') is not null then
    perform setval('quorate_unlocked', 1, false);
  end if;
  return null;
end $$;

-- Removes a branch's undo log and releases its locks.
create or replace function quorate_forget(ended text) returns void language plpgsql
${PLAN_SETTINGS} as $$
begin
  delete from quorate_undo where branch = ended;
  delete from quorate_locks where branch = ended;
  delete from quorate_actions where branch = ended;
end $$;

-- Returns the tables that have the triggers of the first schema version.
create or replace function quorate_outdated_tables() returns setof regclass
language sql stable as $$
  select tgrelid::regclass from pg_trigger join pg_proc on pg_proc.oid = tgfoid
  where tgname = 'quorate_write' and tgparentid = 0 and proname <> 'quorate_capture'
    and pronamespace = (select relnamespace from pg_class where oid = 'quorate_undo'::regclass)
$$;
${CAPTURE_SQL}${CHECK_SQL}${RESTORE_SQL}
do $$
declare
  entry regprocedure;
  outdated regclass;
begin
  -- Functions that are called from outside do not depend on the caller's search_path.
  for entry in
    select oid from pg_proc where pronamespace = quote_ident(current_schema())::regnamespace
      and proname in ('quorate_mark_locked', 'quorate_begin', 'quorate_forget', 'quorate_capture',
        'quorate_guard', 'quorate_start_branch', 'quorate_check_branch', 'quorate_undo_branch')
  loop
    execute format('alter function %s set search_path to %I, pg_temp', entry, current_schema());
  end loop;
  if not exists (
    select from pg_trigger where tgrelid = 'quorate_actions'::regclass and tgname = 'quorate_begin'
  ) then
    create trigger quorate_begin after insert on quorate_actions
      for each statement execute function quorate_begin();
  end if;
  for outdated in select quorate_outdated_tables() loop
    -- With no branch open, none can hold one table while it waits for another.
    lock table quorate_actions in share mode;
    perform quorate_create_triggers(outdated);
  end loop;
  perform quorate_mark_locked();
end $$;

create or replace function quorate_undo_version() returns int
language sql as 'select ${UNDO_VERSION}';
`;

/**
 * SQL that creates or upgrades the tables and functions of `postgresUndo` in the current schema.
 * It can be run repeatedly. Put it in a migration if the application's role has no DDL rights.
 */
export const UNDO_SCHEMA: string = `${SERIALIZE}\n${TABLES}${FUNCTIONS}`;

/**
 * Same as `UNDO_SCHEMA`, for a database under load. Its two transactions never hold the undo log
 * while they wait for a table whose writers are waiting for the undo log.
 */
export const ONLINE_UNDO_SCHEMA: string = [TABLES, FUNCTIONS]
  .map((part) => `${SERIALIZE} set local lock_timeout = ${DDL_LOCK_TIMEOUT_MS};${part}`)
  .join("commit;");

/**
 * Returns SQL that guards a table and its partitions. Run it after `UNDO_SCHEMA`. It has no effect
 * on a table whose triggers are current.
 *
 * @param table The name as written in SQL, such as `shop.orders` or `"Order"`.
 */
export function guardTable(table: string): string {
  validate.argument("table", table, is.nonEmptyString);
  return `select quorate_guard(${quoted(table)})`;
}
