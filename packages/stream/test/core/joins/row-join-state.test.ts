import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Change, changesOf, layersOf } from "../../../src/core/state/changelog.ts";
import { inGroupOf, keyGroup } from "../../../src/core/state/key-groups.ts";
import type { CheckpointLayer } from "../../../src/core/state/layer.ts";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";
import { backends } from "../../backends.ts";
import { push } from "../state/busy-keys.ts";
import { joinJob, type TableRow } from "./row-join-job.ts";

const splitAt = (wholeBytes: number) => ({
  pieces: { rows: 2, atOnceRows: 0, split: { wholeBytes, partBytes: 20 } },
});

/** Modifies both rows, as a careless function might. */
const counting = (left: TableRow, right: TableRow) => `${left.value++} ${right.value++}`;

describe.each(backends)("the rows of a table join $name", (backend) => {
  const step = fc.record({
    side: fc.constantFrom("left", "right"),
    row: fc.record({
      id: fc.constantFrom("0", "1", "01", "1n", "", "true", "\ud800"),
      key: fc.constantFrom(1, 1, 1, 2, undefined),
      value: fc.nat(99),
    }),
    next: fc.constantFrom("row", "row", "row", "checkpoint", "checkpoint", "restart"),
  });

  it.each(["checkpoints", "a changelog"])(
    "give the same changes in the same order however they are stored, restored from %s",
    async (source) => {
      const isLogged = source === "a changelog";
      const property = fc.property(
        fc.array(step, { minLength: 20, maxLength: 50 }),
        fc.constantFrom(0, 100, 800),
        (steps, wholeBytes) =>
          backend.withState(async (state) => {
            const options = { ...state, ...splitAt(wholeBytes), isLogged };
            const whole = joinJob(counting, splitAt(Infinity));
            const layers: CheckpointLayer[] = [];
            const log: Change[] = [];
            let job = joinJob(counting, { ...options, ...splitAt(Infinity) });
            for (const { side, row, next } of steps) {
              expect(push(job, [{ ...row }], side)).toEqual(push(whole, [{ ...row }], side));
              if (next === "row") continue;
              layers.push(job.checkpoint(layers.length + 1));
              log.push(...changesOf(layers.at(-1)!, v8Codec));
              if (next === "checkpoint") continue;
              await job.close();
              const restored = isLogged ? layersOf(log, v8Codec) : layers;
              job = joinJob(counting, { ...options, restored });
              await job.restored();
            }
            for (const { side, row } of steps) push(job, [{ id: row.id }], side);
            expect([...job.counts().values()].filter((one) => one.state.rows > 0)).toEqual([]);
            await job.close();
          }),
      );
      await fc.assert(property, backend.runs(12));
    },
  );
});

it("a row of a table join is in the key group of its join key", async () => {
  const keys = fc.oneof(fc.string(), fc.double(), fc.integer(), fc.bigInt(), fc.boolean());
  await fc.assert(
    fc.property(keys, fc.string(), fc.integer({ min: 1 }), (key, text, groups) => {
      expect(keyGroup(inGroupOf(key, text), groups)).toBe(keyGroup(key, groups));
    }),
  );
});

it("a table join does not write rows that it has only read", () => {
  const job = joinJob(() => undefined);
  push(
    job,
    Array.from({ length: 500 }, (_, id) => ({ id, key: 0 })),
    "left",
  );
  job.checkpoint(1);
  push(job, [{ id: 0, key: 0 }], "right");
  expect(changesOf(job.checkpoint(2), v8Codec).length).toBeLessThan(20);
});

it("a table join rejects a join key that could name one of its stored rows", () => {
  expect(() => push(joinJob(counting), [{ id: 0, key: "\0row\0" }], "left")).toThrow(
    "must not start",
  );
});

it.each([0, Infinity])("a migration converts all results, split at %d bytes", async (bytes) => {
  const first = joinJob(() => "old", splitAt(bytes));
  push(first, [{ id: 0, key: 0 }], "left");
  push(
    first,
    [1, 2, 3].map((id) => ({ id, key: 0 })),
    "right",
  );
  const second = joinJob(
    () => "new",
    { restored: [first.checkpoint(1)] },
    (results) => new Map([...results.keys()].map((id) => [id, "migrated"])),
  );
  await second.restored();
  expect(JSON.stringify(push(second, [{ id: 0, key: 0 }], "left")).match(/migrated/g)).toHaveLength(
    3,
  );
});
