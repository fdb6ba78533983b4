import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

describe.each(releases("temporal-joins"))("a temporal join of $release", (recording) => {
  async function open(name: string) {
    const { joinEvents } = await import(join(recording.folder, "program.mjs"));
    const directory = join(await storedData(recording), name);
    return (ending: "stop" | "finish", events: readonly object[]) =>
      joinEvents(directory, events, ending);
  }

  it("resumes with its watermark, versions and waiting rows", async () => {
    const runAnd = await open("stopped");
    expect(
      await runAnd("stop", [
        { currency: "USD", order: "behind the watermark", atMs: 2_500 },
        { currency: "USD", rate: 96, atMs: 6_000 },
        { currency: "GBP", order: "g", atMs: 8_000 },
        { watermarkMs: 5_000 },
      ]),
    ).toEqual({ joined: ["b: 92", "c: 95", "e: 120", "f: none"], late: 1 });
    expect(await runAnd("finish", [])).toEqual({ joined: ["d: 96", "g: 120"], late: 0 });
  });

  it("distinguishes a pruned version from no version after its input ended", async () => {
    const runAnd = await open("finished");
    expect(
      await runAnd("finish", [
        { currency: "USD", order: "pruned", atMs: 1_500 },
        { currency: "GBP", order: "g", atMs: 1_500 },
        { currency: "USD", order: "h", atMs: 2_000 },
        { currency: "USD", order: "i", atMs: 9_000 },
      ]),
    ).toEqual({ joined: ["g: none", "h: 92", "i: 95"], late: 1 });
  });
});
