import { expect, it } from "vitest";
import {
  checkEffects,
  checkLinearizability,
  History,
  registerModel,
} from "../src/checker/index.ts";
import {
  createSimulation,
  Nemesis,
  reportFailure,
  SimulatedNetwork,
  swarmTarget,
} from "../src/index.ts";

const typo = { typo: 1 } as never;
/** Adds the unknown option to valid ones. */
const plus = (options: object): never => ({ ...options, typo: 1 }) as never;
const world = () => createSimulation({ seed: 1 });
const definition = { name: "idle", coverage: [], faults: [], begin: () => typo };
const target = swarmTarget(definition);
const failed = { failure: {} } as never;

it.each<[string, () => unknown]>([
  ["createSimulation", () => createSimulation(plus({ seed: 1 }))],
  ["network", () => createSimulation({ seed: 1, network: typo })],
  ["disk", () => createSimulation({ seed: 1, disk: typo })],
  ["clocks", () => createSimulation({ seed: 1, clocks: typo })],
  ["runUntil", () => world().runUntil(() => true, typo)],
  ["settled", () => world().settled(Promise.resolve(), typo)],
  ["a network's setFaults", () => world().network.setFaults(typo)],
  [
    "a disk's setFaults",
    () =>
      world()
        .node("a", () => {})
        .disk.setFaults(typo),
  ],
  [
    "open",
    () =>
      world()
        .node("a", ({ fileSystem }) => fileSystem.open("/file", typo))
        .start(),
  ],
  ["SimulatedNetwork", () => new SimulatedNetwork(typo)],
  ["Nemesis", () => new Nemesis(world(), typo)],
  ["Nemesis' disk", () => new Nemesis(world(), { disk: typo } as never)],
  ["swarmTarget", () => swarmTarget(plus(definition))],
  ["a target's run", () => target.run(1, typo)],
  ["reportFailure", () => reportFailure(target, 1, { mode: "safety" }, failed, typo)],
  ["History", () => new History(typo)],
  ["checkLinearizability", () => checkLinearizability([], registerModel(), typo)],
  ["checkEffects", () => checkEffects(typo)],
])("%s rejects an unknown option and lists the valid ones", async (_, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option "[\w.[\]]*typo"; valid options: \w/),
  });
});
