import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

describe.each(releases("table-joins"))("a table join of $release", (recording) => {
  async function resume(...events: readonly object[]) {
    const { joinEvents } = await import(join(recording.folder, "program.mjs"));
    return joinEvents(await storedData(recording), events);
  }

  it("has every record of a side, or only the last", async () => {
    expect(await resume({ customer: 1, order: "c", atMs: 4_000 })).toEqual({
      all: ["c Oslo", "c Rome"],
      last: ["c Rome"],
      expiring: ["c Oslo", "c Rome"],
    });
  });

  it("ignores a record that is older than the stored last one", async () => {
    const both = ["a Bern", "b Bern"];
    const joined = await resume({ customer: 1, city: "Bern", atMs: 1_500 });
    expect(joined).toEqual({ all: both, last: [], expiring: both });
  });

  it("expires each stored record at its own time", async () => {
    const both = ["a Bern", "b Bern"];
    const joined = await resume({ watermarkMs: 6_000 }, { customer: 1, city: "Bern", atMs: 6_500 });
    expect(joined).toEqual({ all: both, last: both, expiring: ["b Bern"] });
  });

  it("has a long list of records in its order", async () => {
    const all = Array.from({ length: 3_000 }, (_, order) => `${order} Bern`);
    const joined = await resume({ customer: 2, city: "Bern", atMs: 4_000 });
    expect(joined).toEqual({ all, last: all, expiring: all });
  });
});

describe.each(releases("join-truncation"))("a truncation that $release began", (recording) => {
  it("deletes each remaining row once", async () => {
    const stored = await storedData(recording);
    const { joinRows } = await import(join(recording.folder, "program.mjs"));
    const deleted: number[] = JSON.parse(await readFile(join(stored, "deleted.json"), "utf8"));
    const changes: { before: number }[] = [];
    await joinRows(join(stored, "checkpoints"), changes.push.bind(changes)).done;
    expect(changes.pop()).toMatchObject({ before: undefined, after: 7 });
    expect(changes.length).toBeGreaterThan(100);
    const all = [...deleted, ...changes.map(({ before }) => before)];
    expect(all.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 200 }, (_, id) => id));
  });
});

describe.each(releases("busy-join-key"))("a busy join key of $release", (recording) => {
  it.each([
    ["left", "right", "a"],
    ["right", "left", 2],
  ])("finds its %s rows by ID, and has them in order", async (side, otherSide, key) => {
    const checkpoints = join(await storedData(recording), "checkpoints");
    const { IDS, joinRows } = await import(join(recording.folder, "program.mjs"));
    const deletionOf = (id: number) => ({
      [`${side}Id`]: id,
      before: expect.stringContaining(String(id)),
      after: undefined,
    });
    expect(
      await joinRows(checkpoints, [
        { side, id: 7 },
        { side, id: 999, key },
      ]),
    ).toMatchObject([deletionOf(7), { before: undefined }]);
    expect(await joinRows(checkpoints, [{ side: otherSide, id: 0 }])).toMatchObject(
      [...IDS, 999].filter((id) => id !== 7).map(deletionOf),
    );
  });
});
