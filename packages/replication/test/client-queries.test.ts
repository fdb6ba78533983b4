import { setMaxListeners } from "node:events";
import { pause, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import { ClientCalls } from "../src/replicate/client/client-calls.ts";
import { NodeLink } from "../src/replicate/client/node-link.ts";
import { encodeResult } from "../src/replicate/entries/sent-results.ts";
import { CLIENT_PROTOCOL, encode } from "../src/replicate/protocol/client-protocol.ts";
import { QueryTurns } from "../src/replicate/server/query-turns.ts";
import { decodeValue } from "../src/replicate/state/state-codec.ts";

const { signal } = new AbortController();
setMaxListeners(0, signal);

describe.each([1, 15, 150, 1_500])("a burst of queries that take %i ms each", (workMs) => {
  function burst(burstSignal = signal) {
    const clock = new VirtualClock();
    const runs = [];
    const busy = {
      now: () => clock.now() + runs.length * workMs,
      setTimer: clock.setTimer.bind(clock),
    };
    const turns = new QueryTurns(busy);
    const run = (client, own = signal) =>
      turns.run(client, own, () => runs.push({ client, turn: clock.now() }));
    const all = Promise.allSettled(Array.from({ length: 100 }, () => run("busy", burstSignal)));
    return { clock, runs, run, all };
  }

  it("blocks the node for one query or one slice at a time, and pauses only briefly", async () => {
    const { clock, runs, all } = burst();
    await clock.until(all);
    expect(runs).toHaveLength(100);
    const perTurn = runs.map(({ turn }) => runs.filter((other) => other.turn === turn).length);
    expect(Math.max(...perTurn) * workMs).toBeLessThanOrEqual(20 + workMs);
    expect(clock.now()).toBeLessThan(0.15 * 100 * workMs);
  });

  it("delays another client by one query", async () => {
    const { clock, runs, run } = burst();
    const before = runs.length;
    expect(await clock.until(run("other"))).toBe(before + 2);
  });

  it("ends when its client gives up", async () => {
    const client = new AbortController();
    setMaxListeners(0, client.signal);
    const { clock, runs, all } = burst(client.signal);
    const before = runs.length;
    client.abort();
    await all;
    await clock.advance(60_000);
    expect(runs).toHaveLength(before);
  });
});

describe("a query that silences the node which runs it", () => {
  it.each([
    [3_000, ["a", "b"]],
    [30_000, ["a", "b", "c"]],
  ])("returns after %i ms, and is sent to no node twice", async (workMs, expected) => {
    const clock = new VirtualClock();
    const asked = [];
    const request = async (node, _protocol, _message, options) => {
      asked.push({ node, signal: options.signal });
      clock.setTimer(options.timeoutMs, () => options.onSilence(new Error("silent")));
      await pause(clock, workMs);
      return encode({ kind: "results", results: [encodeResult(false, node)] });
    };
    const members = { addresses: ["a", "b", "c"], view: { leader: "a" }, transport: { request } };
    const link = new NodeLink(members, clock, seededRandom(1), signal);
    const calls = new ClientCalls({ caller: "client/1", timeoutMs: 40_000, link, clock });
    expect(await clock.until(calls.query("report", []))).toBe("a");
    expect(asked.map(({ node }) => node)).toEqual(expected);
    expect(asked.every((each) => each.signal.aborted)).toBe(true);
  });

  it("is not repeated if its result arrives between two attempts", async () => {
    const clock = new VirtualClock();
    let requests = 0;
    const request = async (node, _protocol, _message, options) => {
      requests++;
      await pause(clock, options.timeoutMs);
      options.onSilence(new Error("silent"));
      await pause(clock, 1);
      return encode({ kind: "results", results: [encodeResult(false, node)] });
    };
    const members = { addresses: ["a", "b"], view: { leader: "a" }, transport: { request } };
    const link = new NodeLink(members, clock, seededRandom(1), signal);
    const calls = new ClientCalls({ caller: "client/1", timeoutMs: 40_000, link, clock });
    expect(await clock.until(calls.query("report", []))).toBe("a");
    await clock.until(pause(clock, 10_000));
    expect(requests).toBe(1);
  });
});

describe.each(["query", "call"])("a %s on a node that is slow but alive", (method) => {
  it.each([3_000, 30_000])("runs once if it takes %i ms", async (workMs) => {
    const clock = new VirtualClock();
    const network = createMemoryNetwork({}, { clock });
    const [transport, ...nodes] = ["client", "a", "b"].map((name) => network.transport(name));
    let runs = 0;
    for (const node of nodes) {
      node.onRequest(CLIENT_PROTOCOL, async () => {
        runs++;
        await pause(clock, workMs);
        return encode({ kind: "results", results: [encodeResult(false, runs)] });
      });
    }
    await Promise.all([transport, ...nodes].map((each) => each.start()));
    const members = { addresses: ["a", "b"], view: { leader: "a" }, transport };
    const link = new NodeLink(members, clock, seededRandom(1), signal);
    const calls = new ClientCalls({ caller: "client/1", timeoutMs: 40_000, link, clock });
    expect(await clock.until(calls[method]("report", []))).toBe(1);
  });
});

describe("more concurrent queries than a client sends at a time", () => {
  function connect() {
    const clock = new VirtualClock();
    const sent = [];
    const open = { now: 0, most: 0 };
    const request = async (_node, _protocol, message) => {
      const [number] = decodeValue(message).args;
      sent.push(number);
      open.most = Math.max(open.most, ++open.now);
      await pause(clock, 10);
      open.now--;
      return encode({ kind: "results", results: [encodeResult(false, number)] });
    };
    const members = { addresses: ["a"], view: { leader: "a" }, transport: { request } };
    const link = new NodeLink(members, clock, seededRandom(1), signal);
    const calls = new ClientCalls({ caller: "client/1", timeoutMs: 1_000, link, clock });
    return { clock, calls, sent, open };
  }
  const numbers = Array.from({ length: 5_000 }, (_, at) => at);

  it("are each sent once and in order, also in a second burst", async () => {
    const { clock, calls, sent, open } = connect();
    for (let burst = 0; burst < 2; burst++) {
      open.most = 0;
      const results = Promise.all(numbers.map((number) => calls.query("echo", [number])));
      expect(await clock.until(results)).toEqual(numbers);
      expect([sent.splice(0), open.most]).toEqual([numbers, 2_048]);
      await clock.advance(1);
    }
  });

  it("are not sent once aborted, and pass on their turns", async () => {
    const { clock, calls, sent } = connect();
    const caller = new AbortController();
    const isAborted = (number) => number >= 2_048 && number < 4_500;
    const outcomes = Promise.allSettled(
      numbers.map((n) => calls.query("echo", [n], isAborted(n) ? caller.signal : undefined)),
    );
    caller.abort();
    const results = (await clock.until(outcomes)).flatMap(({ value }) => value ?? []);
    expect(results).toEqual(numbers.filter((number) => !isAborted(number)));
    expect(sent).toEqual(results);
  });
});
