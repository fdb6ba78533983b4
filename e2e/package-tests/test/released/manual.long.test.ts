import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { previousPrograms } from "../../src/previous-manual.ts";
import { createExampleDirectory } from "../../src/run-example.ts";
import { checkStrictTypes } from "../../src/strict-types.ts";

/** The files that were broken on purpose. Each needs an upgrade step in docs/upgrading.md. */
const BROKEN: readonly string[] = [];

it(
  "the programs of the previous release's manual pass the strict type check",
  { timeout: 240_000 },
  async () => {
    const directory = await createExampleDirectory();
    onTestFinished(() => rm(directory, { recursive: true, force: true }));
    const programs = previousPrograms(join(directory, "pages"));
    expect([...programs.keys()]).toEqual(
      expect.arrayContaining(["packages-raft-README-md-1.ts", "app.ts", ...BROKEN]),
    );
    for (const [name, code] of programs) {
      if (!BROKEN.includes(name)) await writeFile(join(directory, name), code);
    }

    const checked = await checkStrictTypes(directory);
    expect(checked.exitCode, checked.report).toBe(0);
  },
);
