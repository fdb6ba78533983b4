import { appendFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

describe.each(releases("closed-windows"))(
  "the closed windows and rotated logs of $release",
  (recording) => {
    async function open() {
      const { sumLog } = await import(join(recording.folder, "program.mjs"));
      const root = await storedData(recording);
      return { run: () => sumLog(root), log: (name: string) => join(root, "logs", name) };
    }

    it("reject a record for a closed window", async () => {
      const { run, log } = await open();
      await appendFile(log("app.log"), "29\n");
      await expect(run()).rejects.toMatchObject({ code: "invalid-record" });
    });

    it("continue in every rotated file, but not in the archive", async () => {
      const { run, log } = await open();
      await appendFile(log("saved"), "31\n");
      await rename(log("app.log"), log("app.log.2026-03-02"));
      await writeFile(log("app.log.2026-03-03"), "41\n");
      await writeFile(log("app.log"), "51\n");
      expect(await run()).toEqual([31, 41, 51]);
    });
  },
);
