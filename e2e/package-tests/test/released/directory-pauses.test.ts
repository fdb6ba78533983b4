import { utimes } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { releases, storedData } from "./releases.ts";

describe.each(releases("directory-pauses"))("the pauses that $release stored", (recording) => {
  const load = () => import(join(recording.folder, "program.mjs"));

  async function expectWarning(root: string, text: RegExp): Promise<void> {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    await using run = (await load()).countDays(root);
    const warnings = () => warn.mock.calls.map(([message]) => message).join("\n");
    await expect.poll(warnings, { timeout: 20_000 }).toMatch(text);
    await run.stop();
  }

  it("extend the wait for a directory to twice the longest one", async () => {
    const { dateOf } = await load();
    const root = await storedData(recording);
    await utimes(join(root, "rare"), dateOf(4), dateOf(4));
    await expectWarning(root, /source rare, has not changed for 144 hours/);
  });

  it("include an unfinished one, whose late records and length are reported", async () => {
    const { deliver } = await load();
    const root = await storedData(recording);
    deliver(join(root, "rare"), 12, 5);
    await expectWarning(root, /1 records of source rare arrived after .* paused for 192 hours/);
  });
});
