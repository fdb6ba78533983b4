import { getEventListeners } from "node:events";
import { ReplicationError } from "@quorate/replication";
import type { Consensus } from "@quorate/replication/member";
import { withSignal } from "@quorate/replication/replicate";
import { expect, test } from "vitest";
import { A, buy, createLab, PEERS, soupOf } from "./lab.ts";

const SHOP = { serveClients: true, actions: { buy, run: () => {} }, queries: { soup: soupOf } };
const outcomeOf = (call: Promise<unknown>): Promise<any> => call.catch((error: unknown) => error);

export function clientErrorCases(consensus: Consensus): void {
  /** Returns what a client gets from an action and from a query that throw. */
  async function received(create: (state: any) => unknown): Promise<any[]> {
    const run = (state: unknown): never => {
      throw create(state);
    };
    const { start, connect, done } = createLab(consensus, {
      ...SHOP,
      actions: { run },
      queries: { run },
    });
    await start(A, { peers: [A] });
    const { actions, queries } = await connect([A]);
    return done(Promise.all([actions.run(), queries.run()].map(outcomeOf)));
  }

  test("an error has its function's name, its stack, its fields and its causes", async () => {
    const errors = await received(function lowBid(state) {
      const cause = new AggregateError([new RangeError("inner")], "outer");
      return Object.assign(new TypeError("low", { cause }), { minimum: 5n, state });
    });
    expect([errors[0].action, errors[1].query]).toEqual(["run", "run"]);
    for (const error of errors) {
      expect(error.stack).toMatch(/^TypeError: low\n +at lowBid .+"run"/s);
      expect(error).toMatchObject({ minimum: 5n, state: { soup: 10 } });
      expect(JSON.stringify(error)).toBe('{"name":"TypeError"}');
      expect(error.cause.errors[0].stack).toMatch(/^RangeError: inner\n +at lowBid/);
    }
  });

  test("a field that cannot be sent is left out, and the others arrive", async () => {
    const errors = await received(function awkward() {
      let cause: unknown;
      for (let depth = 0; depth < 1_000; depth++) cause = new Error("deep", { cause });
      const error = new Error("x".repeat(100_000), { cause });
      const get = (): never => {
        throw new Error("getter");
      };
      for (const key of ["broken", "code"])
        Object.defineProperty(error, key, { get, enumerable: true });
      Object.defineProperty(error, "__proto__", { value: { bad: 1 }, enumerable: true });
      const large = new Uint8Array(100_000);
      return Object.assign(error, {
        get,
        large,
        error,
        url: new URL("a:b"),
        toString: 1,
        action: 7,
      });
    });
    for (const error of errors) {
      const keys = Object.getOwnPropertyNames(error).filter((key) => key !== "query");
      expect(keys.toSorted()).toEqual([
        "action",
        "cause",
        "mayHaveBeenApplied",
        "message",
        "name",
        "stack",
      ]);
      expect(error.action).toBe(7);
      expect(Object.getPrototypeOf(error)).toBe(Error.prototype);
      expect([error.message.length, error.cause.message]).toEqual([100_000, "deep"]);
      expect(error.stack).toContain("at awkward");
    }
  });

  test.each([undefined, "text", { stack: 1 }])(
    "the thrown value %o arrives as it is",
    async (value) => {
      expect(await received(() => value)).toEqual([value, value]);
    },
  );

  test("only a ReplicationError arrives as one", async () => {
    const real = new ReplicationError("overloaded", "full");
    expect((await received(() => real))[0]).toBeInstanceOf(ReplicationError);
    const [alike] = await received(() => Object.assign(new Error("full"), real));
    expect(alike).toMatchObject({ name: "ReplicationError", code: "overloaded" });
    expect(alike).not.toBeInstanceOf(ReplicationError);
  });

  test("the details of an error never displace a result of its batch", async () => {
    const bytes = 8 * 2 ** 20 - 300;
    const actions = { buy, run: () => new Uint8Array(bytes) };
    const { start, connect, done } = createLab(consensus, { ...SHOP, actions });
    await start(A, { peers: [A] });
    const { actions: calls } = await connect([A]);
    const [error, result] = await done(Promise.all([calls.buy(99), calls.run()].map(outcomeOf)));
    expect([error.message, result.length]).toEqual(["sold out", bytes]);
  });
}

