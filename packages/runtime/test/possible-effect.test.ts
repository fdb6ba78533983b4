import { deepStrictEqual } from "node:assert";
import { describe, expect, it } from "vitest";
import { markMaybeApplied, markNotApplied, nonAtomically } from "../src/error-brand.ts";
import { mayHaveBeenApplied } from "../src/errors.ts";
import { FileSystemError } from "../src/file-system-error.ts";

const notFound = (cause?: unknown) => new FileSystemError("not-found", "a", "gone", { cause });

describe("mayHaveBeenApplied", () => {
  it("is false for a rejected outcome, also after a copy", () => {
    const rejected = { kind: "rejected", reason: "overloaded" };
    for (const outcome of [rejected, structuredClone(rejected), { kind: "rejected" }]) {
      expect(mayHaveBeenApplied(outcome)).toBe(false);
    }
  });

  it.each([
    { kind: "unknown", reason: "timeout" },
    { kind: "rejected", reason: "session-expired" },
    { kind: "committed" },
    { kind: "undone" },
    new Error("of another library"),
    Object.assign(new Error("of another library"), { kind: "rejected", code: "invalid-option" }),
    new Error("after earlier writes", { cause: notFound() }),
    structuredClone(notFound()),
    "a string",
    null,
    undefined,
  ])("is true without proof of the opposite: %o", (value) => {
    expect(mayHaveBeenApplied(value)).toBe(true);
  });

  it("is true for any error of a call that is not atomic, and for its rewording", async () => {
    expect(mayHaveBeenApplied(notFound(notFound()))).toBe(false);
    const error = await nonAtomically(() => Promise.reject(notFound())).catch((thrown) => thrown);
    expect(mayHaveBeenApplied(error)).toBe(true);
    expect(mayHaveBeenApplied(notFound(error))).toBe(true);
  });

  it("leaves errors equal and their JSON unchanged", () => {
    const marked = markMaybeApplied(notFound());
    deepStrictEqual(marked, notFound());
    expect(JSON.stringify(marked)).toBe(JSON.stringify(notFound()));
  });

  it("stays true for a thrown value that cannot be marked", () => {
    expect(mayHaveBeenApplied(markNotApplied(new Error("rolled back")))).toBe(false);
    expect(mayHaveBeenApplied(markNotApplied(Object.freeze(new Error("frozen"))))).toBe(true);
    expect(mayHaveBeenApplied(markNotApplied("text"))).toBe(true);
  });
});
