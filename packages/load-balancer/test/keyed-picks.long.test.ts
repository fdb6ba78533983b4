import { describe, expect, it } from "vitest";
import { forEachSeed, KEYS, SEEDS, shareOf, startProcess } from "./random-fleet.ts";

/** Of all keys. It covers the sample, uneven rings, and the keys that Maglev moves besides. */
const TOLERANCE = 0.08;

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
});
