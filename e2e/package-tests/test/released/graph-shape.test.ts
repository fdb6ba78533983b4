import { join } from "node:path";
import { expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

it.each(releases("graph-shape"))(
  "the checkpoint of $release resumes, but not with exchanged operators or another key type",
  async (recording) => {
    const { summarize } = await import(join(recording.folder, "program.mjs"));
    const root = await storedData(recording);
    const orders = [500, 500, 20];
    await expect(summarize(root, orders, ["total", "count"])).rejects.toThrow(
      '.named("aggregate-1")',
    );
    await expect(summarize(root, orders, ["count", "total"], String)).rejects.toThrow(
      "never match",
    );
    expect(await summarize(root, orders, ["count", "total"])).toEqual([3, 1020]);
  },
);

it.each(releases("graph-checksums"))(
  "the checkpoint of $release resumes, but not with the inputs of a union exchanged",
  async (recording) => {
    const { summarize } = await import(join(recording.folder, "program.mjs"));
    const root = await storedData(recording);
    const orders = [500, 500, 20];
    await expect(summarize(root, orders, ["total", "count"])).rejects.toThrow(
      '.named("aggregate-1")',
    );
    expect(await summarize(root, orders, ["count", "total"])).toEqual([3, 1020]);
  },
);
