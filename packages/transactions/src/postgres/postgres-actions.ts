/** Actions (try, confirm, cancel) on PostgreSQL, and their records in `quorate_actions`. */
import type { Action, Tried, TriedStore } from "../calls.ts";
import type { Verdict } from "../core/coordinator.ts";
import type { PreparedBranch } from "../participant.ts";
import { pruneTombstonesIfDue, TOMBSTONE_MS } from "../pruning.ts";
import { inTransaction, type PostgresBranch } from "./postgres-branch.ts";
import {
  isServerError,
  literal,
  type PostgresHandle,
  type PostgresPool,
} from "./postgres-client.ts";
import { qualified, withClient } from "./postgres-connections.ts";
import { postgresHandle } from "./postgres-handle.ts";
import { deleteOld } from "./postgres-keys.ts";
import { ensureSchema } from "./postgres-schema.ts";

/** An action on a PostgreSQL database. */
export type PostgresAction<Query, Input, Result> = Action<PostgresHandle<Query>, Input, Result>;

/**
 * Returns `action` unchanged. TypeScript infers the type of `db` from the pool, and the types of
 * the input and the result from `try`.
 */
export function postgresAction<Query, Input, Result, Pool = unknown>(
  _pool: PostgresPool<Query> & Pool,
  action: Action<PostgresHandle<Query> & NoInfer<Pool>, Input, Result>,
): PostgresAction<Query, Input, Result> {
  return action;
}

/** Actions by name. Each has its own input type. */
export type PostgresActions<Query> = Readonly<Record<string, PostgresAction<Query, any, unknown>>>;

/** The SQL that creates the table for actions. `start` runs it if the table is missing. */
export const ACTIONS_TABLE = `create table if not exists quorate_actions (
  branch text primary key,
  action text,
  input jsonb,
  tried_at timestamptz not null default now()
)`;

/**
 * The SQL that creates an optional index on `quorate_actions`, with which recovery does not read
 * the records of cancelled actions. `start` runs it if the role owns the table.
 */
export const ACTIONS_INDEX = `create index if not exists quorate_actions_open
  on quorate_actions (tried_at) where action is not null`;

/** A tombstone is a row without an action. */
const IS_OLD_TOMBSTONE = `action is null and tried_at < now() - interval '${TOMBSTONE_MS} ms'`;
/** Creating the index blocks writes, so it is postponed to the next start if it has to wait. */
const INDEX_LOCK_TIMEOUT_MS = 200;

const CAN_ADD_INDEX = `select from pg_catalog.pg_class
  where oid = $1::regclass and pg_has_role(relowner, 'usage')
    and has_schema_privilege(relnamespace, 'create')
    and to_regclass(relnamespace::regnamespace || '.quorate_actions_open') is null`;

/** Creates the table and its index if they are missing. */
export async function startActions(pool: PostgresPool): Promise<void> {
  const sql = `${ACTIONS_TABLE}; ${ACTIONS_INDEX}`;
  // Locking a row needs `update`.
  const tables = { quorate_actions: ["select", "insert", "update", "delete"] };
  await ensureSchema(pool, { tables, sql });
  await withClient(pool, "completion", async (client) => {
    const { rows } = await client.query(CAN_ADD_INDEX, [tableOf(pool)]);
    const addIndex = `set local lock_timeout = ${INDEX_LOCK_TIMEOUT_MS}; ${ACTIONS_INDEX}`;
    if (rows.length > 0) await client.query(addIndex).catch(ignoreServerError);
  });
}

/** Returns the store of the actions that were tried. */
export function triedIn(pool: PostgresPool): TriedStore<PostgresHandle<unknown>> {
  const branches = new WeakMap<PostgresHandle<unknown>, PostgresBranch>();
  const handleOf = (branch: PostgresBranch): PostgresHandle<unknown> => {
    const db = postgresHandle(pool, (work) => work(branch));
    branches.set(db, branch);
    return db;
  };
  const branchOf = (db: PostgresHandle<unknown>): PostgresBranch => branches.get(db)!;
  return {
    inTransaction: (work, purpose, signal) =>
      inTransaction(
        pool,
        purpose,
        async (branch) => {
          try {
            return await work(handleOf(branch));
          } finally {
            await branch.inner.drained();
          }
        },
        signal,
      ),
    // The setting lasts until the `try` commits, and makes an outbox reject its messages.
    insert: (db, name, action, input) =>
      branchOf(db).client.query(
        `insert into ${tableOf(pool)} (branch, action, input) values ($1, $2, $3)
         returning pg_catalog.set_config('quorate.try', 'on', true)`,
        [name, action, input],
      ),
    lock: (db, name, as) => lockAction(branchOf(db), name, as),
    remove: (db, name) =>
      branchOf(db).queryAsPool(`delete from ${tableOf(pool)} where branch = ${literal(name)}`),
  };
}

/**
 * Locks and returns the record of a prepared branch, if there is one. Otherwise, an abort leaves a
 * tombstone, so that a late attempt to insert the branch's record fails on the primary key.
 */
export async function lockAction(
  { pool, client }: PostgresBranch,
  name: string,
  as: Verdict,
): Promise<Tried | undefined> {
  const table = tableOf(pool);
  if (as === "abort") {
    await client.query(`insert into ${table} (branch) values ($1) on conflict do nothing`, [name]);
  }
  // As text, because the application may have replaced the driver's parser for JSON.
  const lock = `select action, input::text from ${table} where branch = $1 for update`;
  const { rows } = await client.query(lock, [name]);
  const { action, input } = rows[0] ?? {};
  if (typeof action !== "string") return undefined;
  return { action, input: typeof input === "string" ? JSON.parse(input) : null };
}

/** Lists the prepared branches in `quorate_actions`, and starts pruning tombstones when due. */
export async function actionsInDoubt(
  pool: PostgresPool,
  prefix: string,
): Promise<readonly PreparedBranch[]> {
  const { rows } = await withClient(pool, "control", (client) =>
    client.query(
      `select branch, extract(epoch from clock_timestamp() - tried_at) * 1000 as age
       from ${tableOf(pool)} where action is not null and starts_with(branch, $1)`,
      [prefix],
    ),
  );
  pruneTombstonesIfDue(pool, () => deleteOldTombstones(pool));
  return rows.map(({ branch, age }) => ({ name: String(branch), ageMs: Number(age) }));
}

async function deleteOldTombstones(pool: PostgresPool): Promise<void> {
  const key = { table: tableOf(pool), column: "branch" };
  await deleteOld(pool, { ...key, prefix: "", isOld: IS_OLD_TOMBSTONE });
}

/** Maintenance is optional: a role without the right to perform it must still work. */
function ignoreServerError(error: unknown): undefined {
  if (!isServerError(error)) throw error;
}

function tableOf(pool: PostgresPool): string {
  return qualified(pool, "quorate_actions");
}
