import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { run } from "../../src/command.ts";
import { releases, storedData } from "./releases.ts";

describe.each(releases("encrypted-cluster"))("an encrypted cluster of $release", (recording) => {
  it("restarts after a node replacement with all of its parts, and accepts writes", async () => {
    const directory = await storedData(recording);
    const args = [join(import.meta.dirname, "reopen-cluster.mjs"), directory];
    const ran = await run(process.execPath, args, { cwd: import.meta.dirname, timeoutMs: 110_000 });
    expect(ran.exitCode, ran.report).toBe(0);
    expect(JSON.parse(ran.stdout)).toMatchObject({
      directory: {
        nodeIds: ["n2"],
        founders: ["n1"],
        formerIds: ["n1"],
        settings: { city: "Köln" },
      },
      noodles: "40",
      write: "committed",
      config: { kitchen: "closed", bar: "open" },
      cart: ["soup"],
      file: "Käsespätzle",
      fileStatus: { owner: "ada", mode: 0o640 },
      orders: ["soup", "tea", "cake"],
      lag: [{ offset: 1 }],
    });
  });
});
