import { describe, expect, it } from "vitest";
import { Listeners } from "../src/listeners.ts";

describe("Listeners", () => {
  it("calls each listener once, in order, until it unsubscribes", () => {
    const listeners = new Listeners();
    const calls = [];
    const first = (...args) => calls.push(["first", ...args]);
    const unsubscribe = listeners.add(first);
    listeners.add((...args) => calls.push(["second", ...args]));
    listeners.add(first);
    listeners.emit(1, 2);
    unsubscribe();
    listeners.emit(3);
    expect(calls).toEqual([
      ["first", 1, 2],
      ["second", 1, 2],
      ["second", 3],
    ]);
    expect(listeners.size).toBe(1);
  });

  it("skips listeners that are added or removed during delivery", () => {
    const listeners = new Listeners();
    const calls = [];
    listeners.add(() => {
      unsubscribe();
      listeners.add(() => calls.push("added"));
    });
    const unsubscribe = listeners.add(() => calls.push("removed"));
    listeners.add(() => calls.push("unchanged"));
    listeners.emit();
    expect(calls).toEqual(["unchanged"]);
  });

  it("calls all listeners when some throw, then throws the first error", () => {
    const listeners = new Listeners();
    const calls = [];
    for (const name of ["first", "second"]) {
      listeners.add(() => {
        calls.push(name);
        throw new Error(name);
      });
    }
    expect(() => listeners.emit()).toThrow("first");
    expect(calls).toEqual(["first", "second"]);
  });

  it("rejects a listener that is not a function when it is added", () => {
    expect(() => new Listeners().add("change")).toThrow('must be a function, not "change"');
  });
});
