import { describe, expect, it } from "vitest";
import {
  createAnchor,
  createJump,
  createMaglev,
  createMemento,
  createMultiProbe,
  createRendezvous,
  createRing,
  type Locator,
} from "../src/index.ts";
import { ALL, names } from "./all-algorithms.ts";
import { KEYS, loads } from "./key-loads.ts";

function deviation(values: Iterable<number>): number {
  const all = [...values];
  return Math.sqrt(all.reduce((sum, value) => sum + (value - 1) ** 2, 0) / all.length);
}

/** Returns the relative deviation that random sampling causes even with a perfect algorithm. */
function samplingNoise(keysPerNode: number): number {
  return 1 / Math.sqrt(keysPerNode);
}

describe("balance matches the theory", () => {
  it.each([10, 100, 1_000])(
    "a ring of %i nodes deviates by 1/√points plus sampling noise",
    (count) => {
      const actual = deviation(loads(createRing({ nodes: names(count) })).values());
      const theory = Math.hypot(1 / Math.sqrt(160), samplingNoise(KEYS.length / count));
      // The measured deviation has a relative error of 1/√(2n). Allow three times that.
      expect(actual).toBeLessThan(theory * (1 + 3 / Math.sqrt(2 * count)));
    },
  );

  it("four times as many ring points halve the deviation", () => {
    const exact = (pointsPerWeight: number): number => {
      const shares = createRing({ nodes: names(500), pointsPerWeight }).shares();
      return deviation([...shares.values()].map((share) => share * 500));
    };
    expect(exact(640) / exact(160)).toBeGreaterThan(0.4);
    expect(exact(640) / exact(160)).toBeLessThan(0.6);
  });

  const perfect: Readonly<Record<string, (nodes: string[]) => Locator>> = {
    rendezvous: (nodes) => createRendezvous({ nodes }),
    jump: (nodes) => createJump({ nodes }),
    anchor: (nodes) => createAnchor({ nodes, capacity: 2 * nodes.length }),
    memento: (nodes) => createMemento({ nodes }),
  };

  it.each(Object.entries(perfect))("%s deviates only by sampling noise", (_name, create) => {
    const actual = deviation(loads(create(names(50))).values());
    expect(actual).toBeLessThan(1.3 * samplingNoise(KEYS.length / 50));
  });

  it.each(["anchor", "memento"])(
    "%s stays balanced after half of the nodes are removed",
    (name) => {
      const locator = (perfect[name] as (nodes: string[]) => Locator)(names(100));
      for (let index = 0; index < 100; index += 2) locator.remove(`node-${index}`);
      const actual = deviation(loads(locator).values());
      expect(actual).toBeLessThan(1.3 * samplingNoise(KEYS.length / 50));
    },
  );

  it("Maglev shares are within 1% with 100 table entries per node", () => {
    const shares = createMaglev({ nodes: names(600) }).shares();
    for (const share of shares.values()) expect(Math.abs(share * 600 - 1)).toBeLessThan(0.01);
  });

  it("with k probes, no share exceeds 1 + 1/(k - 1) times the mean plus sampling noise", () => {
    const max = Math.max(...loads(createMultiProbe({ nodes: names(40) })).values());
    expect(max).toBeLessThan(1 + 1 / 20 + 4 * samplingNoise(KEYS.length / 40));
  });
});

describe("shares follow weights within 2%", () => {
  const nodes = [1, 2, 3, 2].map((weight, index) => ({ name: `node-${index}`, weight }));

  it("the default ring is within three standard deviations of the weights", () => {
    const shares = createRing({ nodes }).shares();
    for (const { name, weight } of nodes) {
      const fair = weight / 8;
      const sigma = fair * Math.sqrt((1 - fair) / (160 * weight));
      expect(Math.abs((shares.get(name) ?? 0) - fair)).toBeLessThan(3 * sigma);
    }
  });

  it("rendezvous and Maglev follow fractional weights", () => {
    const fractions = [0.25, 0.5, 1.75].map((weight, index) => ({ name: `n${index}`, weight }));
    for (const locator of [
      createRendezvous({ nodes: fractions }),
      createMaglev({ nodes: fractions }),
    ]) {
      for (const load of loads(locator).values()) expect(Math.abs(load - 1)).toBeLessThan(0.02);
    }
  });
});

describe.each(Object.entries(ALL))("%s, shares", (_name, create) => {
  it("add up to 1 and match the distribution of real keys", () => {
    const locator = create(names(8).map((name, index) => ({ name, weight: 1 + (index % 3) })));
    const shares = locator.shares();
    const sum = [...shares.values()].reduce((all, share) => all + share, 0);
    expect(sum).toBeCloseTo(1, 9);
    const sample = KEYS.slice(0, 30_000);
    const total = locator.nodes().reduce((all, { weight }) => all + weight, 0);
    for (const [name, load] of loads(locator, sample)) {
      const { weight = 0 } = locator.nodes().find((node) => node.name === name) ?? {};
      expect(Math.abs((load * weight) / total - (shares.get(name) ?? 0))).toBeLessThan(0.01);
    }
  });
});
