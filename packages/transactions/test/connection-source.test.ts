import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, test } from "vitest";
import { ConnectionSource, type Lease } from "../src/sql/connection-source.ts";

/** A FIFO pool of `size` connections, on a server that accepts extra ones unless it is full. */
function setUp(size: number, clock = new VirtualClock()) {
  const state = { borrowed: 0, extras: 0, broken: 0, isServerFull: false, failsWhenFull: false };
  const queue: (() => void)[] = [];
  const borrow = async (): Promise<Lease<string>> => {
    if (state.borrowed < size) state.borrowed++;
    else if (state.failsWhenFull) throw new Error("queue limit reached");
    else await new Promise<void>((resolve) => queue.push(resolve));
    const release = (isBroken: boolean) => {
      if (isBroken) state.broken++;
      const next = queue.shift();
      if (next) next();
      else state.borrowed--;
    };
    return { connection: "pooled", release };
  };
  const open = async (): Promise<Lease<string>> => {
    if (state.isServerFull) throw new Error("too many clients");
    state.extras++;
    return { connection: "extra", release: () => void state.extras-- };
  };
  return { clock, state, borrow, source: new ConnectionSource({ borrow, open }, clock) };
}

const transaction = () => new AbortController().signal;

describe("a connection source", () => {
  test("opens no extra connection for a transaction's first request", async () => {
    const { clock, state, source } = setUp(1);
    const held = await source.acquire("work", transaction());
    const waiting = source.acquire("work", transaction());
    await clock.advance(60_000);
    expect(state.extras).toBe(0);
    held.release(false);
    expect((await waiting).connection).toBe("pooled");
  });

  test("serves a commit before transactions that have waited longer", async () => {
    const { source } = setUp(1);
    const held = await source.acquire("work", transaction());
    const first = source.acquire("work", transaction()).then(() => "work");
    const control = source.acquire("control").then(() => "control");
    held.release(false);
    expect(await Promise.race([first, control])).toBe("control");
  });

  test("serves a commit while the application holds the pool, and closes the extra later", async () => {
    const { clock, state, source, borrow } = setUp(1);
    const application = await borrow();
    expect(await clock.until(source.use("control", async (used) => used))).toBe("extra");
    application.release(false);
    await clock.advance(5_000);
    expect(state).toMatchObject({ extras: 0, borrowed: 0 });
  });

  test("serves a commit from an extra connection when a full pool rejects requests", async () => {
    const { clock, state, source, borrow } = setUp(1);
    await borrow();
    state.failsWhenFull = true;
    expect((await clock.until(source.acquire("control"))).connection).toBe("extra");
    const work = clock.until(source.acquire("work", transaction()));
    await expect(work).rejects.toThrow("queue limit");
  });

  test("serves more concurrent commits than extra connections when the pool rejects them", async () => {
    const { clock, state, source, borrow } = setUp(1);
    await borrow();
    state.failsWhenFull = true;
    const commits = Array.from({ length: 20 }, () =>
      source.use("control", async () => state.extras),
    );
    expect(Math.max(...(await clock.until(Promise.all(commits))))).toBeLessThanOrEqual(2);
  });

  test("fails all concurrent requests with the pool's error when the server is down", async () => {
    const { clock, state, source } = setUp(0);
    state.failsWhenFull = true;
    state.isServerFull = true;
    const requests = Promise.allSettled([source.acquire("control"), source.acquire("control")]);
    const failure = { reason: new Error("queue limit reached") };
    expect(await clock.until(requests)).toMatchObject([failure, failure]);
  });

  test("limits the abandoned requests in the queue of a stalled pool", async () => {
    let borrows = 0;
    const borrow = () => new Promise<never>(() => borrows++);
    const source = new ConnectionSource({ borrow }, new VirtualClock());
    for (let count = 0; count < 1_100; count++) {
      const controller = new AbortController();
      source.acquire("work", controller.signal).catch(() => {});
      controller.abort("timed out");
    }
    expect(borrows).toBeLessThanOrEqual(1_001);
  });

  test("does not deadlock two transactions that each hold the other's pool", async () => {
    const north = setUp(1);
    const south = setUp(1, north.clock);
    const [one, other] = [transaction(), transaction()];
    await Promise.all([north.source.acquire("work", one), south.source.acquire("work", other)]);
    const all = Promise.all([
      south.source.acquire("work", one),
      north.source.acquire("work", other),
    ]);
    const connections = (await north.clock.until(all)).map(({ connection }) => connection);
    expect(connections).toEqual(["extra", "extra"]);
  });

  test("makes a waiting request urgent once its transaction gets another connection", async () => {
    const north = setUp(1);
    const south = setUp(1, north.clock);
    await south.borrow();
    const signal = transaction();
    const waiting = south.source.acquire("work", signal);
    await north.source.acquire("work", signal);
    expect((await north.clock.until(waiting)).connection).toBe("extra");
  });

  test("limits blocked confirms to two extra connections, and still serves a commit", async () => {
    const { clock, state, source, borrow } = setUp(1);
    await borrow();
    for (let count = 0; count < 20; count++) void source.acquire("completion");
    await clock.advance(5_000);
    expect(state.extras).toBe(2);
    expect((await clock.until(source.acquire("control"))).connection).toBe("extra");
  });

  test("waits for the pool when the server rejects extra connections", async () => {
    const { clock, state, source, borrow } = setUp(1);
    const application = await borrow();
    state.isServerFull = true;
    const control = source.acquire("control");
    await clock.advance(5_000);
    application.release(false);
    expect((await control).connection).toBe("pooled");
  });

  test("returns a connection that arrives after its request was aborted", async () => {
    const { clock, state, source, borrow } = setUp(1);
    const application = await borrow();
    const controller = new AbortController();
    const waiting = source.acquire("work", controller.signal);
    controller.abort(new Error("timed out"));
    await expect(waiting).rejects.toThrow("timed out");
    application.release(false);
    await clock.advance(0);
    expect(state.borrowed).toBe(0);
  });

  test("closes the connection of a call that gets no response", async () => {
    const { clock, state, source } = setUp(1);
    const call = source.use(
      "control",
      () => new Promise(() => {}),
      () => true,
    );
    await expect(clock.until(call)).rejects.toMatchObject({ code: "unavailable" });
    expect(state).toMatchObject({ borrowed: 0, broken: 1 });
  });
});
