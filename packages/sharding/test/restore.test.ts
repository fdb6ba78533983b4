import { put, utf8, version, withPrefix } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { pick, seededRandom } from "@quorate/runtime";
import { expect, it, onTestFinished } from "vitest";
import { createShardAdmin, createShardedKv } from "../src/index.ts";

const NAMES = ["g1", "g2"];
const KEYS = ["k/a", "k/b", "k/c", "k/d", "k/e", "k/f"];

async function start() {
  const groups = {};
  for (const name of NAMES) {
    const store = await startLocalKv();
    onTestFinished(() => store.stop());
    groups[name] = await store.client();
  }
  return { groups, db: createShardedKv({ groups }), admin: createShardAdmin({ groups }) };
}

/** Runs random operations, and returns what each shows, apart from revisions and durations. */
async function operate({ db, admin }, seed) {
  const random = seededRandom(seed);
  const seen = [];
  for (let step = 0; step < 20; step++) {
    const [key, to, value] = [pick(random, KEYS), pick(random, NAMES), `${seed} ${step}`];
    const create = { compares: [version(key, "=", 0)], success: [put(key, value)], failure: [] };
    const operation = pick(random, [
      async () => (await db.put(key, value)).kind,
      async () => (await db.delete(key)).result.deleted,
      async () => (await db.transaction(create)).result.succeeded,
      async () => (await admin.move(key, { to })).kind,
      () => admin.split(key),
      () => admin.merge(key).catch(({ message }) => message),
      () => admin.adopt(to),
      () => admin.drain(to),
      () => admin.balance({ maxKeys: 2 }),
      () => admin.tidy(),
    ]);
    seen.push(await operation(), await admin.ranges());
    for await (const entry of db.scan(withPrefix("k/")))
      seen.push([entry.key, entry.value].map(utf8));
  }
  return seen;
}

it.each([1, 2])("restored stores answer as the originals do (seed %i)", async (seed) => {
  const [original, copy] = [await start(), await start()];
  await original.admin.initialize("g1");
  await operate(original, `history ${seed}`);
  for (const name of NAMES) {
    await copy.groups[name].importFrom([await original.groups[name].exportFrom(0)]);
  }
  expect(await operate(copy, seed)).toEqual(await operate(original, seed));
});
