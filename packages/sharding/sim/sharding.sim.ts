/**
 * Users append to lists while admins split, merge, move, drain, adopt and tidy, and crash midway.
 * Calls are lost or arrive late. Some runs add leased keys, stray keys and full stores.
 *
 * No two groups may ever own a key, the lists must be strictly serializable, and no move may leave
 * anything behind.
 */
import { utf8, withPrefix } from "@quorate/kv";
import { pick } from "@quorate/runtime";
import { sequenceDiagram } from "@quorate/simulation/internal";
import type { SimulationTarget, TargetResult } from "@quorate/simulation";
import type { SimulatedLink } from "@quorate/test-kit/simulated-link";
import { KEY_SPACE } from "../src/core/ownership.ts";
import { userKeys } from "../src/keys.ts";
import { Users } from "./users.ts";
import { COVERAGE, GROUPS, KEYS, World } from "./world.ts";

const FAULTY_MS = 20_000;
/** Time for the processes to finish and for late calls to arrive. */
const HEALED_MS = 30_000;
const ACTIONS = ["move", "move", "move", "move", "split", "split", "merge", "tidy", "drain"];

async function run(seed: string | number): Promise<TargetResult> {
  const world = new World(seed);
  const users = new Users(world);
  const failure = await simulate(world, users).then(
    () => world.violation,
    (error: Error) => world.violation ?? error,
  );
  const result = {
    operations: users.history.length,
    faults: world.trace.counts(),
    coverage: world.coverage,
    events: users.history.length,
    simulatedMs: FAULTY_MS + HEALED_MS,
    traceHash: world.trace.hash,
    plan: [],
  };
  if (!failure) return result;
  const diagram = sequenceDiagram(world.trace.recent(), ["u1", "u2", "u3", "m1", "m2", "m3"]);
  return { ...result, failure: { reason: failure.message, details: failure.stack ?? "", diagram } };
}

async function simulate(world: World, users: Users): Promise<void> {
  const { clock, random } = world;
  const owner = await clock.until(initializeConcurrently(world));
  const checkStrays = random.next() < 0.3 ? users.addStrays(owner) : undefined;
  for (const name of ["u1", "u2", "u3"]) {
    void world.supervise(name, (link) => users.append(name, link));
  }
  for (const name of ["m1", "m2"]) {
    void world.supervise(name, (link) => administer(world, name, link, ACTIONS));
  }
  // This admin is so slow that whole moves happen between two of its steps.
  const slowLink = world.link({ maxLatencyMs: pick(random, [100, 600]) });
  void administer(world, "m3", slowLink, ["adopt", "stale tidy"]);
  if (random.next() < 0.4) void users.putAndDelete();
  if (random.next() < 0.2) void users.lease();
  if (random.next() < 0.3) void fillStores(world);
  await clock.advance(FAULTY_MS);
  world.heal();
  await clock.advance(HEALED_MS);
  if (world.violation) return;
  checkStrays?.();
  await clock.until(checkFinalState(world, users));
}

/** Two processes initialize random groups at the same time. Returns the group that won. */
async function initializeConcurrently(world: World): Promise<string> {
  const attempts = [GROUPS, GROUPS.toReversed()].map(async (names) => {
    const link = world.link({ lossProbability: 0, lateProbability: 0 });
    const group = pick(world.random, GROUPS);
    await world.admin(link, names).initialize(group);
    return group;
  });
  await Promise.allSettled(attempts);
  return Promise.any(attempts);
}

async function administer(
  world: World,
  name: string,
  link: SimulatedLink,
  actions: readonly string[],
): Promise<void> {
  while (!world.isHealed && !link.isDead) {
    const action = pick(world.random, actions);
    world.trace.record(name, action, "");
    if (action === "move" || action === "drain") world.movers.add(link);
    try {
      await act(world, link, action);
    } catch (error) {
      const { code } = error as { readonly code?: string };
      if (code === undefined || code === "corrupt") world.violation ??= error as Error;
      if (code === "no-space") world.cover(code);
    }
    world.movers.delete(link);
    await world.sleep(1_000, 1);
  }
}

async function act(world: World, link: SimulatedLink, action: string): Promise<void> {
  const admin = world.admin(link);
  const key = pick(world.random, KEYS);
  const group = pick(world.random, GROUPS);
  const abortMoves = world.random.next() < 0.5;
  switch (action) {
    case "move":
      return world.cover((await admin.move(key, { to: group })).kind);
    case "split":
      if (await admin.split(world.random.next() < 0.1 ? "\0" : key)) world.cover("split");
      return;
    case "merge":
      if (await admin.merge(key)) world.cover("merged");
      return;
    case "adopt":
      if ((await admin.adopt(group)) > 0) world.cover("adopted");
      return;
    case "tidy":
      await admin.tidy({ abortMoves });
      return;
    case "stale tidy": {
      const known = abortMoves ? GROUPS.filter((name) => name !== group) : [group];
      const { kept } = await world.admin(link, known).tidy({ abortMoves });
      if (kept.length > 0) world.cover("kept by a tidy with a stale list");
      return;
    }
    default:
      return drain(world, link, group);
  }
}

/** Other admins may move ranges to the group meanwhile, but none of its old records may remain. */
async function drain(world: World, link: SimulatedLink, name: string): Promise<void> {
  const group = world.group(name);
  const oldIds = new Set(group.records().map(({ id }) => id));
  await world.admin(link).drain(name);
  world.cover("drained");
  const left = group.records().find(({ id }) => oldIds.has(id));
  if (left) world.fail(`${name} was reported as drained, but a range is ${left.state}`);
}

async function fillStores(world: World): Promise<void> {
  for (await world.sleep(3_000); !world.isHealed; await world.sleep(3_000)) {
    const name = pick(world.random, GROUPS);
    world.countFault(name, "full store");
    world.group(name).fill();
    await world.sleep(2_000);
    world.group(name).apply({ kind: "disarm" });
  }
}

async function checkFinalState(world: World, users: Users): Promise<void> {
  const link = world.link();
  const db = world.db(link);
  const admin = world.admin(link);
  // A client that needs a key ends the move that blocks it, without any admin.
  for (const key of ["0", ...KEYS]) await db.get(key);
  const { kept } = await admin.tidy({ abortMoves: true });
  if (kept.length > 0) throw new Error(`tidy kept ${kept.length} leftovers`);
  for (const group of GROUPS) await admin.adopt(group);
  // A full store must be able to give all of its ranges away.
  const full = pick(world.random, GROUPS);
  world.group(full).fill();
  await drain(world, link, full);

  const contents = new Map<string, string>();
  for await (const { key, value } of db.scan(withPrefix(""))) {
    contents.set(utf8(key), utf8(value));
    await world.sleep(0); // The virtual clock waits for only a limited number of microtasks.
  }
  users.check(contents);
  const stored = [...world.groups.values()].flatMap((group) => group.entries(userKeys(KEY_SPACE)));
  if (stored.length !== contents.size) {
    throw new Error(`finished moves left ${stored.length - contents.size} keys behind`);
  }
}

const target: SimulationTarget = { name: "sharding", coverage: COVERAGE, run };

export default target;
