import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

describe.each(releases("directory-pauses"))("the pauses that $release stored", (recording) => {
  it("are ignored, and the open window continues", async () => {
    const { countDays, deliver } = await import(join(recording.folder, "program.mjs"));
    const root = await storedData(recording);
    deliver(join(root, "rare"), 11);
    for (const name of ["rare", "steady"]) deliver(join(root, name), 12);
    const windows: unknown[] = [];
    await using run = countDays(root, (written: unknown[]) => void windows.push(...written));
    await expect.poll(() => windows, { timeout: 20_000 }).toEqual([{ day: 11, count: 2 }]);
    await run.stop();
  });
});
