import { FileSystemError, seededRandom } from "@quorate/runtime";
import { afterEach, describe, expect, it, vi } from "vitest";
import {
  createSimulation,
  generatePartition,
  isDiskError,
  Nemesis,
  type SimulatedNode,
  type Simulation,
} from "../src/index.ts";

/** Passes a value of the wrong type, as a JavaScript caller can. */
const wrong = (value: unknown): never => value as never;

const invalid = (text: string): unknown =>
  expect.objectContaining({ code: "invalid-option", message: expect.stringContaining(text) });

afterEach(() => vi.restoreAllMocks());

describe("createSimulation", () => {
  it.each<[unknown, string]>([
    [7, "takes an options object"],
    [{}, "seed must be"],
    [{ seed: Number.NaN }, "not NaN"],
    [{ seed: 1, netwrok: {} }, 'unknown option "netwrok"'],
    [{ seed: 1, lossProbability: 0.1 }, 'unknown option "lossProbability"'],
    [{ seed: 1, network: { lossProbabilty: 0.1 } }, 'unknown option "lossProbabilty"'],
    [{ seed: 1, network: { loss: 0.1 } }, 'unknown option "loss"'],
    [{ seed: 1, network: { lossProbability: "0.1" } }, 'not "0.1"'],
    [{ seed: 1, network: { latencyMs: 5 } }, "latencyMs must be an object"],
    [{ seed: 1, network: { latencyMs: { min: 5, mean: 1, max: 9 } } }, "min <= mean <= max"],
    [{ seed: 1, disk: { syncErrorProbabilty: 1 } }, 'unknown option "syncErrorProbabilty"'],
    [{ seed: 1, disk: { atPowerLoss: "tear" } }, 'not "tear"'],
    [{ seed: 1, disk: { capacityBytes: Number.NaN } }, "capacityBytes must be"],
    [{ seed: 1, clock: { skewPpm: 1 } }, 'unknown option "clock"'],
    [{ seed: 1, clocks: { skewPpm: 500_000 } }, "clocks.skewPpm must be"],
    [{ seed: 1, damagedNodes: Number.NaN }, "damagedNodes must be"],
    [{ seed: 1, guard: "false" }, "guard must be"],
  ])("rejects %j", (options, message) => {
    expect(() => createSimulation(wrong(options))).toThrow(invalid(message));
  });

  it("uses the default for an option that is undefined", async () => {
    const world = createSimulation(wrong({ seed: 1, disk: { latencyMs: undefined } }));
    const node = world.node("a", ({ fileSystem }) => fileSystem.list("."));
    expect(await node.start()).toEqual([]);
  });
});

describe("a simulation's methods", () => {
  const plan = (fault: unknown): never => wrong([{ number: 0, atMs: 1, fault }]);
  const nemesis = (world: Simulation): Nemesis =>
    new Nemesis(world, { disk: {}, mayRot: () => true, onStartFailed: () => "leave" });

  it.each<[string, (world: Simulation, node: SimulatedNode) => unknown]>([
    ["run() must be", (world) => world.run(wrong(undefined))],
    ['not "100"', (world) => world.run(wrong("100"))],
    ["withinMs must be", (world) => world.runUntil(() => false, { withinMs: Number.NaN })],
    ["takes an options object", (world) => world.runUntil(() => false, wrong(500))],
    ["must be synchronous", (world) => world.runUntil(wrong(async () => false))],
    ["must be a promise", (world) => world.settled(wrong(async () => {}))],
    ["delay must be", (world) => world.sleep(Number.NaN)],
    [
      "delay must be",
      (world) =>
        world.clock.setTimer(
          wrong(() => {}),
          wrong(5),
        ),
    ],
    [
      "delay must be",
      (world) => world.node("b", ({ clock }) => clock.setTimer(Number.NaN, () => {})).start(),
    ],
    ["program must be", (world) => world.node("b", wrong({}))],
    ["clock rate must be", (_, node) => node.setClockRate(0)],
    ["jump must be", (_, node) => node.jumpWallClock(Number.NaN)],
    ["fill() must be", (_, node) => node.disk.fill(wrong(undefined))],
    ["node name must be", (world, node) => world.network.block(wrong(node), "a")],
    ["[from, to] pair", (world) => world.network.partition(wrong([["a"], ["b", "c"]]))],
    ["[from, to] pair", (world) => world.network.partition(wrong(["n1", "n2"]))],
    ["clog must be", (world) => world.network.clog("a", "a", wrong(undefined))],
    ["bytesPerSecond must be", (world) => world.network.slow("a", "a", 0)],
    ['unknown option "loss"', (world) => world.network.setFaults(wrong({ loss: 1 }))],
    ['not "oneway"', () => generatePartition(seededRandom(1), ["a"], "bridge", wrong("oneway"))],
    ['not "crahs"', (world) => nemesis(world).start(plan({ kind: "crahs", node: "a" }))],
    ["forMs must be", (world) => nemesis(world).start(plan({ kind: "crash", node: "a" }))],
    [
      'unknown node "b"',
      (world) => {
        nemesis(world).start(plan({ kind: "wipe", node: "b" }));
        return world.run(10);
      },
    ],
  ])("reject an invalid argument with: %s", async (message, call) => {
    const world = createSimulation({ seed: 1 });
    const node = world.node("a", () => {});
    await expect(async () => call(world, node)).rejects.toThrow(invalid(message));
  });

  it("warn once about a network fault on an unknown node", () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const world = createSimulation({ seed: 1 });
    world.node("server", () => {});
    world.network.block("server", "clinet");
    world.network.heal();
    expect(warn.mock.calls).toEqual([[expect.stringContaining('"clinet"'), expect.anything()]]);
  });
});

describe("isDiskError", () => {
  it("follows the chain of causes, even if it is cyclic", () => {
    const cause = new FileSystemError("no-space", "/file", "disk full");
    expect(isDiskError(new Error("append failed", { cause }))).toBe(true);
    const cyclic = new Error("cyclic");
    cyclic.cause = cyclic;
    expect(isDiskError(cyclic)).toBe(false);
  });
});
