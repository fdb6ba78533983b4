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
import { loads } from "./key-loads.ts";

describe("shares follow weights within 2%", () => {
  const nodes = [1, 2, 3, 2].map((weight, index) => ({ name: `node-${index}`, weight }));
  const weighted: Readonly<Record<string, Locator>> = {
    rendezvous: createRendezvous({ nodes }),
    jump: createJump({ nodes }),
    maglev: createMaglev({ nodes }),
    anchor: createAnchor({ nodes, capacity: 32 }),
    memento: createMemento({ nodes }),
    "multi-probe": createMultiProbe({ nodes, probes: 101 }),
    "ring of 20,000 points": createRing({ nodes, pointsPerWeight: 20_000 }),
  };

  it.each(Object.entries(weighted))("%s", (_name, locator) => {
    for (const load of loads(locator).values()) expect(Math.abs(load - 1)).toBeLessThan(0.02);
  });
});
