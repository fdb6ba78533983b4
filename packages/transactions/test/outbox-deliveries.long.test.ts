import { type Clock, integerBetween, pick, seededRandom, systemClock } from "@quorate/runtime";
import { noPostgres, type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { schemaStatements } from "../src/command-line/schema-sql.ts";
import {
  type BatchOutboxOptions,
  OUTBOX_TABLE,
  type OutboxMessage,
  postgresOutbox,
} from "../src/index.ts";

const SOON = { timeout: 60_000, interval: 10 };
const MIB = 2 ** 20;

describe.skipIf(noPostgres)("an outbox", () => {
  let server: StartedServer;
  let pool: pg.Pool;
  const connect = (application_name = "test") =>
    new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres", application_name }).on(
      "error",
      () => {},
    );

  beforeAll(async () => {
    server = await startPostgres({ fsync: "off" });
    pool = connect();
  });
  afterAll(async () => {
    await pool.end();
    await server.stop();
  });
  beforeEach(() => pool.query(`drop table if exists quorate_outbox, backup; ${OUTBOX_TABLE}`));

  const drained = () =>
    vi.waitFor(
      async () => expect((await pool.query("select from quorate_outbox limit 1")).rowCount).toBe(0),
      SOON,
    );
  const insert = (bodies: readonly unknown[], client: pg.Pool | pg.PoolClient = pool) =>
    client.query("insert into quorate_outbox (topic, body) select 't', json_array_elements($1)", [
      JSON.stringify(bodies),
    ]);
  const numbers = (count: number) => Array.from({ length: count }, (_, at) => at);

  /** Returns the outbox, and the number of bytes in each response of its database. */
  async function start(kind: string, { deliverBatch, ...rest }: BatchOutboxOptions, clock?: Clock) {
    const responses: number[] = [];
    const own = connect("outbox").on("connect", (client) => {
      const { connection } = client as unknown as pg.Client;
      let bytes = 0;
      connection.stream.prependListener("data", (chunk: Buffer) => (bytes += chunk.length));
      connection.on("readyForQuery", () => void (responses.push(bytes), (bytes = 0)));
    });
    const options = { pollIntervalMs: 2, onFailure: () => {}, ...rest };
    const outbox =
      kind === "deliver"
        ? postgresOutbox(
            own,
            { ...options, deliver: (one, context) => deliverBatch([one], context) },
            clock && { clock },
          )
        : postgresOutbox(own, { ...options, deliverBatch }, clock && { clock });
    onTestFinished(() => outbox.stop().then(() => own.end()));
    await outbox.start();
    return { outbox, responses };
  }

  describe.each(["deliver", "deliverBatch"])("with %s", (kind) => {
    it.each(numbers(4))(
      "delivers each committed message in order under one key, through failures, kills, takeovers and a restore (seed %i)",
      async (seed) => {
        const random = seededRandom(`${kind} ${seed}`);
        const failing = random.fork("failures");
        /** The body of each key, in the order of the first delivery. */
        const received = new Map<string, string>();
        const conflicts: unknown[] = [];
        const deliverBatch = async (messages: readonly Required<OutboxMessage>[]) => {
          const accepted =
            failing.next() < 0.05 ? integerBetween(failing, 0, messages.length) : Infinity;
          for (const { idempotencyKey, body } of messages.slice(0, accepted)) {
            if ((received.get(idempotencyKey) ?? body) !== body) conflicts.push(body);
            received.set(idempotencyKey, body as string);
          }
          if (accepted < Infinity) throw new Error("the receiver failed");
        };
        const outboxes = [
          (await start(kind, { deliverBatch })).outbox,
          (await start(kind, { deliverBatch })).outbox,
        ];
        const committed: string[][] = [];
        const write = async (client: pg.Pool | pg.PoolClient = pool) => {
          const count = pick(random, [1, 3, 150]);
          const bodies = numbers(count).map((at) => `${committed.length}.${at}`);
          committed.push(bodies);
          await insert(bodies, client);
        };
        const steps = [
          write,
          () =>
            pool.query(
              "select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'outbox'",
            ),
          async () => {
            const outbox = pick(random, outboxes);
            await outbox.stop();
            await write();
            await vi.waitFor(() => outbox.start(), SOON);
          },
          async () => {
            // Its messages have lower IDs than those that are delivered before it commits.
            const late = await pool.connect();
            await late.query("begin");
            await write(late);
            await write();
            await drained();
            await late.query("commit; begin");
            await insert(["rolled back"], late);
            await late.query("rollback");
            late.release();
          },
          async () => {
            await write();
            await pool.query(
              "drop table if exists backup; create table backup as table quorate_outbox",
            );
            await write();
            await drained();
            await pool.query(`insert into quorate_outbox overriding system value table backup;
              select setval('quorate_outbox_id_seq', (select coalesce(max(id), 1) from backup))`);
            await write();
          },
        ];
        for (let step = 0; step < 15; step++) await pick(random, steps)();
        await drained();
        const bodies = [...received.values()];
        expect(conflicts).toEqual([]);
        expect(bodies).toHaveLength(committed.flat().length);
        expect(
          committed.map((_, at) => bodies.filter((body) => body.startsWith(`${at}.`))),
        ).toEqual(committed);
      },
    );

    it.each([0, 1, 37, 99, 150])(
      "names a message at position %i that always fails, and delivers the others",
      async (bad) => {
        await insert(numbers(200));
        const counts = numbers(200).map(() => 0);
        const named = new Set<unknown>();
        const { outbox } = await start(kind, {
          async deliverBatch(messages) {
            for (const { body } of messages) {
              if (body === bad) throw new Error("it is bad");
              counts[body as number]!++;
            }
          },
          onFailure: (_, message) => void (message && named.add(message.body)),
        });
        await vi.waitFor(() => expect([...named]).toEqual([bad]), SOON);
        const [first] = await outbox.pending(1);
        expect(first!.body).toBe(bad);
        await outbox.remove(first!.id);
        await drained();
        expect(numbers(200).filter((at) => counts[at] === 0)).toEqual([bad]);
        expect(Math.max(...counts)).toBeLessThanOrEqual(kind === "deliver" ? 1 : 7);
      },
    );

    it("reads a backlog in pages that a slow link can carry, and no body twice, for a slow and failing receiver", async () => {
      await insert(numbers(20).map((at) => `${at}`.padEnd(400_000, "x")));
      let [delayMs, calls] = [0, 0];
      const clock = { ...systemClock, now: () => systemClock.now() + delayMs };
      const deliverBatch = async () => {
        delayMs += 1_001;
        if (++calls % 3 === 0) throw new Error("it is busy");
      };
      const { responses } = await start(kind, { deliverBatch }, clock);
      await drained();
      expect(Math.max(...responses)).toBeLessThan(MIB + 410_000);
      expect(responses.reduce((sum, bytes) => sum + bytes)).toBeLessThan(1.05 * 20 * 400_000);
    });

    it.each([
      ["many", () => numbers(250)],
      ["large", () => numbers(4).map(() => "x".repeat(MIB))],
    ])("does not wait between the pages of %s messages", async (_what, bodies) => {
      await insert(bodies());
      await start(kind, { deliverBatch: async () => {}, pollIntervalMs: 3_600_000 });
      await drained();
      expect((await pool.query("table quorate_outbox")).rows).toEqual([]);
    });

    it("keeps a message that commits during the delivery of those around it", async () => {
      const late = await pool.connect();
      onTestFinished(() => late.release(true));
      await insert([1]);
      await late.query("begin");
      await insert([2], late);
      await insert([3]);
      const seen: unknown[] = [];
      await start(kind, {
        async deliverBatch(messages) {
          if (seen.length === 0) await late.query("commit");
          seen.push(...messages.map(({ body }) => body));
        },
      });
      await drained();
      expect(seen).toEqual([1, 3, 2]);
    });

    it("retries with the bodies that were put, in batches that do not grow", async () => {
      await insert(numbers(12).map(() => ({ text: "x".repeat(400_000) })));
      const lengths: number[][] = [];
      await start(kind, {
        async deliverBatch(messages) {
          const bodies = messages.map(({ body }) => body as { text: string });
          lengths.push(bodies.map(({ text }) => text.length));
          for (const body of bodies) body.text = "changed";
          if (lengths.length < 5) throw new Error("it is down");
        },
      });
      await drained();
      expect(new Set(lengths.flat())).toEqual(new Set([400_000]));
      expect(Math.max(...lengths.map(({ length }) => length))).toBeLessThanOrEqual(3);
    });

    it("delivers the corrected body of a message that had failed", async () => {
      await insert(["wrong"]);
      const seen = new Set<unknown>();
      await start(kind, {
        async deliverBatch([message]) {
          seen.add(message!.body);
          if (message!.body === "wrong") throw new Error("it is wrong");
        },
      });
      await vi.waitFor(() => expect(seen.size).toBe(1), SOON);
      await pool.query(`update quorate_outbox set body = '"right"'`);
      await drained();
      expect([...seen]).toEqual(["wrong", "right"]);
    });
  });

  it("fills its batches up to the limit, with the keys of pending, and again after a failure", async () => {
    await insert(numbers(60));
    const keys = (await postgresOutbox(pool, { deliver: async () => {} }).pending()).map(
      (each) => each.idempotencyKey,
    );
    const batches: string[][] = [];
    const onFailure = vi.fn<NonNullable<BatchOutboxOptions["onFailure"]>>();
    await start("deliverBatch", {
      maxBatchMessages: 8,
      onFailure,
      async deliverBatch(messages) {
        if (batches.push(messages.map((each) => each.idempotencyKey)) === 2)
          throw new Error("once");
      },
    });
    await drained();
    expect(batches.map(({ length }) => length)).toEqual([8, 8, 1, 2, 4, 1, 8, 8, 8, 8, 8, 4]);
    expect(batches.toSpliced(1, 1).flat()).toEqual(keys);
    expect(onFailure).toHaveBeenCalledExactlyOnceWith(
      expect.objectContaining({
        message: expect.stringContaining("batch of 8 messages in smaller ones: once"),
      }),
    );
  });

  it("gets a missing nonce from the schema, which takes no lock once it has one", async () => {
    await pool.query("alter table quorate_outbox drop nonce");
    const script = (await schemaStatements("postgres", { parts: ["outbox"] })).join(";");
    await pool.query(script);
    const writer = await pool.connect();
    onTestFinished(() => writer.release(true));
    await writer.query("begin");
    await insert([1], writer);
    await pool.query(script);
    expect((await writer.query("select nonce from quorate_outbox")).rows).toEqual([
      { nonce: expect.any(String) },
    ]);
  });
});
