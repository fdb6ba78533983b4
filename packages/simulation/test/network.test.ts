import { seededRandom } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import {
  createSimulation,
  generatePartition,
  type NetworkOptions,
  type Simulation,
} from "../src/index.ts";
import { PARTITION_SHAPES } from "../src/network/partition.ts";

interface Pair {
  readonly world: Simulation;
  readonly a: Transport;
  readonly b: Transport;
  /** The numbers that b received from a, with their arrival times. */
  readonly received: { readonly number: number; readonly atMs: number }[];
}

async function pair(network: NetworkOptions = {}): Promise<Pair> {
  const world = createSimulation({ seed: 11, network });
  const [a, b] = await Promise.all(
    ["a", "b"].map((name) =>
      world
        .node(name, async ({ transport }) => {
          await transport.start();
          return transport;
        })
        .start(),
    ),
  );
  const received: { number: number; atMs: number }[] = [];
  b!.onMessage("m", (_, message) => {
    received.push({ number: message[0]!, atMs: world.clock.now() });
  });
  b!.onRequest("r", (_, message) => message);
  await world.run(100);
  return { world, a: a!, b: b!, received };
}

async function sendHundred({ world, a }: Pair): Promise<void> {
  for (let number = 0; number < 100; number++) {
    a.send("b", "m", Uint8Array.of(number));
    await world.run(1);
  }
  await world.run(1_000);
}

describe("a simulated network", () => {
  it("delivers every message once and in order when there are no faults", async () => {
    const fixture = await pair({ latencyMs: { min: 2, mean: 10, max: 30 } });
    await sendHundred(fixture);
    const numbers = fixture.received.map(({ number }) => number);
    expect(numbers).toEqual(Array.from({ length: 100 }, (_, at) => at));
  });

  it.each<[string, NetworkOptions, (numbers: number[]) => boolean]>([
    ["message lost", { lossProbability: 0.3 }, (numbers) => numbers.length < 90],
    ["message duplicated", { duplicationProbability: 0.3 }, (numbers) => numbers.length > 110],
    [
      "message reordered",
      { reorderProbability: 0.3 },
      (numbers) => numbers.length === 100 && numbers.some((each, at) => each < numbers[at - 1]!),
    ],
  ])(
    "%s: occurs and is counted, while requests still arrive exactly once",
    async (fault, options, holds) => {
      const fixture = await pair(options);
      await sendHundred(fixture);
      expect(holds(fixture.received.map(({ number }) => number))).toBe(true);
      expect(fixture.world.trace.counts()[fault]).toBeGreaterThan(10);
      const { world, a } = fixture;
      const responses = Array.from({ length: 50 }, (_, at) =>
        a.request("b", "r", Uint8Array.of(at)),
      );
      const all = await world.settled(Promise.all(responses));
      expect(all.map((response) => response[0])).toEqual(Array.from({ length: 50 }, (_, at) => at));
    },
  );

  it("holds back messages on a clogged link and then delivers all of them", async () => {
    const fixture = await pair();
    const { world, received } = fixture;
    const untilMs = world.clock.now() + 500;
    world.network.clog("a", "b", 500);
    await sendHundred(fixture);
    expect(received).toHaveLength(100);
    expect(received[0]!.atMs).toBeGreaterThanOrEqual(untilMs);
  });

  it("limits the bandwidth of a slow link, whose queue fills up", async () => {
    const { world, a, received } = await pair({
      maxMessageBytes: 100_000,
      maxQueuedBytesPerPeer: 200_000,
    });
    world.network.slow("a", "b", 10_000);
    const sent = Array.from({ length: 5 }, () => a.send("b", "m", new Uint8Array(50_000)));
    expect(sent).toEqual([true, true, true, false, false]);
    await world.run(5_500);
    expect(received).toHaveLength(1);
    world.network.heal();
  });

  it("keeps its bandwidth after healing, and lets a message pass a long stream", async () => {
    const { world, a, b, received } = await pair({ bytesPerSecond: 100_000 });
    world.network.heal();
    let bytes = 0;
    b.onStream("s", async (_, stream) => {
      for await (const chunk of stream) bytes += chunk.length;
    });
    void a.openStream("b", "s").then((stream) => stream.write(new Uint8Array(1_000_000)));
    await world.run(4_500);
    a.send("b", "m", Uint8Array.of(1));
    await world.run(500);
    expect(received).toHaveLength(1);
    expect(bytes / 500_000).toBeCloseTo(1, 1);
  });

  it.each([15, 150, 400])("lets a stream fill a link with %i ms of latency", async (ms) => {
    const latencyMs = { min: ms, mean: ms, max: ms };
    const { world, a, b } = await pair({ bytesPerSecond: 300_000, latencyMs });
    let bytes = 0;
    b.onStream("s", async (_, stream) => {
      for await (const chunk of stream) bytes += chunk.length;
    });
    void a.openStream("b", "s").then((stream) => stream.write(new Uint8Array(7_000_000)));
    await world.run(10_000);
    bytes = 0;
    await world.run(10_000);
    expect(bytes / 3_000_000).toBeCloseTo(1, 1);
  });

  it("drops messages in a two-way partition, and breaks the connection after silenceMs", async () => {
    const { world, a, received } = await pair({ silenceMs: { min: 2_000, max: 2_000 } });
    const states: string[] = [];
    a.onPeer(({ state }) => states.push(state));
    world.network.partition([
      ["a", "b"],
      ["b", "a"],
    ]);
    expect(a.send("b", "m", Uint8Array.of(1))).toBe(true);
    const request = a.request("b", "r", Uint8Array.of(1));
    const outcome = expect(world.settled(request)).rejects.toMatchObject({
      code: "connection-lost",
    });
    await world.run(1_999);
    expect(states).toEqual([]);
    await outcome;
    expect(states).toEqual(["down"]);
    world.network.heal();
    await world.run(100);
    expect(states).toEqual(["down", "up"]);
    expect(received).toEqual([]);
    expect(world.trace.counts()["message lost in a partition"]).toBe(1);
  });

  it("drops 150,000 messages that are in flight in a partition", async () => {
    const { world, a } = await pair({ latencyMs: { min: 10, mean: 10, max: 10 } });
    world.network.block("a", "b");
    a.send("b", "m", new Uint8Array());
    await world.run(1);
    for (let sent = 0; sent < 150_000; sent++) a.send("b", "m", new Uint8Array());
    await world.run(100);
    expect(world.trace.counts()["message lost in a partition"]).toBe(150_001);
  });

  it("holds back requests on a link blocked in one direction, and delivers the reverse", async () => {
    const { world, a, b, received } = await pair();
    const back: number[] = [];
    a.onMessage("m", (_, message) => back.push(message[0]!));
    world.network.block("a", "b");
    a.send("b", "m", Uint8Array.of(1));
    b.send("a", "m", Uint8Array.of(2));
    const request = a.request("b", "r", Uint8Array.of(3));
    await world.run(5_000);
    expect(received).toEqual([]);
    expect(back).toEqual([2]);
    world.network.unblock("a", "b");
    expect(await world.settled(request)).toEqual(Uint8Array.of(3));
  });

  it("detects a crashed peer after silenceMs and a killed peer promptly", async () => {
    for (const [how, minMs, maxMs] of [
      ["crash", 1_000, 5_001],
      ["kill", 0, 100],
    ] as const) {
      const { world, a } = await pair();
      let downAtMs = Number.NaN;
      a.onPeer(({ state }) => {
        if (state === "down") downAtMs = world.clock.now();
      });
      const beginMs = world.clock.now();
      world.nodes[1]![how]();
      await world.run(10_000);
      expect(downAtMs - beginMs).toBeGreaterThanOrEqual(minMs);
      expect(downAtMs - beginMs).toBeLessThan(maxMs);
    }
  });
});