export function signalCases(consensus: Consensus): void {
  test("whenever a call is aborted, its outcome is true and its batch is unaffected", async () => {
    const { startAll, connect, done, clock } = createLab(consensus, {
      ...SHOP,
      state: { soup: 1e6 },
    });
    await startAll();
    const client = await connect();
    const outcomes = new Set<string>();
    for (const afterMs of [-2, -1, 0, 5, 10, 15, 20, 25, 30, 40, 500]) {
      const before = await done<number>(client.queries.soup());
      const controller = new AbortController();
      const ahead = client.actions.run();
      await clock.advance(1);
      if (afterMs === -2) controller.abort("gone");
      const call = outcomeOf(withSignal(client, controller.signal).actions["buy"]!(10));
      const neighbor = client.actions.buy(1);
      if (afterMs >= 0) await clock.advance(afterMs);
      controller.abort("gone");
      const [outcome, left] = await done(Promise.all([call, neighbor, ahead]));
      expect(before - left).toBe(outcome === "gone" ? 1 : 11);
      outcomes.add(outcome.code ? `${outcome.code}: ${outcome.cause}` : typeof outcome);
    }
    expect(outcomes).toEqual(new Set(["string", "outcome-unknown: gone", "number"]));
  });

  test("calls share one listener on a signal, and leave none", async () => {
    const { startAll, connect, done } = createLab(consensus, SHOP);
    await startAll();
    const { signal } = new AbortController();
    const { actions, queries } = withSignal(await connect(), signal);
    const calls = Array.from({ length: 20 }, () => [actions["buy"]!(1), queries["soup"]!()]);
    expect(getEventListeners(signal, "abort")).toHaveLength(1);
    await done(Promise.allSettled(calls.flat()));
    expect(getEventListeners(signal, "abort")).toHaveLength(0);
  });

  test("a client leaves a silent node although each query is aborted early", async () => {
    const { startAll, connect, done, clock, replyDelaysMs } = createLab(consensus, SHOP);
    const nodes = await startAll();
    const client = await connect();
    await done(client.queries.soup());
    replyDelaysMs.set(nodes.find((node) => node.status().isLeader)!.address, 60_000);
    const outcomes = new Set();
    for (let count = 0; count < 8; count++) {
      const controller = new AbortController();
      clock.setTimer(500, () => controller.abort("late"));
      outcomes.add(await done(outcomeOf(withSignal(client, controller.signal).queries["soup"]!())));
    }
    expect([...outcomes]).toEqual(["late", 10]);
  });
}

export function listenerOptionCases(consensus: Consensus): void {
  test("nodes send only the chosen actions, and a later listener misses none of its own", async () => {
    const { startAll, connect, done, clock, replies } = createLab(consensus, SHOP);
    const [node] = await startAll();
    const client = await connect();
    const listen = (actions?: string[]) => {
      const seen: unknown[] = [];
      const stop = client.onChange((event: any) => seen.push(event.args?.[0] ?? "gap"), {
        eachAction: true,
        actions,
      });
      return { seen, stop };
    };
    const call = async (text: string, count: number): Promise<void> => {
      await done(node.actions.run(text));
      await done(node.actions.buy(count));
      await clock.advance(200);
    };
    const buys = listen(["buy"]);
    await clock.advance(200);
    await call("unwanted", 1);
    const runs = listen(["run"]);
    await call("second", 2);
    const all = listen();
    await call("third", 3);
    runs.stop();
    all.stop();
    await clock.advance(3_000);
    await call("unwanted", 4);
    expect(buys.seen).toEqual(["gap", 1, 2, 3, 4]);
    expect(runs.seen).toEqual(["gap", "second", "third"]);
    expect(all.seen).toEqual(["gap", "third", 3]);
    const sent = Buffer.concat(replies);
    expect([sent.includes("third"), sent.includes("unwanted")]).toEqual([true, false]);
  });

  test.each([0, 1])(
    "a listener learns when no node serves it, and when one does (%i calls missed)",
    async (missed) => {
      const { startAll, connect, done, clock, network } = createLab(consensus, SHOP);
      const [node] = await startAll();
      const client = await connect();
      const listen = (): unknown[] => {
        const seen: unknown[] = [];
        client.onChange(({ kind }) => seen.push(kind), {
          eachAction: true,
          onConnection: ({ isConnected }) => seen.push(isConnected),
        });
        return seen;
      };
      const early = listen();
      for (const address of PEERS) {
        await clock.advance(3_000);
        expect(early).toEqual(["gap"]);
        network.partition(address, "client-1");
      }
      await clock.advance(1_000);
      const late = listen();
      if (missed) await done(node.actions.buy(1));
      network.heal();
      await clock.advance(500);
      expect(early).toEqual(["gap", false, true, ...(missed ? ["action"] : [])]);
      expect(late).toEqual(early);
    },
  );
}
