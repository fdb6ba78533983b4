import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { releases, storedData } from "./releases.ts";

it.each(releases("runs"))(
  "packed logs and a shared log with runs of $release have every command, and continue",
  async (recording) => {
    const stored = await storedData(recording);
    const { startAll } = await import(join(recording.folder, "program.mjs"));
    const nodes = await startAll(stored);
    onTestFinished(() => nodes.stop());
    await nodes.add("new");
    const lines = ["one", "two", "three", "x".repeat(20_000), "new"];
    expect(await nodes.read()).toEqual([lines, lines, lines, lines]);
  },
);
