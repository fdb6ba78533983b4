import { type Clock, pause, systemClock } from "@quorate/runtime";
import { inTransaction } from "./postgres-branch.ts";
import type { PostgresClient, PostgresHandle, PostgresPool } from "./postgres-client.ts";
import { ensureSchema } from "./postgres-schema.ts";

/** What leaves a database after the commit of who has put it there. */
export interface OutboxMessage {
  /** Rises; the same when it is delivered again. */
  readonly id: string;
  readonly topic: string;
  readonly body: unknown;
}

export interface OutboxOptions {
  /** Sends one on, such as to a queue; the next one waits for that. What it throws, has it called again. */
  readonly deliver: (message: OutboxMessage) => Promise<unknown>;
  /**
   * Milliseconds between two looks, when there is nothing to deliver.
   *
   * @default 200
   */
  readonly lookEveryMs?: number;
  /** Told why nothing is delivered at the moment, and which message is in the way, if one is. */
  readonly onFailure?: (error: Error, message?: OutboxMessage) => void;
}

export interface Outbox {
  /** Makes the table, and begins to deliver. One process does so at a time; the others stand by. */
  start(): Promise<void>;
  /** Waits for the message under way. */
  stop(): Promise<void>;
  /**
   * Puts a message into a transaction.
   *
   * @param db that of the transaction, such as `t.orders`
   * @param body kept as JSON
   */
  put(db: PostgresHandle<unknown>, topic: string, body: unknown): Promise<void>;
}

/**
 * Made by `start`, or by your migrations. The constraint refuses work that commits before the decision, as that of
 * `postgresUndo` does: its messages would leave too early.
 */
export const OUTBOX_TABLE = `create table if not exists quorate_outbox (
  id bigint generated always as identity primary key,
  topic text not null,
  body json not null,
  constraint not_within_postgres_undo check (coalesce(current_setting('quorate.branch', true), '') = '')
)`;

const AT_ONCE = 100;
/** Of this table, until the transaction ends: of several processes, one delivers, and so in order. */
const CLAIM =
  "select pg_try_advisory_xact_lock('quorate_outbox'::regclass::oid::bigint) as is_ours";

/** Messages that leave after the commit: all of them, in order, and at least once. */
export function postgresOutbox(
  pool: PostgresPool,
  { deliver, lookEveryMs = 200, onFailure = () => {} }: OutboxOptions,
  { clock = systemClock }: { readonly clock?: Clock } = {},
): Outbox {
  const ending = new AbortController();
  let work: Promise<void> | undefined;

  /** What is delivered goes, so that one which commits late, with an early number, is not passed over. */
  const deliverSome = async ({ client }: { client: PostgresClient }): Promise<boolean> => {
    const { rows: claims } = await client.query(CLAIM);
    if (!claims[0]!["is_ours"]) return false;
    const next =
      "select id::text, topic, body from quorate_outbox order by quorate_outbox.id limit $1";
    const { rows } = await client.query(next, [AT_ONCE]);
    const delivered: string[] = [];
    for (const row of rows) {
      const message = row as unknown as OutboxMessage;
      if (ending.signal.aborted) break;
      try {
        await deliver(message);
      } catch (error) {
        onFailure(error as Error, message);
        break;
      }
      delivered.push(message.id);
    }
    await client.query("delete from quorate_outbox where id = any ($1::bigint[])", [delivered]);
    return delivered.length === AT_ONCE;
  };

  const run = async (): Promise<void> => {
    while (!ending.signal.aborted) {
      const isMore = await inTransaction(pool, "work", deliverSome).catch((error: Error) => {
        onFailure(error);
        return false;
      });
      if (!isMore) await pause(clock, lookEveryMs, [ending.signal]);
    }
  };

  return {
    start: async () => {
      await ensureSchema(pool, { tables: ["quorate_outbox"], sql: OUTBOX_TABLE });
      work ??= run();
    },
    stop: async () => {
      ending.abort();
      await work;
    },
    put: async (db, topic, body) => {
      const insert = "insert into quorate_outbox (topic, body) values ($1, $2)";
      await (db as PostgresClient).query(insert, [topic, JSON.stringify(body)]);
    },
  };
}
