import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "vitest";
import { ownPort, run, withOwnPorts } from "../../src/command.ts";
import { ROOT } from "@quorate/packaging/workspace";
import { releases } from "./releases.ts";

/** Catches hangs only. An example may start a dozen processes. */
const TIMEOUT_MS = 120_000;
/** Examples write modules to their working directory, and these must resolve the packages. */
const PARENT = join(ROOT, "e2e/package-tests/dist");

const examples = releases("examples").flatMap(({ release, folder }) =>
  readdirSync(folder).map((name) => [release, name, join(folder, name)] as const),
);

describe.concurrent("the README examples of earlier releases run unchanged", () => {
  it.for(examples)(
    "%s: %s exits with code 0",
    { timeout: 2 * TIMEOUT_MS },
    async ([_release, name, path], { expect }) => {
      await mkdir(PARENT, { recursive: true });
      const cwd = await mkdtemp(join(PARENT, "released-"));
      try {
        await writeFile(join(cwd, name), await withOwnPorts(await readFile(path, "utf8")));
        const options = { cwd, timeoutMs: TIMEOUT_MS, env: await ownPort() };
        const ran = await run(process.execPath, [name], options);
        expect(ran.exitCode, ran.report).toBe(0);
      } finally {
        await rm(cwd, { recursive: true });
      }
    },
  );
});
