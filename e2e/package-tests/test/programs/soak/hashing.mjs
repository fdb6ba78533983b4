import assert from "node:assert/strict";
import * as hashing from "@quorate/consistent-hashing";

/** A new node replaces the oldest of three. */
export function nodes() {
  const options = { nodes: ["node-0", "node-1", "node-2"] };
  const locators = [
    hashing.createRing(options),
    hashing.createRendezvous(options),
    hashing.createMemento(options),
    hashing.createMultiProbe(options),
    hashing.createAnchor({ ...options, capacity: 8 }),
  ];
  return {
    cycle(id) {
      for (const locator of locators) {
        locator.add(`node-${id + 3}`);
        locator.remove(`node-${id}`);
        assert.notEqual(locator.locate(`key-${id}`), `node-${id}`);
      }
    },
  };
}
