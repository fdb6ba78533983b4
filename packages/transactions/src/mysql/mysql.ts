import { pause, systemClock } from "@quorate/runtime";
import { type ActionHandle, actionsIn, DatabaseCalls } from "../calls.ts";
import type { Verdict } from "../core/coordinator.ts";
import { isCall, type Participant, type PreparedBranch } from "../participant.ts";
import type { TransactionsError } from "../transactions-error.ts";
import { check } from "./check.ts";
import { actionsInDoubt, type MysqlActions, startActions, triedIn } from "./mysql-actions.ts";
import { handleIn, MysqlBranch, type TransactionStatements } from "./mysql-branch.ts";
import {
  isConflict,
  type MysqlConnection,
  type MysqlHandle,
  type MysqlPool,
  requirePool,
  rowsOf,
} from "./mysql-client.ts";
import { withConnection } from "./mysql-connections.ts";
import { whereAndWhen, type Xid, xidFrom, xidOf } from "./xid.ts";

/** No such transaction, or one that the session which prepared it has not let go. */
const UNKNOWN_XID = "ER_XAER_NOTA";
/** MariaDB's answer for a branch that has only read, once its session has ended. */
const HAD_NOTHING = "ER_XA_RBROLLBACK";
/** A session that was closed lets go within milliseconds: it is asked again after 1 ms, 2 ms and so on up to this. */
const LONGEST_WAIT_MS = 512;

/** A database with actions. */
export interface MysqlWork<Query, Execute, Actions extends MysqlActions<Query, Execute>>
  extends MysqlHandle<Query, Execute>, ActionHandle<Actions> {}

/**
 * A MySQL or MariaDB database as a participant, by XA. All processes of the name use the same database of the server:
 * they find what was left behind by it.
 *
 * @param actions the same in all processes of the name, as long as one of them may be under way
 */
export function mysql<
  Query,
  Execute,
  Actions extends MysqlActions<Query, Execute> = Record<string, never>,
>(
  pool: MysqlPool<Query, Execute>,
  actions?: Actions,
): Participant<MysqlWork<Query, Execute, Actions>> {
  requirePool(pool, "mysql()");
  const all = (actions ?? {}) as MysqlActions<unknown, unknown>;
  const hasActions = Object.keys(all).length > 0;
  const calls = new DatabaseCalls(all, triedIn(pool));
  /** A server that can promise nothing by XA can do actions; queries are refused then. */
  let unsuitable: TransactionsError | undefined;
  return {
    check: () =>
      withConnection(pool, "control", async (connection) => {
        unsuitable = await check(connection);
        if (unsuitable && !hasActions) throw unsuitable;
        if (hasActions) await startActions(connection);
      }),
    begin: async (name, _isLast, signal) => {
      if (isCall(name)) return calls.begin(name, signal);
      if (unsuitable) throw unsuitable;
      return MysqlBranch.begin(pool, (connection) => byXa(connection, name), signal);
    },
    handle: (use) => ({ ...handleIn<Query, Execute>(use), ...actionsIn<Actions>(use) }),
    finish: (name, as) =>
      isCall(name)
        ? calls.finish(name, as)
        : withConnection(pool, "control", (connection) => finish(connection, name, as)),
    isConflict,
    inDoubt: (prefix) =>
      withConnection(pool, "control", async (connection) => {
        const prepared = await preparedIn(connection);
        return [
          ...prepared.filter(({ name }) => name.startsWith(prefix)),
          ...(hasActions ? await actionsInDoubt(connection, prefix) : []),
        ];
      }),
  };
}

/** An XA transaction, which can be prepared. */
async function byXa(connection: MysqlConnection, name: string): Promise<TransactionStatements> {
  const { nowMs, database } = await whereAndWhen(connection);
  // Rounded up: none seems older than it is.
  const xid = xidOf({ name, database, beganS: Math.ceil(nowMs / 1_000) });
  return {
    ...{ begin: `xa start ${xid}`, end: `xa end ${xid}`, prepare: `xa prepare ${xid}` },
    ...{ commit: `xa commit ${xid} one phase`, rollback: `xa rollback ${xid}` },
  };
}

async function preparedIn(connection: MysqlConnection): Promise<readonly (PreparedBranch & Xid)[]> {
  const { nowMs, database } = await whereAndWhen(connection);
  const xids = (await rowsOf(connection, "xa recover")).map((row) => xidFrom(row, database));
  return xids
    .filter((xid) => xid !== undefined)
    .map((xid) => ({ ...xid, ageMs: Math.max(0, nowMs - xid.beganS * 1_000) }));
}

async function finish(connection: MysqlConnection, name: string, as: Verdict): Promise<void> {
  for (let waitMs = 1; ; waitMs *= 2) {
    const found = (await preparedIn(connection)).find((each) => each.name === name);
    if (!found) return;
    try {
      await connection.query(`xa ${as === "commit" ? "commit" : "rollback"} ${xidOf(found)}`);
      return;
    } catch (error) {
      const { code } = error as { readonly code?: string };
      if (code === HAD_NOTHING) return;
      if (code !== UNKNOWN_XID) throw error;
      if (waitMs > LONGEST_WAIT_MS) {
        const message = `${name} can be ended once the session that has prepared it is closed`;
        throw new Error(message, { cause: error });
      }
    }
    await pause(systemClock, waitMs, []);
  }
}
