import { seededRandom } from "@quorate/runtime";
import { expect, it } from "vitest";
import { NODES, VirtualStore } from "../sim/virtual-store.ts";
import { leaderlessBackup } from "../src/leaderless-backup.ts";
import { LeaderlessSets } from "../src/index.ts";
import { DEFAULT_SIZES } from "../src/stored-replica.ts";

async function collect(source) {
  const items = [];
  for await (const item of source) items.push(item);
  return items;
}

async function startStore(seed) {
  const store = new VirtualStore({ seed, sizes: { ...DEFAULT_SIZES, pageBytes: 3_000 } });
  for (const name of NODES) await store.start(name, { maxValues: 12 });
  await store.clock.advance(1_000);
  return store;
}

/** Returns the results of random operations. Contexts stay within one call, as a restore requires. */
async function history(store, seed) {
  const random = seededRandom(seed);
  const pick = (items) => items[Math.floor(random.next() * items.length)];
  const contexts = new Map();
  const results = [];
  for (let step = 0; step < 80; step++) {
    const client = store.clientAt(pick(NODES), { copies: NODES.length });
    const sets = new LeaderlessSets(client);
    const key = pick(["", "a", "é", "\uD800"]);
    const value = pick(["", `${seed} ${step}`]);
    const options = { context: contexts.get(key) ?? "{}" };
    const read = async () => {
      const { values, context } = await client.get(key);
      contexts.set(key, context);
      return values.map(String).toSorted();
    };
    const update = async (change) => [...(await sets.update("set", change)).elements.values()];
    const operation = pick([
      read,
      read,
      () => client.put(key, value),
      () => client.put(key, value, options),
      () => client.delete(key, options),
      () => collect(client.keys()),
      () => update(() => ({ add: [value, step] })),
      () => update((elements) => ({ remove: [...elements.keys()].slice(0, 1) })),
    ]);
    results.push(await store.run(operation()));
  }
  return results;
}

it.for([1, 2, 3])("a restored store responds as the original does (seed %i)", async (seed) => {
  const [original, restored] = [await startStore(seed), await startStore(-seed)];
  await history(original, seed);
  const { chunks } = await leaderlessBackup(original.clientAt("n1")).export("");
  const saved = await original.run(collect(chunks));
  async function* part() {
    yield* saved;
  }
  await restored.run(leaderlessBackup(restored.clientAt("n1")).import([part]));
  expect(await history(restored, -seed)).toEqual(await history(original, -seed));
});
