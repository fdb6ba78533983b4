import { createMaglev, createRing } from "@quorate/consistent-hashing";
import { pick, seededRandom, shuffled } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import { BalancerCore } from "../src/core/balancer-core.ts";
import { LAYOUTS } from "./preferences.ts";

const SEEDS = Number(process.env.KEYED_SEEDS ?? 25);
const FIRST_SEED = Number(process.env.KEYED_FIRST_SEED ?? 1);
const KEYS = Array.from({ length: 1_500 }, (_, at) => `room-${at}`);
/** Of all keys. It covers the sample, uneven rings, and the keys that Maglev moves besides. */
const TOLERANCE = 0.08;

/** Servers in zones and priorities, some of which are down, and one more that goes down. */
function randomFleet(seed: number) {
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
function startProcess(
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

const shareOf = (owners, holds) => owners.filter(holds).length / owners.length;
const seeds = Array.from({ length: SEEDS }, (_, at) => FIRST_SEED + at);
const forEachSeed = (check) => () => {
  for (const seed of seeds) check(randomFleet(seed), `seed ${seed}`);
};

describe.each(["ring-hash", "maglev", "bounded-load"])("%s", { timeout: 1_000 * SEEDS }, (kind) => {
  it(
    "two processes with the same view agree on every key and on its retries",
    forEachSeed((fleet, seed) => {
      const [first, second] = [startProcess(kind, fleet), startProcess(kind, fleet)];
      for (const { setHealth } of [first, second]) setHealth(fleet.victim, false);
      const owners = first.owners();
      expect(second.owners(), seed).toEqual(owners);
      // Under bounded loads, a key's endpoint depends on the requests in flight by design.
      if (kind !== "bounded-load") for (let open = 0; open < 7; open++) second.core.pick(0, {});
      const healthy = fleet.endpoints.filter(
        ({ id }) => ![...fleet.down, fleet.victim].includes(id),
      );
      const retries = ({ retry }) =>
        KEYS.slice(0, 40).map((key, at) => {
          const next = healthy.length > 1 && retry(key, owners[at]);
          return [next, healthy.length > 2 && retry(key, owners[at], next)];
        });
      expect(retries(second), seed).toEqual(retries(first));
    }),
  );

  it(
    "an outage moves no more of the other servers' keys than their shares require, and all return",
    forEachSeed((fleet, seed) => {
      const { owners, setHealth, locate } = startProcess(kind, { ...fleet, down: [] });
      const before = owners();
      setHealth(fleet.victim, false);
      const during = owners();
      const keyless = KEYS.map(() => locate({}));
      let required = shareOf(before, (id) => id === fleet.victim);
      for (const { id } of fleet.endpoints) {
        const [was, is] = [before, during].map((all) => shareOf(all, (owner) => owner === id));
        if (id !== fleet.victim) required += Math.max(0, was - is);
        expect(Math.abs(is - shareOf(keyless, (other) => other === id)), seed).toBeLessThan(0.15);
      }
      expect(
        shareOf(during, (id, at) => id !== before[at]),
        seed,
      ).toBeLessThan(required + TOLERANCE);
      setHealth(fleet.victim, true);
      expect(owners(), seed).toEqual(before);
    }),
  );

  it(
    "a retry prefers a healthy server, and after an error one in the key's place",
    forEachSeed((fleet, seed) => {
      const { core, owners, retry } = startProcess(kind, fleet);
      const healthy = fleet.endpoints
        .filter(({ id }) => !fleet.down.includes(id))
        .map(({ id }) => id);
      const firsts = owners().slice(0, 40);
      if (core.panic || healthy.length < 2) return;
      for (const [at, owner] of firsts.entries()) {
        const near = healthy.filter((id) => id !== owner && id[0] === owner[0]);
        expect(near.length > 0 ? near : healthy, seed).toContain(retry(KEYS[at], owner));
      }
      const slot = core.fleet.slotOf(firsts[0]);
      core.fleet.begin(slot);
      core.finish(slot, 0, 0, "refused", false, 0);
      for (const key of KEYS.slice(0, 40)) expect(healthy, seed).toContain(retry(key, firsts[0]));
    }),
  );

  it(
    "after a change of the endpoints, a process in slow start agrees with a new one",
    forEachSeed((fleet, seed) => {
      const down = [...fleet.down, fleet.victim];
      const added = { ...fleet.endpoints[0], id: "0-new" };
      const endpoints = [...fleet.endpoints, added];
      const old = startProcess(kind, { ...fleet, down }, { slowStart: { windowMs: 1e6 } });
      old.owners();
      old.core.update(endpoints, 0);
      expect(old.owners(), seed).toEqual(
        startProcess(kind, { ...fleet, endpoints, down }).owners(),
      );
    }),
  );

  it("three places that each lack servers get their shares of the keys", () => {
    const endpoints = [0, 1, 2].flatMap((priority) =>
      [0, 1, 2, 3, 4].map((at) => ({
        id: `${priority}-${at}`,
        host: "simulated",
        port: 1,
        priority,
      })),
    );
    const down = endpoints.filter(({ id }) => id[0] !== "2" && id[2] > "1").map(({ id }) => id);
    down.push("0-1", "1-1");
    const owners = startProcess(
      kind,
      { ...randomFleet(1), endpoints, down },
      { overprovisioningFactor: 2 },
    ).owners();
    for (const [priority, share] of [0.4, 0.4, 0.2].entries())
      expect(shareOf(owners, (id) => id[0] === `${priority}`)).toBeCloseTo(share, 1);
  });

  it("without a preference, keys go to their owners among the healthy servers", () => {
    const endpoints = ["a", "b", "c", "d"].map((id) => ({
      id,
      host: "simulated",
      port: 1,
      weight: 1,
    }));
    const { owners } = startProcess(kind, { ...randomFleet(1), endpoints, down: ["b"] });
    const locator = kind === "maglev" ? createMaglev() : createRing();
    for (const name of ["a", "c", "d"]) locator.add({ name });
    expect(owners()).toEqual(KEYS.map((key) => locator.locate(key)));
  });
});

it(
  "on a ring, a retry after a refusal goes to the server that gets the key once its owner is down",
  { timeout: 1_000 * SEEDS },
  forEachSeed((fleet, seed) => {
    const { core, owners, retry, setHealth } = startProcess("ring-hash", fleet);
    const before = owners();
    const moved = KEYS.flatMap((key, at) => (before[at] === fleet.victim ? [at] : [])).slice(0, 50);
    const slot = core.fleet.slotOf(fleet.victim);
    core.fleet.begin(slot);
    core.finish(slot, 0, 0, "refused", false, 0);
    const retried = moved.map((at) => retry(KEYS[at], fleet.victim));
    setHealth(fleet.victim, false);
    const after = owners();
    // In panic mode, a server that fails its health checks keeps its keys.
    if (!core.panic) expect(retried, seed).toEqual(moved.map((at) => after[at]));
  }),
);

it("the retries of a hot key respect the bound on loads", () => {
  const endpoints = "abcdefghij".split("").map((id) => ({ id, host: "simulated", port: 1 }));
  const { core, locate } = startProcess("bounded-load", { ...randomFleet(1), endpoints, down: [] });
  const context = { hashKey: "hot", exclude: new Set([locate({ hashKey: "hot" })]) };
  for (let retry = 0; retry < 200; retry++) core.pick(0, context);
  expect(Math.max(...core.fleet.inFlight)).toBeLessThanOrEqual(25);
});

it("retries that leave their priority respect the standbys' weights and bound", () => {
  const endpoints = [1, 9, 1].map((weight, at) => {
    return { id: `${at}`, host: "simulated", port: 1, weight, priority: Math.min(at, 1) };
  });
  const fleet = { ...randomFleet(1), endpoints, down: [] };
  const { retry } = startProcess("ring-hash", fleet);
  expect(shareOf(KEYS, (key) => retry(key, "0") === "1")).toBeCloseTo(0.9, 1);

  const { core } = startProcess("bounded-load", {
    ...fleet,
    endpoints: endpoints.map((one) => ({ ...one, weight: 1 })),
  });
  for (let open = 0; open < 200; open++) core.pick(0, { hashKey: "hot", exclude: new Set(["0"]) });
  expect(Math.max(...core.fleet.inFlight)).toBeLessThanOrEqual(125);
});
