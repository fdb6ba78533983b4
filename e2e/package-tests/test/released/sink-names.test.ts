import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { releases, storedData } from "./releases.ts";

describe.each(releases("sink-names"))("the files of a sink of $release", (recording) => {
  async function resume(checkpoints: string) {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const { writeNumbers } = await import(join(recording.folder, "program.mjs"));
    const root = await storedData(recording);
    await writeNumbers(root, checkpoints, 6);
    const lines = readdirSync(join(root, "output"))
      .filter((name) => !name.startsWith("."))
      .flatMap((name) =>
        readFileSync(join(root, "output", name), "utf8")
          .trimEnd()
          .split("\n"),
      );
    return { lines: lines.toSorted(), warnings: warn.mock.calls.map(([, { code }]) => code) };
  }

  it("are continued from the newest checkpoint, with each record once", async () => {
    expect(await resume("current")).toEqual({
      lines: ["1", "2", "3", "4", "5", "6"],
      warnings: [],
    });
  });

  it("show by their names that an older checkpoint was restored", async () => {
    await expect(resume("older")).rejects.toMatchObject({ cause: { code: "incompatible-state" } });
  });
});
