import { once } from "node:events";
import {
  noPgBouncer,
  noPostgres,
  type StartedServer,
  startPgBouncer,
  startPostgres,
} from "@quorate/servers";
import { type Clock, systemClock } from "@quorate/runtime";
import pg from "pg";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import {
  createTransactions,
  OUTBOX_TABLE,
  type OutboxMessage,
  type OutboxOptions,
  postgres,
  postgresDecisions,
  postgresOutbox,
  postgresUndo,
} from "../src/index.ts";

const SOON = { timeout: 60_000, interval: 20 };
/** The statement with which earlier versions claim the outbox. */
const TRY_LOCK = "select pg_try_advisory_xact_lock('quorate_outbox'::regclass::oid::bigint) as won";

describe.skipIf(noPostgres)("the outbox", () => {
  let server: StartedServer;
  let pool: pg.Pool;

  const connect = (config: pg.PoolConfig = {}) =>
    new pg.Pool({
      host: "127.0.0.1",
      port: server.port,
      user: "postgres",
      database: "postgres",
      ...config,
    }).on("error", () => {});

  beforeAll(async () => {
    server = await startPostgres({ max_prepared_transactions: 20 });
    pool = connect();
    await pool.query(OUTBOX_TABLE);
  });

  afterAll(async () => {
    await pool.end();
    await server.stop();
  });

  beforeEach(() => pool.query("delete from quorate_outbox"));

  const drained = () =>
    vi.waitFor(
      async () => expect((await pool.query("table quorate_outbox")).rows).toEqual([]),
      SOON,
    );

  /** Stores plain JSON, as earlier versions do. */
  const insert = (...bodies: readonly unknown[]) =>
    pool.query("insert into quorate_outbox (topic, body) select 't', json_array_elements($1)", [
      JSON.stringify(bodies),
    ]);

  async function start(options: OutboxOptions, config?: pg.PoolConfig, clock?: Clock) {
    const own = connect(config);
    const outbox = postgresOutbox(own, { pollIntervalMs: 5, ...options }, clock && { clock });
    onTestFinished(() => outbox.stop().then(() => own.end()));
    await outbox.start();
    return outbox;
  }

  it("metrics count deliveries and failures, and show when a message blocks the rest", async () => {
    await insert(1, 2);
    let isDown = true;
    const deliver = async ({ body }: OutboxMessage) => {
      if (isDown && body === 2) throw new Error("the queue is down");
    };
    const outbox = await start({ deliver, onFailure: () => {} });
    const reaches = (metrics: object) =>
      vi.waitFor(() => expect(outbox.metrics()).toMatchObject(metrics), SOON);
    await reaches({ delivered: 1, isBlocked: true });
    isDown = false;
    await reaches({ delivered: 2, isBlocked: false });
    expect(outbox.metrics().failures).toBeGreaterThan(0);
  });

  describe("an idempotency key", () => {
    const keys = async () =>
      (await postgresOutbox(pool, { deliver: async () => {} }).pending()).map(
        (message) => message.idempotencyKey,
      );
    /** Returns the keys of messages whose IDs start again at 1. */
    async function afterRestore(...bodies) {
      await pool.query("truncate quorate_outbox restart identity");
      await insert(...bodies);
      return keys();
    }

    it("is not reused with its ID, even by an equal message", async () => {
      expect(new Set([...(await afterRestore(1, 1)), ...(await afterRestore(1, 1))]).size).toBe(4);
    });

    it("stays the same in a redelivery", async () => {
      const [key] = await afterRestore(1);
      const seen = [];
      const deliver = async ({ idempotencyKey }) => {
        if (seen.push(idempotencyKey) === 1) throw new Error("no response");
      };
      await start({ deliver, onFailure: () => {} });
      await drained();
      expect(seen).toEqual([key, key]);
    });

    it("follows the contents in a table without nonces, and survives the migration that a warning gives", async () => {
      await pool.query("alter table quorate_outbox drop nonce");
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      await (await start({ deliver: async () => {} })).stop();
      const [first, second] = [await afterRestore(1), await afterRestore(2)];
      await pool.query(String(warn.mock.calls[0][0]).replace(/.*run: /, ""));
      expect(second).not.toEqual(first);
      expect(await keys()).toEqual(second);
      expect(await afterRestore(2)).not.toEqual(await afterRestore(2));
    });
  });

  it("remove withdraws a message from later batches, but not from the one in flight", async () => {
    await insert(1, 2);
    const delivered: unknown[] = [];
    const removed: boolean[] = [];
    const outbox = postgresOutbox(pool, { deliver: async () => {} });
    const deliver = async ({ body }: OutboxMessage) => {
      delivered.push(body);
      if (body !== 1) return;
      await insert(3, 4);
      for (const { id } of (await outbox.pending()).slice(1, 3))
        removed.push(await outbox.remove(id));
    };
    // The batch must not reach its time limit.
    const clock: Clock = {
      now: () => 0,
      wallTime: () => 0,
      setTimer: (...args) => systemClock.setTimer(...args),
    };
    await start({ deliver }, {}, clock);
    await drained();
    expect(removed).toEqual([true, true]);
    expect(delivered).toEqual([1, 2, 4]);
  });

  it("delivers only committed messages, in order, despite failures and competing processes", async () => {
    const delivered: OutboxMessage[] = [];
    const failures: string[] = [];
    const deliver = async (message: OutboxMessage) => {
      delivered.push(message);
      if (delivered.length % 7 === 0) throw new Error("the queue is full");
    };
    const onFailure = (error: Error, message?: OutboxMessage) =>
      void failures.push(`${error.message}: ${message?.topic}`);
    const boxes = [1, 2, 3].map(() =>
      postgresOutbox(pool, { deliver, pollIntervalMs: 5, onFailure }),
    );
    await Promise.all(boxes.map((box) => box.start()));
    await using tx = createTransactions({
      name: "shop",
      decisions: postgresDecisions(pool),
      participants: { orders: postgres(pool), stock: postgres(pool) },
    });
    await tx.start();

    const late = await pool.connect();
    await late.query("begin");
    await boxes[0]!.put(late, "late", null);
    const committed: unknown[] = [];
    for (let order = 0; order < 60; order++) {
      const { kind } = await tx.run(async (t) => {
        await boxes[0]!.put(t.orders, "orders", { order, text: 'it\'s "new"' });
        await boxes[1]!.put(t.stock, "stock", { order });
        if (order % 3 === 0) throw new Error("sold out");
      });
      if (kind === "committed") committed.push(order);
    }
    await late.query("commit");
    late.release();

    await drained();
    await Promise.all(boxes.map((box) => box.stop()));
    for (const topic of ["orders", "stock"]) {
      const numbers = delivered
        .filter((message) => message.topic === topic)
        .map(({ body }) => (body as { order: number }).order);
      expect([...new Set(numbers)]).toEqual(committed);
      expect(numbers).toEqual(numbers.toSorted((one, other) => one - other));
    }
    expect(delivered.map(({ topic }) => topic)).toContain("late");
    expect(failures).toContain("the queue is full: orders");
  });

  it("rejects messages from a branch that commits before the decision", async () => {
    const box = postgresOutbox(pool, { deliver: async () => {} });
    await box.start();
    await box.stop();
    const early = postgresUndo(pool);
    await early.check();
    const branch = await early.begin("quorate/shop/1/early");
    await expect(
      box.put(
        early.handle((work) => work(branch)),
        "orders",
        1,
      ),
    ).rejects.toThrow("not_within_postgres_undo");
    await branch.rollback();
  });

  it("delivers bodies unchanged, and restarts after stop", async () => {
    const bodies: unknown[] = [];
    const outbox = await start({ deliver: async ({ body }) => bodies.push(body) });
    await outbox[Symbol.asyncDispose]();
    const rich = { at: new Date(5), cents: 250n, counts: new Map([[7, 2]]) };
    const client = await pool.connect();
    await client.query("begin");
    await outbox.put(client, "t", rich);
    await outbox.put(client, "t", undefined);
    await expect(outbox.put(client, "t", { pay: () => {} })).rejects.toThrow("is a function");
    await client.query("commit");
    client.release();
    await Promise.all([outbox.start(), outbox.stop(), outbox.start(), outbox.start()]);
    await drained();
    expect(bodies).toStrictEqual([rich, undefined]);
  });

  it("keeps its lock through a delivery that outlasts idle_in_transaction_session_timeout", async () => {
    await insert(1, 2);
    const seen: unknown[] = [];
    const config = { idle_in_transaction_session_timeout: 200 };
    const witnesses = connect(config);
    onTestFinished(() => witnesses.end());
    const deliver = async ({ body }: OutboxMessage) => {
      // When the server closes this idle session, the outbox's session has been idle for longer.
      const witness = await witnesses.connect();
      const closed = new Promise((resolve) => witness.on("error", resolve));
      await witness.query("begin");
      await closed;
      witness.release(true);
      seen.push([body, (await pool.query(TRY_LOCK)).rows[0].won]);
    };
    await start({ deliver, onFailure: () => {} }, config);
    await drained();
    expect(seen).toEqual([
      [1, false],
      [2, false],
    ]);
  });

  it.skipIf(noPgBouncer)("delivers one message at a time behind PgBouncer", async () => {
    const pooler = await startPgBouncer(server.port, "transaction");
    onTestFinished(() => pooler.stop());
    const numbers = Array.from({ length: 250 }, (_, index) => index);
    const events: unknown[] = [];
    const deliver = async ({ body }: OutboxMessage) => {
      events.push(body);
      await pool.query("select");
      events.push(body);
    };
    await Promise.all([1, 2, 3].map(() => start({ deliver }, { port: pooler.port })));
    await insert(...numbers);
    await drained();
    expect(events).toEqual(numbers.flatMap((number) => [number, number]));
  });

  it("aborts a delivery when its lock is lost, and delivers the message again", async () => {
    await insert(1);
    let calls = 0;
    const deliver: OutboxOptions["deliver"] = async (_message, { signal }) => {
      if (++calls > 1) return;
      const aborted = once(signal, "abort");
      await pool.query(
        "select pg_terminate_backend(pid) from pg_locks where locktype = 'advisory'",
      );
      await aborted;
    };
    await start({ deliver, deliverTimeoutMs: 3_600_000, onFailure: () => {} });
    await drained();
    expect(calls).toBe(2);
  });

  it("times out a delivery that hangs, even if onFailure throws", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    await insert(1);
    const signals: AbortSignal[] = [];
    const onFailure = vi.fn<() => void>(() => {
      throw new Error("the log is full");
    });
    await start({
      deliver: async (_message, { signal }) => signals.push(signal) > 1 || new Promise(() => {}),
      deliverTimeoutMs: 50,
      onFailure,
    });
    await drained();
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
    expect(onFailure).toHaveBeenCalledWith(
      expect.objectContaining({ code: "timeout" }),
      expect.objectContaining({ body: 1 }),
    );
  });

  it("backs off from a poison message, warns about it, and continues once it is removed", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    await insert("poison", "good");
    const delays = new Set<number>();
    const clock: Clock = {
      now: () => systemClock.now(),
      wallTime: () => systemClock.wallTime(),
      setTimer: (ms, fire) => {
        delays.add(ms);
        return systemClock.setTimer(ms, fire);
      },
    };
    const delivered: unknown[] = [];
    const deliver = async ({ body }: OutboxMessage) =>
      body === "poison" ? Promise.reject(undefined) : delivered.push(body);
    const outbox = await start({ deliver }, {}, clock);
    await vi.waitFor(() => expect([...delays]).toEqual(expect.arrayContaining([10, 20, 40])), SOON);
    const [poison] = await outbox.pending();
    expect(poison).toMatchObject({ body: "poison" });
    expect(warn).toHaveBeenCalledExactlyOnceWith(
      expect.stringContaining(`blocked by message ${poison!.id}`),
      expect.anything(),
    );
    expect(delivered).toEqual([]);
    expect([await outbox.remove(poison!.id), await outbox.remove(poison!.id)]).toEqual([
      true,
      false,
    ]);
    await drained();
    expect(delivered).toEqual(["good"]);
  });

  it("rejects a message outside a transaction, whatever hides the pool", async () => {
    const outbox = postgresOutbox(pool, { deliver: async () => {} });
    const client = await pool.connect();
    onTestFinished(() => client.release());
    await client.query("begin");
    await outbox.put(client, "t", "committed");
    await client.query("commit");
    const wrapper = { query: (text, values) => pool.query(text, values) };
    for (const db of [pool, wrapper, client]) {
      await expect(outbox.put(db, "t", "alone")).rejects.toMatchObject({
        code: "invalid-option",
        message: expect.stringContaining("needs an open transaction"),
      });
    }
    expect(await outbox.pending()).toMatchObject([{ body: "committed" }]);
  });

  it("works with a wrapper that needs the values, and quotes the SQL in its errors", async () => {
    const outbox = postgresOutbox(pool, { deliver: async () => {} });
    const client = await pool.connect();
    onTestFinished(() => client.release());
    const db = {
      query: (text, values) =>
        client.query(text, [...values]).catch((error) => {
          throw Object.assign(error, { message: `${text} - ${error.message}` });
        }),
    };
    await expect(outbox.put(db, "t", "alone")).rejects.toThrow("needs an open transaction");
    await client.query("begin read only");
    const failure = await outbox.put(db, "t", "read only").catch((error) => error);
    await client.query("rollback; begin");
    await outbox.put(db, "t", "committed");
    await client.query("commit");
    expect(failure).toMatchObject({ code: "25006" });
    expect(await outbox.pending()).toMatchObject([{ body: "committed" }]);
  });

  it("rejects a message whose transaction is rolled back during put", async () => {
    const outbox = postgresOutbox(pool, { deliver: async () => {} });
    const client = await pool.connect();
    onTestFinished(() => client.release());
    await client.query("begin");
    const db = {
      query: (text, values) => client.query(text, values).then(() => client.query("rollback")),
    };
    await expect(outbox.put(db, "t", 1)).rejects.toThrow("needs an open transaction");
    expect(await outbox.pending()).toEqual([]);
  });

  it("rejects a message in an action's try, and accepts one in its confirm", async () => {
    const outbox = postgresOutbox(pool, { deliver: async () => {} });
    const announce = {
      try: async (db, part) => part === "try" && outbox.put({ query: db.query }, "t", part),
      confirm: (db, part) => outbox.put(db, "t", part),
      cancel: async () => {},
    };
    const participants = { orders: postgres(pool, { announce }) };
    const decisions = postgresDecisions(pool);
    await using tx = createTransactions({ name: "actions", decisions, participants });
    await tx.start();
    expect(await tx.run((t) => t.orders.try("announce", "try"))).toMatchObject({
      kind: "rejected",
      cause: { code: "invalid-option", message: expect.stringContaining("in confirm") },
    });
    await tx.run((t) => t.orders.try("announce", "confirm"));
    expect(await outbox.pending()).toMatchObject([{ body: "confirm" }]);
  });

  it("rejects invalid options", () => {
    expect(() => postgresOutbox(pool, {} as never)).toThrow("deliver must be a function");
    const options = { deliver: async () => {}, pollIntervalMs: Number.NaN };
    expect(() => postgresOutbox(pool, options)).toThrow("pollIntervalMs must be");
  });
});
