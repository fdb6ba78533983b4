import { pick, seededRandom, shuffled } from "@quorate/runtime";
import { BalancerCore } from "../src/core/balancer-core.ts";
import { LAYOUTS } from "./preferences.ts";

export const SEEDS = Number(process.env.KEYED_SEEDS ?? 25);
const FIRST_SEED = Number(process.env.KEYED_FIRST_SEED ?? 1);
export const KEYS = Array.from({ length: 1_500 }, (_, at) => `room-${at}`);

/** Servers in zones and priorities, some of which are down, and one more that goes down. */
export function randomFleet(seed: number) {
  const random = seededRandom(seed);
  const weights = pick(random, [[1], [1, 2]]);
  const endpoints = pick(random, [...LAYOUTS, [{}]]).flatMap((place, at) =>
    Array.from({ length: pick(random, [1, 2, 2, 3, 6]) }, (_, number) => ({
      id: `${at}-${number}`,
      host: "simulated",
      port: 1,
      weight: pick(random, weights),
      ...place,
    })),
  );
  const downShare = pick(random, [0, 0, 0.3]);
  const down = endpoints.filter(() => random.next() < downShare).map(({ id }) => id);
  const victim = pick(random, endpoints.slice(0, 3)).id;
  return { random, endpoints, down, victim };
}

/** One process's balancer. Each has the endpoints in another order, and other random numbers. */
export function startProcess(
  kind,
  { random, endpoints, down }: ReturnType<typeof randomFleet>,
  more = {},
) {
  const options = { policy: { kind }, localZone: "near", ...more };
  const core = new BalancerCore(options, seededRandom(`${random.next()}`), () => {}, 0);
  core.update(shuffled(random, endpoints), 0);
  const setHealth = (id, isHealthy) => core.checked(core.fleet.slotOf(id), isHealthy, 0, "");
  for (const id of down) setHealth(id, false);
  const locate = (context) => {
    const slot = core.pick(0, context);
    core.fleet.end(slot);
    return core.fleet.endpoints[slot].id;
  };
  const retry = (hashKey, ...tried) => locate({ hashKey, exclude: new Set(tried) });
  return {
    core,
    setHealth,
    locate,
    retry,
    owners: () => KEYS.map((hashKey) => locate({ hashKey })),
  };
}

export const shareOf = (owners, holds) => owners.filter(holds).length / owners.length;
const seeds = Array.from({ length: SEEDS }, (_, at) => FIRST_SEED + at);
export const forEachSeed = (check) => () => {
  for (const seed of seeds) check(randomFleet(seed), `seed ${seed}`);
};
