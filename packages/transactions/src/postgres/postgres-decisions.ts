import type { Decisions } from "../decisions.ts";
import {
  codeOf,
  isCreatedMeanwhile,
  PostgresBranch,
  type PostgresClient,
  type PostgresPool,
  quoted,
  withClient,
} from "./postgres-client.ts";

/** Made by `start`, or by your migrations. */
export const DECISIONS_TABLE = `create table if not exists quorate_decisions (
  key text primary key,
  decision text not null,
  decided_at timestamptz not null default now()
)`;

const UNIQUE_VIOLATION = "23505";

const INSERT = `insert into quorate_decisions (key, decision) select unnest($1::text[]), $2`;

/**
 * Decisions in a table of a PostgreSQL database. A participant in the same pool commits together with the decision,
 * which saves two writes to the disk.
 */
export function postgresDecisions(pool: PostgresPool): Decisions {
  const find: Decisions["find"] = (keys) => withClient(pool, (client) => found(client, keys));
  return {
    start: async () => {
      await withClient(pool, (client) => client.query(DECISIONS_TABLE)).catch((error: unknown) => {
        if (!isCreatedMeanwhile(error)) throw error;
      });
    },
    find,
    decide: async (keys, decision) => {
      try {
        await withClient(pool, (client) => client.query(INSERT, [keys, decision]));
        return decision;
      } catch (error) {
        return earlier(error, keys, find);
      }
    },
    commitWith: (branch) => {
      if (!(branch instanceof PostgresBranch) || branch.pool !== pool) return undefined;
      return async (keys, decision) => {
        try {
          await branch.end(`${inserting(keys, decision)}; commit`, "COMMIT");
          return decision;
        } catch (error) {
          return earlier(error, keys, find);
        }
      };
    },
    list: (prefix) =>
      withClient(pool, async (client) => {
        const { rows } = await client.query(
          `select key, extract(epoch from clock_timestamp() - decided_at) * 1000 as age
           from quorate_decisions where key >= $1 and starts_with(key, $1)`,
          [prefix],
        );
        return rows.map(({ key, age }) => ({ key: String(key), ageMs: Number(age) }));
      }),
    remove: async (key) => {
      const gone = "delete from quorate_decisions where key = $1";
      await withClient(pool, (client) => client.query(gone, [key]));
    },
    forget: async (prefix, olderThanMs) => {
      const old = `delete from quorate_decisions
        where starts_with(key, $1) and decided_at < now() - $2 * interval '1 ms'`;
      await withClient(pool, (client) => client.query(old, [prefix, olderThanMs]));
    },
  };
}

/** The same without parameters, so that it can travel with the commit. */
function inserting(keys: readonly string[], decision: string): string {
  const rows = keys.map((key) => `(${quoted(key)}, ${quoted(decision)})`);
  return `insert into quorate_decisions (key, decision) values ${rows.join(", ")}`;
}

/** The insert has waited for the transaction that wrote the other one, so that one can be read now. */
async function earlier(
  error: unknown,
  keys: readonly string[],
  find: Decisions["find"],
): Promise<string> {
  if (codeOf(error) !== UNIQUE_VIOLATION) throw error;
  const decision = await find(keys);
  if (decision === undefined) throw error;
  return decision;
}

async function found(client: PostgresClient, keys: readonly string[]): Promise<string | undefined> {
  const { rows } = await client.query(
    `select decision from quorate_decisions where key = any($1) order by array_position($1, key)`,
    [keys],
  );
  return rows[0]?.["decision"] as string | undefined;
}
