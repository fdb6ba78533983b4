import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

describe.each(releases("paused-work"))(
  "a checkpoint of $release behind slow calls",
  (recording) => {
    it("resumes inside a file's batch, a stored batch and a watermark's timers", async () => {
      const { start } = await import(join(recording.folder, "program.mjs"));
      const { run, output } = start(await storedData(recording), [], async (n: number) => n);
      await run.done;
      const rest = [2, 3, 4, 5, 6, 7];
      expect(output).toEqual({ file: rest, batch: rest, windows: rest });
    });
  },
);
