import { describe, expect, it, vi } from "vitest";
import { MemoryEngine } from "../src/engine/memory-engine.ts";
import { KeyHistory } from "../src/history/key-history.ts";
import { KvStateMachine } from "../src/kv-state-machine.ts";

describe("the memory engine", () => {
  it("copies the history of a frequently written key once per sweep", () => {
    const engine = new MemoryEngine();
    for (let version = 1; version <= 1_000; version++) {
      const value = `${version}`;
      engine.write({ key: "k", value, createRevision: 1, modRevision: version, version, lease: 0 });
    }
    engine.commit();
    using copies = vi.spyOn(KeyHistory.prototype, "from");

    const { removed, upTo } = engine.sweep(900, 500);

    expect(copies).toHaveBeenCalledOnce();
    expect(upTo).toBe(501);
    expect(removed).toHaveLength(499);
    expect(engine.rangeAt(500, "k", "")).toMatchObject([{ value: "500" }]);
  });
});

it("a state machine rejects an engine in the wrong argument instead of ignoring it", () => {
  const engine = new MemoryEngine();
  for (const args of [[engine], [{ engine }], [{}, engine]]) {
    expect(() => new KvStateMachine(...args)).toThrow("the engine is in the wrong argument");
  }
});
