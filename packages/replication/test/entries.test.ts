import * as fc from "fast-check";
import { expect, it } from "vitest";
import { ByteWriter } from "../src/core/byte-writer.ts";
import { Entries } from "../src/core/entries.ts";
import { createEntry } from "../src/core/entry.ts";

const entry = fc
  .tuple(fc.nat(), fc.constantFrom("noop", "command", "configuration"), fc.uint8Array())
  .map(([term, kind, payload]) => createEntry(term, kind, payload));
const groups = fc.array(fc.array(entry, { maxLength: 4 }), { maxLength: 4 });
const SEEDED = { seed: 1 };

function encoded(entries: Entries): Uint8Array {
  const writer = new ByteWriter();
  entries.writeTo(writer);
  return writer.finish();
}

it("runs behave like the array of their entries", async () => {
  await fc.assert(
    fc.property(groups, fc.nat(16), fc.nat(16), (parts, start, end) => {
      const entries = parts.reduce((all, part) => all.concat(Entries.of(part)), Entries.NONE);
      const array = parts.flat();
      expect(Array.from(entries.slice(start, end))).toEqual(array.slice(start, end));
      expect(entries.slice(start).length).toBe(array.slice(start).length);
      expect(entries.termAt(start - 1)).toBe(array[start - 1]?.term);
      expect(entries.recordBytes).toBe(array.reduce((sum, { record }) => sum + record.length, 0));
    }),
    SEEDED,
  );
});

it("the bytes of a run are those that 0.2.0 sends: each record after its length", async () => {
  await fc.assert(
    fc.property(fc.array(entry), (array) => {
      const writer = new ByteWriter();
      for (const { record } of array) writer.bytes(record);
      const bytes = writer.finish();
      expect(encoded(Entries.of(array))).toEqual(bytes);
      expect([...Entries.parse(bytes, () => {})]).toEqual(array);
    }),
    SEEDED,
  );
});

it.each([
  ["a cut length", [7, 0]],
  ["a cut record", [8, 0, 0, 0, 1, 1, 0, 0, 0, 0, 0]],
  ["a record shorter than its header", [6, 0, 0, 0, 1, 1, 0, 0, 0, 0]],
  ["a length that is negative as a signed integer", [252, 255, 255, 255, 1, 1, 0, 0, 0, 0, 0]],
  ["an unknown kind", [7, 0, 0, 0, 3, 1, 0, 0, 0, 0, 0]],
])("a run that ends in %s is rejected", (_, tail) => {
  const bytes = Uint8Array.of(...encoded(Entries.of([createEntry(1, "noop")])), ...tail);
  expect(() => Entries.parse(bytes, () => {})).toThrow("a message has an invalid entry");
});
