import { Backoff, type Clock, pause, systemClock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import {
  describeValue,
  is,
  messageOf,
  type OptionRules,
  required,
} from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { failureReporter } from "../failure-reporter.ts";
import { decodeValue, encodeValue } from "../stored-value.ts";
import { validate } from "../transactions-error.ts";
import {
  type BatchOptions,
  type BatchResult,
  deliverBatch,
  type DeliveryContext,
  type OutboxMessage,
} from "./outbox-batch.ts";
import { describeOutbox, type OutboxMetrics } from "./outbox-metrics.ts";
import { PageReader, readMessages, type StoredMessage } from "./outbox-pages.ts";
import { putMessage } from "./outbox-put.ts";
import type { PostgresHandle, PostgresPool } from "./postgres-client.ts";
import { qualified, withClient } from "./postgres-connections.ts";
import { validatePool } from "./postgres-driver.ts";
import { ensureSchema } from "./postgres-schema.ts";

/** Options for `postgresOutbox`. */
export interface OutboxOptions<Message = OutboxMessage> {
  /**
   * Sends one message, for example to a queue. The next message waits until it resolves. If it
   * throws or times out, the same message is retried with exponential backoff of up to 10 s.
   */
  readonly deliver: (message: Message, context: DeliveryContext) => Promise<unknown>;
  /**
   * Timeout for one call of `deliver`, in ms. At most one day.
   *
   * @default 60_000
   */
  readonly deliverTimeoutMs?: number;
  /**
   * Time between two polls while there is nothing to deliver, in ms.
   *
   * @default 200
   */
  readonly pollIntervalMs?: number;
  /**
   * Called when `deliver` fails, with the message, and when the database fails, without one. By
   * default, a process warning is emitted at most once a minute.
   */
  readonly onFailure?: (error: Error, message?: OutboxMessage) => void;
}

/** Options for `postgresOutbox`, with a receiver that takes several messages at once. */
export interface BatchOutboxOptions extends Omit<OutboxOptions, "deliver"> {
  /**
   * Sends the oldest messages, which are in order. Resolve once all are delivered. If it throws or
   * times out, they are retried in smaller batches, until one that keeps failing is alone.
   * `onFailure` receives a message only then.
   */
  readonly deliverBatch: (
    messages: readonly Required<OutboxMessage>[],
    context: DeliveryContext,
  ) => Promise<unknown>;
  /**
   * Limit for the messages in one call, from 1 to 10,000. A batch also ends with the message that
   * brings its bodies to 1 MiB.
   *
   * @default 100
   */
  readonly maxBatchMessages?: number;
}

type AnyOptions = OutboxOptions<Required<OutboxMessage>> | BatchOutboxOptions;

/** A transactional outbox. Messages are stored by a transaction and delivered after its commit. */
export interface Outbox extends AsyncDisposable {
  /**
   * Creates the table if it is missing, and starts delivering. One process delivers at a time, and
   * the others stand by. It can be called again after `stop`.
   *
   * @throws {TransactionsError} `unsuitable`, if the table is missing and cannot be created, or
   * if the role lacks `select` or `delete` on it.
   */
  start(): Promise<void>;
  /** Stops delivering. Waits for the call in flight, for up to `deliverTimeoutMs`. */
  stop(): Promise<void>;
  /**
   * Stores a message in a transaction.
   *
   * @param db The transaction's handle, such as `t.orders`, or a client in your own transaction.
   * A transaction of Drizzle, TypeORM or Prisma also works; for Prisma, pass the argument of the
   * transaction's callback.
   * @param body JSON, or another value that can be stored, such as a Date, Map or BigInt.
   * @throws {TransactionsError} `invalid-option`, also if `db` is not in a transaction, as with a
   * pool, or belongs to an action's `try`, which commits before its transaction is decided.
   */
  put(
    db:
      | PostgresHandle<unknown>
      | { readonly $executeRawUnsafe: unknown }
      | { readonly raw: { readonly sql: unknown } },
    topic: string,
    body: unknown,
  ): Promise<void>;
  /**
   * Returns the oldest undelivered messages. If delivery is stuck, the first one blocks it.
   *
   * @param limit From 1 to 10,000. The default is 100.
   */
  pending(limit?: number): Promise<readonly OutboxMessage[]>;
  /**
   * Deletes a message that cannot be delivered, and returns whether it existed. `true` does not
   * mean that it was withdrawn: a batch that has already read the message may have delivered it,
   * or may still do so. No later batch delivers it.
   */
  remove(id: string): Promise<boolean>;
  /** Does not contact the database. */
  metrics(): OutboxMetrics;
}

/**
 * The SQL that creates the outbox's table. Its constraint rejects messages from `postgresUndo`
 * branches, which commit before the decision and would have their messages delivered too early.
 */
export const OUTBOX_TABLE = `create table if not exists quorate_outbox (
  id bigint generated always as identity primary key,
  topic text not null,
  body json not null,
  nonce text default random()::text,
  constraint not_within_postgres_undo check (coalesce(current_setting('quorate.branch', true), '') = '')
)`;

/**
 * The SQL that adds `nonce` to a table of an earlier release. It checks for the column first,
 * because `alter table` locks the table even if it changes nothing.
 */
export const OUTBOX_NONCE = `do $$ begin
  if not exists (select from pg_attribute where attrelid = 'quorate_outbox'::regclass and attname = 'nonce') then
    alter table quorate_outbox add nonce text, alter nonce set default random()::text;
  end if;
end $$`;

const LIMIT = is.integer({ min: 1, max: 10_000 });
const COMMON_RULES = {
  deliverTimeoutMs: is.number({ min: 1, max: 86_400_000 }),
  pollIntervalMs: is.number({ min: 0 }),
  onFailure: is.function,
};
const RULES: OptionRules<OutboxOptions<Required<OutboxMessage>>> = {
  deliver: required(is.function),
  ...COMMON_RULES,
};
const BATCH_RULES: OptionRules<BatchOutboxOptions> = {
  deliverBatch: required(is.function),
  maxBatchMessages: LIMIT,
  ...COMMON_RULES,
};
const MESSAGE_ID = {
  expected: "the id of a message, which is a string of digits",
  accepts: (value: unknown) => typeof value === "string" && /^\d{1,19}$/.test(value),
};
const MAX_BACKOFF_MS = 10_000;
const PAGE_MESSAGES = 100;

/** Creates an outbox that delivers several messages in each call. */
export function postgresOutbox(
  pool: PostgresPool,
  options: BatchOutboxOptions,
  dependencies?: { readonly clock?: Clock },
): Outbox;
/**
 * Creates an outbox in the pool's database. Every message of a committed transaction is delivered
 * at least once, and those of one transaction in order.
 *
 * @throws {TransactionsError} `invalid-option`.
 */
export function postgresOutbox(
  pool: PostgresPool,
  options: OutboxOptions<Required<OutboxMessage>>,
  dependencies?: { readonly clock?: Clock },
): Outbox;
export function postgresOutbox(
  pool: PostgresPool,
  options: AnyOptions,
  dependencies?: { readonly clock?: Clock },
): Outbox {
  validatePool(pool);
  const { clock = systemClock } = validate.options("postgresOutbox", dependencies, {
    clock: is.clock(),
  });
  const loop = new DeliveryLoop(pool, checkOptions(options), clock);
  return {
    start: () => loop.start(),
    stop: () => loop.stop(),
    metrics: () => loop.metrics(),
    [Symbol.asyncDispose]: () => loop.stop(),
    put: async (db, topic, body) => {
      validate.argument("topic", topic, is.string);
      const stored = encodeValue(body, "the body of an outbox message");
      await putMessage(db, qualified(pool, "quorate_outbox"), topic, stored);
    },
    pending: async (limit = 100) => {
      validate.argument("limit", limit, LIMIT);
      const rows = await withClient(pool, "control", (client) => readMessages(pool, client, limit));
      return rows.map(decodeIfPossible);
    },
    remove: async (id) => {
      validate.argument("id", id, MESSAGE_ID);
      const { rows } = await withClient(pool, "completion", (client) => {
        const table = qualified(pool, "quorate_outbox");
        return client.query(`delete from ${table} where id = $1 returning id`, [id]);
      });
      return rows.length > 0;
    },
  };
}

/** The options of both kinds of outbox, in one form. */
interface Settings {
  readonly options: Omit<OutboxOptions, "deliver">;
  readonly deliver: BatchOptions["deliver"];
  /** Maximum number of messages that one transaction reads. */
  readonly pageMessages: number;
  /** Maximum number of messages in one call of `deliver`. */
  readonly callMessages: number;
}

/** `deliver` becomes a `deliverBatch` that receives one message at a time. */
function checkOptions(given: AnyOptions): Settings {
  const { deliver: single, deliverBatch: several } = Object(given) as Record<string, unknown>;
  if (single === undefined && several !== undefined) {
    const options = validate.options("postgresOutbox", given as BatchOutboxOptions, BATCH_RULES);
    const { deliverBatch: deliver, maxBatchMessages = PAGE_MESSAGES } = options;
    return { options, deliver, pageMessages: maxBatchMessages, callMessages: maxBatchMessages };
  }
  const options = validate.options(
    "postgresOutbox",
    given as OutboxOptions<Required<OutboxMessage>>,
    RULES,
  );
  const { deliver: deliverOne } = options;
  const deliver: Settings["deliver"] = ([message], context) => deliverOne(message!, context);
  return { options, deliver, pageMessages: PAGE_MESSAGES, callMessages: 1 };
}

/** A body that cannot be decoded stays JSON text, so that its message can be seen and removed. */
function decodeIfPossible(message: StoredMessage): OutboxMessage {
  try {
    return { ...message, body: decodeValue(message.body) };
  } catch {
    return message;
  }
}

/**
 * Creates the table if it is missing. An existing table without `nonce` only causes a warning:
 * `alter table` would wait for the open transactions, and block every `put` in the meantime.
 */
async function ensureTable(pool: PostgresPool): Promise<void> {
  // A role that only delivers needs no `insert`.
  await ensureSchema(pool, { tables: { quorate_outbox: ["select", "delete"] }, sql: OUTBOX_TABLE });
  const table = qualified(pool, "quorate_outbox");
  const findNonce = "select from pg_attribute where attrelid = $1::regclass and attname = 'nonce'";
  const { rows } = await withClient(pool, "control", (client) => client.query(findNonce, [table]));
  if (rows.length > 0) return;
  emitWarning(
    "QUORATE_OUTBOX_NONCE",
    "after a restore, an outbox message can get the id of an earlier one, and its idempotencyKey " +
      "too if their contents are equal. Drop duplicates by idempotencyKey, and run: " +
      `alter table ${table} add nonce text, alter nonce set default random()::text`,
  );
}

/**
 * Delivers batches between `start` and `stop`. Each `start` after a `stop` creates a run, which
 * waits for the previous one to finish, so at most one run delivers at a time.
 */
class DeliveryLoop {
  readonly #batch: Omit<BatchOptions, "stopping">;
  readonly #pollIntervalMs: number;
  readonly #report: (error: unknown, message?: OutboxMessage) => void;
  /** Limits its warnings separately, so that they do not hide the one that names a message. */
  readonly #reportBatch: (error: unknown) => void;
  /** `isBlocked` is true if the last batch failed, in `deliver` or in the database. */
  readonly #counts = { delivered: 0, failures: 0, isBlocked: false };
  /** The run that has not been asked to stop, if any. `ready` resolves once the table exists. */
  #current: { readonly stopping: AbortController; readonly ready: Promise<void> } | undefined;
  /** Resolves when every run so far has stopped. Never rejects. */
  #stopped: Promise<void> = Promise.resolve();

  constructor(pool: PostgresPool, settings: Settings, clock: Clock) {
    const { options, deliver, callMessages } = settings;
    const { deliverTimeoutMs = 60_000, onFailure } = options;
    const pages = new PageReader(pool, settings.pageMessages);
    const callSize = { current: callMessages, max: callMessages };
    this.#batch = { pool, pages, deliver, callSize, deliverTimeoutMs, clock };
    this.#pollIntervalMs = options.pollIntervalMs ?? 200;
    this.#reportBatch = failureReporter(onFailure, clock);
    const report = failureReporter<[message?: OutboxMessage]>(onFailure, clock);
    this.#report = onFailure ? report : (error, message) => report(describeFailure(error, message));
  }

  start(): Promise<void> {
    if (this.#current) return this.#current.ready;
    const stopping = new AbortController();
    const ready = ensureTable(this.#batch.pool);
    const previous = this.#stopped;
    this.#current = { stopping, ready };
    this.#stopped = ready.then(
      () => previous.then(() => outsideTraces(() => this.#run(stopping.signal))),
      () => {
        // `start` has rejected. Allow another attempt, unless a later run has replaced this one.
        if (this.#current?.ready === ready) this.#current = undefined;
        return previous;
      },
    );
    return ready;
  }

  stop(): Promise<void> {
    this.#current?.stopping.abort();
    this.#current = undefined;
    return this.#stopped;
  }

  metrics(): OutboxMetrics {
    return describeOutbox({ ...this.#counts });
  }

  async #run(stopping: AbortSignal): Promise<void> {
    const minBackoffMs = this.#pollIntervalMs;
    const maxBackoffMs = Math.max(minBackoffMs, MAX_BACKOFF_MS);
    const backoff = new Backoff({ minBackoffMs, maxBackoffMs, jitter: 0 });
    while (!stopping.aborted) {
      let delayMs = this.#pollIntervalMs;
      try {
        const { delivered, isFull, failure } = await deliverBatch({ ...this.#batch, stopping });
        this.#recordBatch(delivered, failure !== undefined);
        if (delivered > 0 || !failure) backoff.reset();
        if (isFull) continue;
        // The next call has only one message, so it is a different attempt and needs no backoff.
        if (failure && failure.messages.length > 1) {
          this.#reportBatch(describeBatchFailure(failure));
          continue;
        }
        if (failure) {
          this.#report(failure.error, failure.messages[0]);
          delayMs = backoff.next();
        }
      } catch (error) {
        if (stopping.aborted) return;
        this.#recordBatch(0, true);
        this.#report(error);
        delayMs = backoff.next();
      }
      await pause(this.#batch.clock, delayMs, [stopping]);
    }
  }

  #recordBatch(delivered: number, hasFailed: boolean): void {
    this.#counts.delivered += delivered;
    this.#counts.isBlocked = hasFailed;
    if (hasFailed) this.#counts.failures++;
  }
}

function describeBatchFailure({ error, messages }: NonNullable<BatchResult["failure"]>): Error {
  const subject = `the outbox retries a batch of ${messages.length} messages in smaller ones`;
  return new Error(`${subject}: ${messageOf(error)}`, { cause: error });
}

function describeFailure(error: unknown, message: OutboxMessage | undefined): Error {
  const subject = message
    ? `the outbox is blocked by message ${message.id} of the topic ${describeValue(message.topic)}`
    : "the outbox cannot use its database";
  return new Error(`${subject}: ${messageOf(error)}`, { cause: error });
}
