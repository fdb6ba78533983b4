import { createMaglev, createRing } from "@quorate/consistent-hashing";
import { describe, expect, it } from "vitest";
import { forEachSeed, KEYS, randomFleet, SEEDS, shareOf, startProcess } from "./random-fleet.ts";

describe.each(["ring-hash", "maglev", "bounded-load"])("%s", { timeout: 1_000 * SEEDS }, (kind) => {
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
