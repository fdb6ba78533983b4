import { pause, systemClock } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import type { Participant } from "../participant.ts";
import { TransactionsError } from "../transactions-error.ts";
import { actionsInDoubt, lockAction, startActions } from "./postgres-actions.ts";
import { inTransaction, PostgresBranch } from "./postgres-branch.ts";
import {
  codeOf,
  isConflict,
  isServerError,
  literal,
  type PostgresClient,
  type PostgresHandle,
  type PostgresPool,
} from "./postgres-client.ts";
import { qualified, withClient } from "./postgres-connections.ts";
import { validatePool } from "./postgres-driver.ts";
import { postgresHandle } from "./postgres-handle.ts";
import { ensureSchema } from "./postgres-schema.ts";
import { DDL_LOCK_TIMEOUT_MS, guardTable, ONLINE_UNDO_SCHEMA, UNDO_VERSION } from "./undo-sql.ts";

/** Raised by the schema's functions for a table or a branch that could not be undone. */
const NOT_IN_PREREQUISITE_STATE = "55000";
const INSUFFICIENT_PRIVILEGE = "42501";
/**
 * Maximum attempts for DDL that cannot get its locks. A pause between attempts lets the blocked
 * queries run.
 */
const MAX_DDL_ATTEMPTS = 8;
const DDL_RETRY_MS = 500;

/** A PostgreSQL participant that rolls back from an undo log. */
export interface PostgresUndo<Query, Pool = unknown> extends Participant<
  PostgresHandle<Query> & Pool
> {
  /**
   * Creates the triggers that log and lock the rows of a table and its partitions. Every table that
   * transactions write must be guarded. If the triggers are current, this needs no DDL rights and
   * blocks no query.
   *
   * @param table The name as written in SQL, such as `shop.orders` or `"Order"`.
   * @throws {TransactionsError} `unsuitable` if the table has no primary key, has triggers or rules
   * of its own, belongs to Quorate, or is not owned by the pool's role. `unavailable` if it stays
   * locked.
   */
  guard(table: string): Promise<void>;
}

/**
 * Creates a PostgreSQL participant that needs no prepared transactions. A branch commits locally
 * when it is prepared, and is restored from an undo log if the transaction rolls back. Until the
 * decision, other sessions can read its rows, and their writes to those rows fail with `55P03`.
 *
 * @param pool A `Pool` of `pg`.
 * @throws {TransactionsError} `invalid-option`.
 */
export function postgresUndo<Query, Pool = unknown>(
  pool: PostgresPool<Query> & Pool,
): PostgresUndo<Query, Pool> {
  validatePool(pool);
  return {
    check: () => start(pool),
    guard: (table) => guard(pool, table),
    begin: (name, isLast, signal) =>
      UndoBranch.begin(pool, name, signal, (branch) =>
        // A branch that commits with the decision is never undone, so it needs no undo log.
        isLast?.(branch) ? "begin" : `begin; select ${call(pool, "quorate_start_branch", name)}`,
      ),
    handle: (use) => postgresHandle<Query, Pool>(pool, use),
    finish: (name, as, isOnRecord = false) =>
      as === "commit" ? discardUndoLog(pool, name, isOnRecord) : undo(pool, name),
    inDoubt: (prefix) => actionsInDoubt(pool, prefix),
    isConflict,
  };
}

/** A branch that prepares by committing, together with its undo log. */
class UndoBranch extends PostgresBranch {
  override async prepare(): Promise<void> {
    try {
      await this.commit(`select ${call(this.pool, "quorate_check_branch", this.name)}`);
    } catch (cause) {
      if (codeOf(cause) !== NOT_IN_PREREQUISITE_STATE) throw cause;
      throw new TransactionsError("unsuitable", messageOf(cause), { cause });
    }
  }
}

async function start(pool: PostgresPool): Promise<void> {
  await startActions(pool);
  const tables = { quorate_locks: ["select", "delete"], quorate_undo: ["select", "delete"] };
  const schema = { tables, isCurrent, sql: ONLINE_UNDO_SCHEMA };
  await retryWhileLocked("upgrade the undo schema", () => ensureSchema(pool, schema));
  await withClient(pool, "control", (client) => client.query("select quorate_mark_locked()"));
}

