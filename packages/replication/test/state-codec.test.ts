import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeEntry, encodeBatch, encodeEntry } from "../src/replicate/entries/entry.ts";
import { decodeValue, encodeState, encodeValue } from "../src/replicate/state/state-codec.ts";
import { deepCopy } from "../src/replicate/state/value-copier.ts";
import { applyAction } from "./plain-calls.ts";

const text = fc.oneof(
  fc.constantFrom("", "__proto__", "constructor", "7", "\ud800", "\ufeff", "é", "a".repeat(33)),
  // These differ only in bytes that the reader's cache does not hash.
  fc.nat(9).map((digit) => `a${digit}-same-end`),
  fc.string({ unit: "binary" }),
);
const scalar = fc.oneof(
  text,
  fc.constantFrom(undefined, null, true, -0, NaN, Infinity, 2 ** 30, 1n),
  fc.double(),
);
const { tree } = fc.letrec((tie) => {
  const entries = fc.array(fc.tuple(text, tie("tree")), { maxLength: 4 });
  return {
    tree: fc.oneof(
      { maxDepth: 3 },
      scalar,
      fc.sparseArray(tie("tree"), { maxLength: 4 }),
      entries.map((all) => Object.fromEntries(all)),
      entries.map((all) => new Map(all)),
      fc.array(scalar, { maxLength: 3 }).map((members) => new Set(members)),
    ),
  };
});
/** Each object occurs twice, in lists that are short and long enough for both kinds of lookup. */
const shared = fc
  .array(tree, { maxLength: 40, size: "max" })
  .map((values) => values.map((value) => ({ value })))
  .map((boxes) => [...boxes, ...boxes.toReversed()]);

/** Unlike `toEqual`, it shows the order of keys and which objects are the same. */
function describe(value, seen = []) {
  if (typeof value !== "object" || value === null) return [typeof value, value];
  if (seen.includes(value)) return seen.indexOf(value);
  seen.push(value);
  const entries =
    typeof value.entries === "function" ? [...value.entries()] : Object.entries(value);
  return [
    Object.prototype.toString.call(value),
    entries.map(([key, item]) => [key, describe(item, seen)]),
  ];
}

test("a copy, a message and a write preserve values, key order and shared references", async () => {
  await fc.assert(
    fc.property(shared, (value) => {
      const bytes = encodeValue(value);
      expect(Buffer.compare(bytes, Buffer.concat([...encodeState(value)]))).toBe(0);
      const state = {};
      applyAction(state, (view) => void (view.value = value));
      for (const copy of [deepCopy(value), decodeValue(bytes), state.value])
        expect(describe(copy)).toEqual(describe(value));
    }),
    { numRuns: 60 },
  );
});

test("a batch has the same bytes whether or not its calls are taken from a request", async () => {
  const key = fc.constantFrom([], [undefined, "key"]);
  const further = fc.constantFrom({}, { isRepeat: true }, { other: [1] }, { other: { a: 1 } });
  await fc.assert(
    fc.property(shared, key, further, (args, rest, fields) => {
      const calls = [
        ["first", args, ...rest],
        ["second", [args[0]]],
      ];
      const request = encodeValue({ kind: "calls", ...fields, calls, joinsResults: true });
      const batch = { kind: "batch", caller: "c", sequence: 1, version: 1, timeMs: 2, calls };
      const bytes = encodeBatch(batch, request);
      expect(Buffer.compare(bytes, encodeEntry(batch))).toBe(0);
      expect(describe(decodeEntry(bytes))).toEqual(describe(batch));
    }),
    { numRuns: 40 },
  );
});
