import type { Verdict } from "../core/coordinator.ts";
import type { Participant } from "../participant.ts";
import { actionsInDoubt, lockAction, startActions } from "./postgres-actions.ts";
import { inTransaction, PostgresBranch } from "./postgres-branch.ts";
import { codeOf, literal, type PostgresHandle, type PostgresPool } from "./postgres-client.ts";
import { withClient } from "./postgres-connections.ts";
import { postgresHandle } from "./postgres-handle.ts";
import { TransactionsError } from "../transactions-error.ts";
import { guardTable, UNDO_SCHEMA } from "./undo-sql.ts";

const NOT_IN_PREREQUISITE_STATE = "55000";

const FORGET = "select quorate_forget($1)";
/** Without waiting for the disk: what a crash brings back is in doubt again, and its decision is on record. */
const FORGET_SOON = "select set_config('synchronous_commit', 'off', true), quorate_forget($1)";

/** A database whose tables are under triggers. */
export interface PostgresUndo<Query, Pool = unknown> extends Participant<
  PostgresHandle<Query> & Pool
> {
  /**
   * Puts a table under them. It needs a primary key.
   *
   * @param table as SQL has it, such as `shop.orders`
   */
  guard(table: string): Promise<void>;
}

/**
 * A PostgreSQL database whose transactions commit at once, and are undone by what triggers have kept, if the whole is
 * rolled back. No connection waits for the others, and no prepared transactions are needed. Others read what is not
 * decided yet; what they write to the same rows is refused.
 */
export function postgresUndo<Query, Pool = unknown>(
  pool: PostgresPool<Query> & Pool,
): PostgresUndo<Query, Pool> {
  return {
    check: () => start(pool),
    guard: async (table) => {
      await start(pool);
      await withClient(pool, "completion", (client) => client.query(guardTable(table)));
    },
    begin: (name, isLast, signal) =>
      // What commits with the decision is never undone: the triggers have nothing to keep.
      UndoBranch.begin(pool, name, signal, (branch) =>
        isLast?.(branch) ? "begin" : beginUndo(name),
      ),
    handle: (use) => postgresHandle<Query, Pool>(pool, use),
    finish: (name, as, isOnRecord) => finish(pool, name, as, isOnRecord),
    inDoubt: (prefix) => actionsInDoubt(pool, prefix),
  };
}

/** Tells the triggers, and refuses to go on when somebody has undone this branch before it was there. */
function beginUndo(name: string): string {
  return `begin; insert into quorate_actions (branch, action)
    values (set_config('quorate.branch', ${literal(name)}, true), 'undo')`;
}

/** Its promise is a commit, with what it takes to undo that. */
class UndoBranch extends PostgresBranch {
  override async prepare(): Promise<void> {
    try {
      await this.commit("select quorate_require_triggers()");
    } catch (error) {
      if (codeOf(error) !== NOT_IN_PREREQUISITE_STATE) throw error;
      throw new TransactionsError("unsuitable", (error as Error).message);
    }
  }
}

async function start(pool: PostgresPool): Promise<void> {
  await startActions(pool);
  await withClient(pool, "completion", (client) => client.query(UNDO_SCHEMA));
}

/** In one transaction: so once, however often it is called. */
async function finish(
  pool: PostgresPool,
  name: string,
  as: Verdict,
  isOnRecord = false,
): Promise<void> {
  if (as === "commit") {
    const forget = isOnRecord ? FORGET_SOON : FORGET;
    await withClient(pool, "control", (client) => client.query(forget, [name]));
    return;
  }
  await inTransaction(pool, "completion", async (branch) => {
    const { client } = branch;
    if (!(await lockAction(branch, name, as))) return;
    await client.query("select quorate_undo($1)", [name]);
    await client.query(FORGET, [name]);
  });
}
