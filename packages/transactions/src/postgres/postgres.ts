import { pause, systemClock } from "@quorate/runtime";
import { type ActionHandle, actionsIn, DatabaseCalls } from "../calls.ts";
import type { Verdict } from "../core/coordinator.ts";
import { isCall, type Participant, type PreparedBranch } from "../participant.ts";
import { TransactionsError } from "../transactions-error.ts";
import { actionsInDoubt, type PostgresActions, startActions, triedIn } from "./postgres-actions.ts";
import { finishStatement, PostgresBranch } from "./postgres-branch.ts";
import {
  codeOf,
  isConflict,
  type PostgresClient,
  type PostgresHandle,
  type PostgresPool,
} from "./postgres-client.ts";
import { sourceOf, withClient } from "./postgres-connections.ts";
import { validatePool } from "./postgres-driver.ts";
import { postgresHandle } from "./postgres-handle.ts";

const UNDEFINED_OBJECT = "42704";
const INSUFFICIENT_PRIVILEGE = "42501";
/** Another session is finishing the same prepared transaction. */
const BUSY = "55000";
const BUSY_RETRY_MS = 20;
const MAX_BUSY_RETRIES = 100;

/** The handle of a PostgreSQL participant: `query`, and `try` for its actions. */
export interface PostgresWork<Query, Actions extends PostgresActions<Query>>
  extends PostgresHandle<Query>, ActionHandle<Actions> {}

/**
 * Creates a participant for a PostgreSQL database, which uses `PREPARE TRANSACTION`. All processes
 * must connect as the same role, because only that role or a superuser can finish its prepared
 * transactions.
 *
 * @param pool A `Pool` of `pg`.
 * @param actions Every process with the coordinator's `name` must define an action for as long as a
 * call of it can be in doubt.
 * @throws {TransactionsError} `invalid-option`.
 */
export function postgres<
  Query,
  Actions extends PostgresActions<Query> = Record<string, never>,
  Pool = unknown,
>(
  pool: PostgresPool<Query> & Pool,
  actions?: Actions,
): Participant<PostgresWork<Query, Actions> & Pool> {
  validatePool(pool);
  const all = (actions ?? {}) as PostgresActions<unknown>;
  const calls = new DatabaseCalls(all, triedIn(pool));
  const hasActions = Object.keys(all).length > 0;
  return {
    check: async () => {
      await withClient(pool, "control", (client) => checkServer(client, hasActions));
      if (hasActions) await startActions(pool);
    },
    begin: async (name, _isLast, signal) =>
      isCall(name) ? calls.begin(name, signal) : PostgresBranch.begin(pool, name, signal),
    handle: (use) => Object.assign(postgresHandle<Query, Pool>(pool, use), actionsIn<Actions>(use)),
    finish: (name, as) => (isCall(name) ? calls.finish(name, as) : finish(pool, name, as)),
    inDoubt: async (prefix) => [
      ...(await listPrepared(pool, prefix)),
      ...(hasActions ? await actionsInDoubt(pool, prefix) : []),
    ],
    isConflict,
  };
}

/**
 * Verifies the server's settings. A participant with actions may have prepared transactions
 * disabled, because actions do not need them. Branches with queries then fail at prepare.
 */
async function checkServer(client: PostgresClient, hasActions: boolean): Promise<void> {
  const { rows } = await client.query(
    `select current_setting('max_prepared_transactions') as prepared,
            current_setting('fsync') as fsync, pg_is_in_recovery()::text as standby`,
  );
  const { prepared, fsync, standby } = rows[0] ?? {};
  const problems = [
    prepared === "0" &&
      !hasActions &&
      "max_prepared_transactions is 0 (set it to max_connections and restart the server)",
    fsync === "off" && "fsync is off, so a crash can lose prepared transactions (turn it on)",
    standby === "true" && "the server is a read-only standby (connect to the primary)",
  ].filter((problem) => problem !== false);
  if (problems.length === 0) return;
  const message = `PostgreSQL cannot be a participant: ${problems.join("; ")}`;
  throw new TransactionsError("unsuitable", message);
}

async function finish(pool: PostgresPool, name: string, as: Verdict): Promise<void> {
  if (await PostgresBranch.finishRetained(pool, name, as)) return;
  const statement = finishStatement(name, as);
  for (let retries = 0; ; retries++) {
    try {
      await withClient(pool, "control", (client) => client.query(statement));
      return;
    } catch (error) {
      const code = codeOf(error);
      if (code === UNDEFINED_OBJECT) return;
      if (code === INSUFFICIENT_PRIVILEGE) return finishAsOwner(pool, name, statement);
      if (code !== BUSY || retries === MAX_BUSY_RETRIES) throw error;
    }
    await pause(systemClock, BUSY_RETRY_MS);
  }
}

/** Finishes a transaction that another role has prepared, if this role is a member of that one. */
function finishAsOwner(pool: PostgresPool, name: string, statement: string): Promise<void> {
  const becomeOwner =
    "select set_config('role', owner, false) from pg_prepared_xacts where gid = $1";
  // After any error, the connection is closed, so the role never reaches the pool.
  return sourceOf(pool).use("control", async (client) => {
    const { rows } = await client.query("select current_setting('role') as role");
    const owners = await client.query(becomeOwner, [name]);
    if (owners.rows.length > 0) await client.query(statement);
    await client.query("select set_config('role', $1, false)", [rows[0]?.["role"]]);
  });
}

async function listPrepared(
  pool: PostgresPool,
  prefix: string,
): Promise<readonly PreparedBranch[]> {
  const { rows } = await withClient(pool, "control", (client) =>
    client.query(
      `select gid, extract(epoch from clock_timestamp() - prepared) * 1000 as age
       from pg_prepared_xacts where database = current_database() and starts_with(gid, $1)`,
      [prefix],
    ),
  );
  return rows.map(({ gid, age }) => ({ name: String(gid), ageMs: Number(age) }));
}
