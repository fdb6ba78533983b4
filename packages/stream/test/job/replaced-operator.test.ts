import { expect, it } from "vitest";
import {
  createPipeline,
  memoryCheckpoints,
  MemorySink,
  runPipeline,
  type Source,
} from "../../src/index.ts";

const source: Source<number> = { open: () => [{ records: [1, 2], position: 2 }] };
const input = () => createPipeline().from(source).named("in");
const keyed = () => input().keyBy((value) => value);
const OPERATORS = {
  reduce: () => keyed().reduce((a, b) => a + b),
  aggregate: () =>
    keyed().aggregate({ create: () => 0, add: (sum) => sum + 1, result: Number }, Number),
  asyncMap: () => input().asyncMap(async (value) => value),
  union: () => {
    const stream = input();
    return stream.union(stream);
  },
  map: () => input().map((value) => value),
  filter: () => input().filter(() => true),
  flatMap: () => input().flatMap((value) => [value]),
};
type Kind = keyof typeof OPERATORS | "sink";

/** Deploys each kind under one name, and returns whether each deployment failed. */
async function deploy(...kinds: Kind[]): Promise<boolean[]> {
  const checkpoints = memoryCheckpoints();
  const reports = [];
  for (const kind of kinds) {
    const sink = new MemorySink<unknown>();
    const pipeline =
      kind === "sink" ? input().to(sink, "it") : OPERATORS[kind]().named("it").to(sink, "out");
    const end = await runPipeline(pipeline, { checkpoints }).done.catch(() => "failed");
    reports.push(end === "failed");
  }
  return reports;
}

it.each(["map", "filter", "flatMap", "sink"] as const)(
  "a %s that takes the name of a stateful operator fails, and the earlier program still starts",
  async (kind) => {
    for (const earlier of ["reduce", "aggregate", "asyncMap"] as const)
      expect(await deploy(earlier, earlier, kind, earlier)).toEqual([false, false, true, false]);
  },
);

it.each([
  ["reduce", "union"],
  ["reduce", "asyncMap"],
  ["asyncMap", "reduce"],
  ["asyncMap", "union"],
] as const)("the state of %s is not silently discarded by %s", async (earlier, later) => {
  expect(await deploy(earlier, later)).toEqual([false, true]);
});