describe("a partition", () => {
  const nodes = ["a", "b", "c", "d", "e"];
  const generate = (shape: (typeof PARTITION_SHAPES)[number], seed: number) =>
    generatePartition(seededRandom(seed), nodes, shape, "both");
  /** The nodes that each node can reach, including itself. */
  const sees = (links: readonly (readonly [string, string])[]): string[][] =>
    nodes.map((from) => nodes.filter((to) => !links.some(([f, t]) => f === from && t === to)));

  it.each([...Array(20).keys()])("produces the group sizes of its shape (seed %i)", (seed) => {
    const sizes = (shape: (typeof PARTITION_SHAPES)[number]): number[] =>
      sees(generate(shape, seed))
        .map(({ length }) => length)
        .toSorted((a, b) => a - b);
    expect(sizes("one-node")).toEqual([1, 4, 4, 4, 4]);
    expect([
      [1, 4, 4, 4, 4],
      [2, 2, 3, 3, 3],
    ]).toContainEqual(sizes("minority"));
    expect(sizes("bridge")).toEqual([3, 3, 3, 3, 5]);
    const ring = sees(generate("majorities-ring", seed));
    expect(ring.map(({ length }) => length)).toEqual([3, 3, 3, 3, 3]);
    expect(new Set(ring.map((seen) => seen.join())).size).toBe(5);
  });

  it.each([5, 6, 7, 8, 9, 10, 11])("lets each of %i nodes in a ring reach a majority", (count) => {
    const names = Array.from({ length: count }, (_, at) => `n${at}`);
    const links = generatePartition(seededRandom(1), names, "majorities-ring", "both");
    for (const name of names) {
      const blocked = links.filter(([from]) => from === name).length;
      expect(blocked).toBeGreaterThan(0);
      expect(blocked).toBeLessThan(count / 2);
    }
  });

  it("one-way: blocks exactly one direction of each separated pair", () => {
    for (const shape of PARTITION_SHAPES) {
      const both = generate(shape, 1);
      const oneWay = generatePartition(seededRandom(1), nodes, shape, "one-way");
      expect(oneWay).toHaveLength(both.length / 2);
      for (const [from, to] of oneWay) {
        expect(oneWay.some(([f, t]) => f === to && t === from)).toBe(false);
      }
    }
  });
});

it("a reordered message is at most reorderWindowMs late", async () => {
  const latencyMs = { min: 1, mean: 1, max: 1 };
  const fixture = await pair({ latencyMs, reorderProbability: 1, reorderWindowMs: 5 });
  const startedMs = fixture.world.clock.now();
  await sendHundred(fixture);
  const delays = fixture.received.map(({ number, atMs }) => atMs - startedMs - number - 1);
  expect(Math.max(...delays)).toBeGreaterThan(4);
  expect(Math.max(...delays)).toBeLessThanOrEqual(5);
});
