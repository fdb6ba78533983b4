import * as fc from "fast-check";
import { expect, it } from "vitest";
import {
  type ChunkCounts,
  cutEntries,
  EntryAssembler,
} from "../../src/kafka-tasks/entry-chunks.ts";
import type { Change } from "../../src/core/state/changelog.ts";

function live(log: readonly Change[]): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const { key, value } of log) {
    if (value) values.set(key, Buffer.from(value).toString("hex"));
    else values.delete(key);
  }
  return values;
}

const entry = fc.record({
  key: fc.constantFrom("op/own", "op/string/a", "op/string/chunk/0/a\n", "chunk/part/1/number/1"),
  value: fc.option(fc.uint8Array({ maxLength: 40, size: "max" })),
});
const commit = fc.record({
  entries: fc.array(entry, { maxLength: 4 }),
  maxBytes: fc.integer({ min: 4, max: 30 }),
  /** Number of messages that an attempt with larger chunks writes before it is rejected. */
  rejectedAfter: fc.option(fc.nat(8)),
  restarts: fc.boolean(),
});

it("entries survive rejections, restarts and any partial compaction, and leave no stale chunk", async () => {
  const property = fc.property(
    fc.array(commit),
    fc.iterator(fc.boolean(), { minLength: Infinity }),
    (commits, coins) => {
      let log: Change[] = [];
      let counts: ChunkCounts = new Map();
      const written: Change[] = [];
      const needed = new Map<string, number>();
      for (const { entries, maxBytes, rejectedAfter, restarts } of commits) {
        if (rejectedAfter !== null) {
          log.push(...cutEntries(entries, 2 * maxBytes, counts).messages.slice(0, rejectedAfter));
        }
        const { messages, onWritten } = cutEntries(entries, maxBytes, counts);
        onWritten();
        written.push(...entries);
        for (const { key, value } of entries) {
          const chunks = Math.ceil((value?.length ?? 0) / maxBytes);
          needed.set(key, chunks > 1 ? chunks : 0);
        }
        log = [...log, ...messages].filter(
          ({ key }, at, all) =>
            all.findLastIndex((one) => one.key === key) === at || coins.next().value,
        );
        if (restarts) counts = new Map();
        const assembler = new EntryAssembler(restarts ? counts : undefined);
        expect(live(log.flatMap((one) => assembler.entriesOf([one])))).toEqual(live(written));
        assembler.checkComplete();
        const chunks = [...needed.values()].reduce((sum, one) => sum + one, 0);
        expect(live(log).size).toBe(live(written).size + chunks);
      }
    },
  );
  await fc.assert(property, { numRuns: 200 });
});

const cut = (text: string) =>
  cutEntries([{ key: "op/own", value: Buffer.from(text) }], 2, new Map()).messages;

it.each([
  ["is missing", cut("abcd").slice(1)],
  ["belongs to another version", cut("abcd").with(0, cut("efgh")[0]!)],
])("a restore fails if a chunk %s", (_, log) => {
  const assembler = new EntryAssembler();
  expect(assembler.entriesOf(log)).toEqual([]);
  expect(() => assembler.checkComplete()).toThrow("op/own are missing or corrupt");
});
