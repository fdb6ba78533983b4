/**
 * Delivery of one batch of outbox messages.
 *
 * A batch is one transaction, which holds an advisory lock on the table so that only one process
 * delivers. The lock and the settings are local to the transaction, as PgBouncer's transaction mode
 * requires. Delivered rows are deleted. A cursor would skip a message that has a low ID but commits
 * late.
 */
import { type Clock, pause, withTimeout } from "@quorate/runtime";
import { deadlineOf } from "../deadline.ts";
import { decodeValue } from "../stored-value.ts";
import type { PageReader, StoredMessage } from "./outbox-pages.ts";
import { type PostgresClient, type PostgresPool, quoted } from "./postgres-client.ts";
import { qualified, sourceOf } from "./postgres-connections.ts";

/** A message of an outbox. */
export interface OutboxMessage {
  /**
   * A decimal integer that increases with each `put`. A redelivery has the same ID, but so can
   * another message after a restore, or in another database.
   */
  readonly id: string;
  /** 32 hexadecimal digits by which a receiver drops duplicates. An outbox always sets it. */
  readonly idempotencyKey?: string;
  readonly topic: string;
  readonly body: unknown;
}

/** The second argument of `deliver` and `deliverBatch`. */
export interface DeliveryContext {
  /**
   * Aborts after `deliverTimeoutMs`, or when the connection that holds the outbox's lock is lost.
   * Stop sending then, because this or another process will deliver the message again.
   */
  readonly signal: AbortSignal;
}

export interface BatchOptions {
  readonly pool: PostgresPool;
  readonly pages: PageReader;
  readonly deliver: (
    messages: readonly Required<OutboxMessage>[],
    context: DeliveryContext,
  ) => Promise<unknown>;
  /**
   * The number of messages in a call. It drops to 1 after a failure and doubles after a success, so
   * a message that always fails ends up alone, with those before it delivered.
   */
  readonly callSize: { current: number; readonly max: number };
  readonly deliverTimeoutMs: number;
  readonly clock: Clock;
  /** Ends the batch after the call in flight. */
  readonly stopping: AbortSignal;
}

export interface BatchResult {
  readonly delivered: number;
  /** The batch ended at one of its limits, so more messages may be waiting. */
  readonly isFull: boolean;
  readonly failure?: { readonly error: unknown; readonly messages: readonly OutboxMessage[] };
}

/** No further delivery starts after this time, so a lost connection causes few redeliveries. */
const MAX_BATCH_MS = 1_000;
/** During a slow delivery, a query at this interval keeps the transaction from being idle. */
const HEARTBEAT_MS = 1_000;
/** The server releases the lock of a frozen process this long after `deliverTimeoutMs`. */
const TAKEOVER_MARGIN_MS = 10_000;
/** Timeout for getting a connection, and for each query. */
const QUERY_TIMEOUT_MS = 30_000;

/**
 * Delivers the oldest messages, up to the first failure. Does nothing if another process holds the
 * lock.
 *
 * @throws If the database fails. Messages of this batch may then be delivered again.
 */
export async function deliverBatch(options: BatchOptions): Promise<BatchResult> {
  const { pool, clock, stopping } = options;
  const deadline = deadlineOf(clock, QUERY_TIMEOUT_MS);
  const waiting = new AbortController();
  const stopWaiting = (): void => waiting.abort();
  stopping.addEventListener("abort", stopWaiting);
  const lease = await deadline("the outbox's pool", () =>
    sourceOf(pool).acquire("work", waiting.signal),
  ).finally(() => {
    stopping.removeEventListener("abort", stopWaiting);
    stopWaiting();
  });
  const client: PostgresClient = {
    query: (...args) => deadline("the outbox's database", () => lease.connection.query(...args)),
  };
  try {
    const hasLock = await beginAndLock(client, options);
    if (!hasLock) options.pages.forget();
    const result = hasLock ? await deliverOldest(client, options) : { delivered: 0, isFull: false };
    await client.query("commit");
    lease.release(false);
    return result;
  } catch (error) {
    options.pages.forget();
    lease.release(true);
    throw error;
  }
}

/**
 * Begins the transaction, and returns whether it got the lock. The lock's key is the table's OID in
 * every release, so old and new processes exclude each other. Under read committed, the next query
 * takes a new snapshot, and so omits the rows that the lock's previous holder has deleted.
 */
async function beginAndLock(client: PostgresClient, options: BatchOptions): Promise<boolean> {
  const table = quoted(qualified(options.pool, "quorate_outbox"));
  const idleMs = Math.ceil(options.deliverTimeoutMs) + TAKEOVER_MARGIN_MS;
  // `transaction_timeout` exists from PostgreSQL 17.
  const results = await client.query(
    `begin isolation level read committed;
     set local idle_in_transaction_session_timeout = ${idleMs};
     select set_config('transaction_timeout', '0', true)
       where current_setting('transaction_timeout', true) is not null;
     select where pg_try_advisory_xact_lock(${table}::regclass::oid::bigint)`,
  );
  return [results].flat().at(-1)?.rows.length === 1;
}

async function deliverOldest(client: PostgresClient, options: BatchOptions): Promise<BatchResult> {
  const { pool, pages, callSize, clock, stopping } = options;
  const { messages, isFull } = await pages.read(client);
  const untilMs = clock.now() + MAX_BATCH_MS;
  const ids: string[] = [];
  let failure: BatchResult["failure"];
  while (ids.length < messages.length && !failure && !stopping.aborted && clock.now() <= untilMs) {
    const call = messages.slice(ids.length, ids.length + callSize.current);
    failure = await deliverCall(client, call, options);
    callSize.current = failure ? 1 : Math.min(2 * callSize.current, callSize.max);
    if (!failure) ids.push(...call.map(({ id }) => id));
  }
  if (ids.length > 0) {
    const table = qualified(pool, "quorate_outbox");
    await client.query(`delete from ${table} where id = any ($1::bigint[])`, [ids]);
  }
  if (ids.length === messages.length) pages.forget();
  if (failure) return { delivered: ids.length, isFull: false, failure };
  return { delivered: ids.length, isFull: isFull || ids.length < messages.length };
}

/** @throws If the connection is lost, but only once `deliver` has returned or timed out. */
async function deliverCall(
  client: PostgresClient,
  stored: readonly StoredMessage[],
  { deliver, deliverTimeoutMs, clock }: BatchOptions,
): Promise<BatchResult["failure"]> {
  const controller = new AbortController();
  let messages: readonly Required<OutboxMessage>[] = stored;
  let isSettled = false;
  const delivery = withTimeout(clock, deliverTimeoutMs, new AbortController(), async (timeout) => {
    timeout.addEventListener("abort", () => controller.abort(timeout.reason));
    messages = stored.map((message) => ({ ...message, body: decodeValue(message.body) }));
    await deliver([...messages], { signal: controller.signal });
  })
    .then(
      () => undefined,
      (error: unknown) => ({ error, messages }),
    )
    .finally(() => (isSettled = true));
  for (;;) {
    await pause(clock, HEARTBEAT_MS, [], delivery);
    if (isSettled) return delivery;
    try {
      await client.query("select");
    } catch (error) {
      controller.abort(error);
      await delivery;
      throw error;
    }
  }
}
