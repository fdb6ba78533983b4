/** An outbox that feeds three queue nodes, which run in this process, as in the guide's recipe. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { performance } from "node:perf_hooks";
import { type Bench, defineBench, measured, median, type Run } from "@quorate/bench";
import { connectMessageQueue, createMessageQueue, type QueueClient } from "@quorate/message-queue";
import { freePort, noPostgres, startPostgres } from "@quorate/servers";
import {
  type Outbox,
  OUTBOX_TABLE,
  type OutboxMessage,
  postgresOutbox,
} from "@quorate/transactions";
import pg from "pg";

type Send = (messages: readonly Required<OutboxMessage>[]) => Promise<void>;
type Create = (pool: pg.Pool, send: Send) => Outbox;

interface Setup extends AsyncDisposable {
  readonly pool: pg.Pool;
  readonly queue: QueueClient;
}

const inBatches: Create = (pool, send) => postgresOutbox(pool, { deliverBatch: send });
const oneByOne: Create = (pool, send) => postgresOutbox(pool, { deliver: (one) => send([one]) });

const bench: Bench = defineBench(async (options) => {
  if (noPostgres) return [];
  let setup: Promise<Setup> | undefined;
  const rate =
    (create: Create, count: number): Run =>
    async () => ({ value: count / (await drainSeconds(await (setup ??= setUp()), create, count)) });
  const delay =
    (create: Create): Run =>
    async () => {
      const seconds: number[] = [];
      for (let left = options.quick ? 1 : 50; left > 0; left--) {
        seconds.push(await drainSeconds(await (setup ??= setUp()), create, 1));
      }
      return { value: 1_000 * median(seconds) };
    };
  try {
    return [
      await measured(options, {
        case: "outbox to a queue of three nodes, backlog",
        unit: "messages/s",
        ours: rate(inBatches, options.quick ? 200 : 20_000),
        peers: { deliver: rate(oneByOne, options.quick ? 5 : 500) },
      }),
      await measured(options, {
        case: "outbox to a queue of three nodes, one message after the poll",
        unit: "ms",
        ours: delay(inBatches),
        peers: { deliver: delay(oneByOne) },
      }),
    ];
  } finally {
    await (await setup)?.[Symbol.asyncDispose]();
  }
});
export default bench;

/** The time from the first poll until the queue has committed `count` waiting messages. */
async function drainSeconds(
  { pool, queue }: Setup,
  create: Create,
  count: number,
): Promise<number> {
  await pool.query(
    `insert into quorate_outbox (topic, body)
     select 'orders', json_build_object('order', n, 'note', repeat('x', 100)) from generate_series(1, $1) n`,
    [count],
  );
  let left = count;
  let finish: () => void;
  const finished = new Promise<void>((resolve) => (finish = resolve));
  await using outbox = create(pool, async (messages) => {
    const outcomes = await Promise.all(
      messages.map(({ idempotencyKey: jobId, topic, body }) =>
        queue.topic(topic).publish({ value: body, jobId, deduplicateForMs: 3_600_000 }),
      ),
    );
    if (outcomes.some(({ kind }) => kind !== "committed")) throw new Error("a publish has failed");
    if ((left -= messages.length) === 0) finish();
  });
  await outbox.start();
  const startedAtMs = performance.now();
  await finished;
  return (performance.now() - startedAtMs) / 1_000;
}

async function setUp(): Promise<Setup> {
  const root = mkdtempSync(join(tmpdir(), "quorate-outbox-bench-"));
  const server = await startPostgres();
  const pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres" });
  await pool.query(OUTBOX_TABLE);
  const peers = [await freePort(), await freePort(), await freePort()].map(
    (port) => `127.0.0.1:${port}`,
  );
  const nodes = await Promise.all(
    peers.map((listen, at) =>
      createMessageQueue({ directory: join(root, `${at}`), listen, peers }),
    ),
  );
  const queue = connectMessageQueue({ nodes: peers });
  await queue.createTopic("orders");
  return {
    pool,
    queue,
    async [Symbol.asyncDispose]() {
      for (const each of [queue, ...nodes]) await each.stop();
      await pool.end();
      await server.stop();
      rmSync(root, { recursive: true });
    },
  };
}
