/** @module-tag long */
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "vitest";
import { run } from "../../src/command.ts";
import { ROOT } from "../../src/workspace.ts";
import { releases } from "./releases.ts";

/** For what hangs. An example may start a dozen processes, here each from its sources. */
const TIMEOUT_MS = 120_000;
const FROM_SOURCE = ["--conditions=@quorate/source", "--import", "@oxc-node/core/register"];
/** Examples write modules to their working folder: from here these find the packages, too. */
const PARENT = join(ROOT, "e2e/package-tests/dist");

const examples = releases("examples").flatMap(({ release, folder }) =>
  readdirSync(folder).map((name) => [release, name, join(folder, name)] as const),
);

describe.concurrent("what was written for an earlier release runs unchanged", () => {
  it.for(examples)(
    "%s, %s ends by itself and without an error",
    { timeout: 2 * TIMEOUT_MS },
    async ([_release, _name, path], { expect }) => {
      await mkdir(PARENT, { recursive: true });
      const cwd = await mkdtemp(join(PARENT, "released-"));
      try {
        const options = { cwd, timeoutMs: TIMEOUT_MS };
        const ran = await run(process.execPath, [...FROM_SOURCE, path], options);
        expect(ran.exitCode, ran.report).toBe(0);
      } finally {
        await rm(cwd, { recursive: true });
      }
    },
  );
});
