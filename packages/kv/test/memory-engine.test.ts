import { describe, expect, it, vi } from "vitest";
import { MemoryEngine } from "../src/engine/memory-engine.ts";
import { KeyHistory } from "../src/history/key-history.ts";
import { KeyTree } from "../src/history/key-tree.ts";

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

  it("sweeps the creation of keys without searching for them", () => {
    const engine = new MemoryEngine();
    for (let at = 1; at <= 100; at++) {
      engine.write({
        key: `${at}`,
        value: "",
        createRevision: at,
        modRevision: at,
        version: 1,
        lease: 0,
      });
    }
    engine.commit();
    using searches = vi.spyOn(KeyTree.prototype, "get");
    expect(engine.sweep(101, 100)).toEqual({ removed: [], upTo: 101 });
    expect(searches).not.toHaveBeenCalled();
  });

  it.each(
    [
      [1, 0, 1],
      [1, 2, 0, 1, 2],
      [1, 0, 1, 0, 1],
      [1, 1],
      [1, 2, 1],
    ].map((versions) => ({ versions })),
  )("sweeps all but the last of the versions $versions, in steps of any size", ({ versions }) => {
    const entries = versions.map((version, at) => ({
      key: "k",
      value: "",
      createRevision: 1,
      modRevision: at + 1,
      version,
      lease: 0,
    }));
    for (let step = 1; step <= entries.length; step++) {
      const engine = new MemoryEngine();
      for (const entry of entries) engine.write(entry);
      engine.commit();
      const removed = entries.flatMap(() => engine.sweep(entries.length + 1, step).removed);
      expect(removed).toEqual(entries.slice(0, -1));
      expect([...engine.view().base()]).toEqual(entries.slice(-1));
    }
  });
});
