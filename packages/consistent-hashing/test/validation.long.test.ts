import { describe, expect, it } from "vitest";
import { createEnvoyRing, createJump } from "../src/index.ts";
import { keys, names } from "./all-algorithms.ts";

function error(code: string, text: string): unknown {
  return expect.objectContaining({ code, message: expect.stringContaining(text) as unknown });
}

describe("documented limits", () => {
  it("a locator holds 1,048,576 nodes and rejects one more", () => {
    const locator = createJump({ nodes: names(2 ** 20).toReversed() });
    expect(locator.has(locator.locate("key"))).toBe(true);
    expect(() => locator.add("extra")).toThrow(error("full", "1048576 nodes"));
  });

  it("Envoy's ring holds more nodes than a function call can have arguments", () => {
    const locator = createEnvoyRing({ nodes: names(200_000) });
    expect(new Set(keys(10).map((key) => locator.locate(key))).size).toBe(10);
  });
});
