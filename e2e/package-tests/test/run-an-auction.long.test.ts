import { readFileSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { expect, it, onTestFinished } from "vitest";
import { packAllInOne } from "../src/all-in-one.ts";
import { withOwnPorts } from "../src/command.ts";
import { InstalledApp } from "../src/installed-app.ts";
import { checkStrictTypes } from "../src/strict-types.ts";
import { Terminal } from "../src/terminal.ts";
import { instructionsIn } from "../src/tutorial.ts";

const GUIDE = readFileSync(join(ROOT, "docs/run-an-auction.md"), "utf8");
const SOON = { timeout: 60_000, interval: 100 };

it(
  "the auction's programs compile, and print what the page shows",
  { timeout: 300_000 },
  async () => {
    const root = await mkdtemp(join(tmpdir(), "quorate-auction-"));
    onTestFinished(() => rm(root, { recursive: true, force: true }));
    const app = await InstalledApp.create(join(root, "auction"), { type: "module" });
    await app.npmInstall(packAllInOne(root));
    const terminal = new Terminal(app.folder);
    onTestFinished(() => terminal.stop());

    for (const step of instructionsIn(await withOwnPorts(GUIDE, /\b7\d{3}\b/g))) {
      if (step.kind === "save") {
        await writeFile(join(app.folder, step.name), step.content);
      } else if (step.isRepeated) {
        await expect.poll(() => terminal.run(step.commands, 0), SOON).toEqual(step.output);
      } else {
        const printed = await terminal.run(step.commands, step.output.length);
        expect(printed, terminal.transcript).toEqual(step.output);
      }
    }
    const types = await checkStrictTypes(app.folder);
    expect(types.exitCode, types.report).toBe(0);
  },
);