/** A newer schema counts as current, so that an older process does not downgrade it. */
async function isCurrent(client: PostgresClient): Promise<boolean> {
  const versioned = await client.query(`select from pg_catalog.pg_proc, pg_catalog.pg_class
    where proname = 'quorate_undo_version' and pronamespace = relnamespace
      and pg_class.oid = 'quorate_undo'::regclass`);
  if (versioned.rows.length === 0) return false;
  const current = await client.query(`select where quorate_undo_version() >= ${UNDO_VERSION}
    and not exists (select from quorate_outdated_tables())`);
  return current.rows.length > 0;
}

async function guard(pool: PostgresPool, table: string): Promise<void> {
  const statements = `set local lock_timeout = ${DDL_LOCK_TIMEOUT_MS}; ${guardTable(table)}`;
  await start(pool);
  try {
    await retryWhileLocked(`guard ${table}`, () =>
      withClient(pool, "completion", (client) => client.query(statements)),
    );
  } catch (cause) {
    const code = codeOf(cause);
    if (code !== NOT_IN_PREREQUISITE_STATE && code !== INSUFFICIENT_PRIVILEGE) throw cause;
    const advice =
      code === INSUFFICIENT_PRIVILEGE ? `; run \`${guardTable(table)}\` in a migration` : "";
    const message = `cannot guard ${table}: ${messageOf(cause)}${advice}`;
    throw new TransactionsError("unsuitable", message, { cause });
  }
}

async function retryWhileLocked(action: string, ddl: () => Promise<unknown>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await ddl();
      return;
    } catch (cause) {
      if (!isConflict(cause)) throw cause;
      if (attempt === MAX_DDL_ATTEMPTS) {
        const message =
          `cannot ${action}, because open or prepared transactions hold the tables; ` +
          "finish them (see pg_stat_activity and pg_prepared_xacts) and try again";
        throw new TransactionsError("unavailable", message, { cause });
      }
    }
    await pause(systemClock, DDL_RETRY_MS);
  }
}

/**
 * Commits a branch. If the decision is on record, this does not wait for the disk: a branch that a
 * crash brings back is in doubt again, and recovery commits it again.
 */
async function discardUndoLog(
  pool: PostgresPool,
  name: string,
  isOnRecord: boolean,
): Promise<void> {
  await withClient(pool, "control", (client, session) =>
    client.query(`select ${call(pool, "quorate_forget", name)}, pg_catalog.set_config(
      'synchronous_commit', '${isOnRecord ? "off" : session.durableCommit}', true)`),
  );
}

/** Restores the rows and removes the undo log atomically, so a repeated call has no effect. */
function undo(pool: PostgresPool, name: string): Promise<void> {
  return inTransaction(pool, "completion", async (branch) => {
    // The undo must see the rows of other writers that commit while it waits for a lock.
    await branch.client.query("set transaction isolation level read committed");
    // A prepared branch has a row in `quorate_actions`. Without one, there is nothing to undo.
    if (!(await lockAction(branch, name, "abort"))) return;
    try {
      await branch.client.query(
        `select ${call(pool, "quorate_undo_branch", name)}, ${call(pool, "quorate_forget", name)}`,
      );
    } catch (cause) {
      if (!isServerError(cause)) throw cause;
      throw describeFailedUndo(name, cause);
    }
  });
}

function describeFailedUndo(name: string, cause: unknown): TransactionsError {
  // For a violated constraint, the server reports the table and the key in separate fields.
  const { table, detail } = cause as { readonly table?: string; readonly detail?: string };
  const key = detail?.startsWith("Key ") ? `: ${detail.replace(/\.$/, "")}` : "";
  const message =
    `cannot undo ${name}: ${messageOf(cause)}${table ? ` (table ${table}${key})` : ""}. ` +
    "No row was changed. Recovery retries until the cause is removed; to keep the branch's " +
    "writes instead, commit it with `quorate-transactions force`";
  return new TransactionsError(isConflict(cause) ? "unavailable" : "unsuitable", message, {
    cause,
  });
}

/** Returns a call of one of the schema's functions that does not depend on `search_path`. */
function call(pool: PostgresPool, name: string, branch: string): string {
  return `${qualified(pool, name, "quorate_undo")}(${literal(branch)})`;
}
