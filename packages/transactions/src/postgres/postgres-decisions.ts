import { describeValue } from "@quorate/runtime/options/internal";
import type { Decisions } from "../decisions.ts";
import { insertDecision } from "../sql/insert-decision.ts";
import { TransactionsError } from "../transactions-error.ts";
import { durableCommit, PostgresBranch } from "./postgres-branch.ts";
import { codeOf, type PostgresPool, quoted } from "./postgres-client.ts";
import { qualified, withClient } from "./postgres-connections.ts";
import { validatePool } from "./postgres-driver.ts";
import { deleteOld, hasPrefix, type KeyColumn } from "./postgres-keys.ts";
import { ensureSchema } from "./postgres-schema.ts";

/** The SQL that creates the decision store's table. `start` runs it if the table is missing. */
export const DECISIONS_TABLE = `create table if not exists quorate_decisions (
  key text collate "C" primary key,
  decision text not null,
  decided_at timestamptz not null default now()
)`;

const UNIQUE_VIOLATION = "23505";
const PROGRAM_LIMIT_EXCEEDED = "54000";
/** A key of this size always fits in the index. A longer one fits only if it compresses well. */
const MAX_KEY_BYTES = 2_600;

/**
 * Creates a decision store in the table `quorate_decisions`. A participant that uses the same pool
 * commits together with the decision, which saves two disk writes.
 *
 * @throws {TransactionsError} `invalid-option` unless `pool` is a `Pool` of `pg`.
 */
export function postgresDecisions(pool: PostgresPool): Decisions {
  validatePool(pool);
  return {
    start: () =>
      ensureSchema(pool, {
        tables: { quorate_decisions: ["select", "insert", "delete"] },
        sql: DECISIONS_TABLE,
      }),
    find: (keys) => find(pool, keys),
    decide: (keys, decision) => decide(pool, keys, decision),
    commitWith: (branch) => {
      if (!(branch instanceof PostgresBranch) || branch.pool !== pool) return undefined;
      return (keys, decision) => commitWith(branch, keys, decision);
    },
    list: async (prefix) => {
      rejectNul([prefix]);
      const { rows } = await withClient(pool, "control", (client) =>
        client.query(
          `select key, extract(epoch from clock_timestamp() - decided_at) * 1000 as age
           from ${tableOf(pool)} where ${hasPrefix(keyOf(pool), prefix)}`,
        ),
      );
      return rows.map(({ key, age }) => ({ key: String(key), ageMs: Number(age) }));
    },
    remove: async (key) => {
      rejectNul([key]);
      await withClient(pool, "control", (client) =>
        client.query(`delete from ${tableOf(pool)} where key = $1`, [key]),
      );
    },
    forget: (prefix, olderThanMs) => prune(pool, prefix, olderThanMs, []),
    prune: (prefix, olderThanMs, except) => prune(pool, prefix, olderThanMs, except),
  };
}

async function find(pool: PostgresPool, keys: readonly string[]): Promise<string | undefined> {
  rejectNul(keys);
  const { rows } = await withClient(pool, "control", (client) =>
    client.query(
      `select decision from ${tableOf(pool)} where key = any($1) order by array_position($1, key)`,
      [keys],
    ),
  );
  return rows[0]?.["decision"] as string | undefined;
}

async function decide(
  pool: PostgresPool,
  keys: readonly string[],
  decision: string,
): Promise<string> {
  rejectNul([...keys, decision]);
  return insertDecision(decision, {
    insert: () =>
      withClient(pool, "control", (client, session) =>
        client.query(
          `insert into ${tableOf(pool)} (key, decision) select unnest($1::text[]), $2
         returning ${durableCommit(session)}`,
          [keys, decision],
        ),
      ),
    findEarlier: (error) => findEarlier(pool, keys, error),
  });
}

async function commitWith(
  branch: PostgresBranch,
  keys: readonly string[],
  decision: string,
): Promise<string> {
  const { pool } = branch;
  rejectNul([...keys, decision]);
  if (await branch.isReadOnly()) {
    await branch.commit();
    return decide(pool, keys, decision);
  }
  // Without parameters, the insert and the commit fit in one message.
  const rows = keys.map((key) => `(${quoted(key)}, ${quoted(decision)})`);
  try {
    await branch.commit(`insert into ${tableOf(pool)} (key, decision) values ${rows.join(", ")}`);
    return decision;
  } catch (error) {
    const earlier = await findEarlier(pool, keys, error);
    if (earlier === undefined) throw error;
    return earlier;
  }
}

/**
 * Returns the decision that made an insert fail, or throws. The insert has waited for that
 * decision's commit, so it is visible unless it has been removed since.
 */
async function findEarlier(
  pool: PostgresPool,
  keys: readonly string[],
  error: unknown,
): Promise<string | undefined> {
  const bytes = Math.max(...keys.map((key) => Buffer.byteLength(key)));
  if (codeOf(error) === PROGRAM_LIMIT_EXCEEDED && bytes > MAX_KEY_BYTES) {
    const message = `a decision's key must have at most ${MAX_KEY_BYTES} bytes, not ${bytes}`;
    throw new TransactionsError("invalid-option", message, { cause: error });
  }
  if (codeOf(error) !== UNIQUE_VIOLATION) throw error;
  return find(pool, keys);
}

async function prune(
  pool: PostgresPool,
  prefix: string,
  olderThanMs: number,
  except: readonly string[],
): Promise<void> {
  rejectNul([prefix, ...except]);
  const limit = `${quoted(String(olderThanMs))}::float8`;
  const isOld = `extract(epoch from now() - decided_at) * 1000 > ${limit}`;
  await deleteOld(pool, { ...keyOf(pool), prefix, isOld, except });
}

function rejectNul(strings: readonly string[]): void {
  const invalid = strings.find((each) => each.includes("\0"));
  if (invalid === undefined) return;
  const message = `PostgreSQL cannot store the NUL character in ${describeValue(invalid)}`;
  throw new TransactionsError("invalid-option", message);
}

function tableOf(pool: PostgresPool): string {
  return qualified(pool, "quorate_decisions");
}

function keyOf(pool: PostgresPool): KeyColumn {
  return { table: tableOf(pool), column: "key" };
}
