import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { PREVIOUS_RELEASE } from "../src/previous-release.ts";
import { bundleBoth } from "./two-releases.ts";

const SEEDS = 500;
/** The paths that the program's imports have in the previous release. */
const MOVED = {
  "replicate/entries/entry.ts": "replicate/entry.ts",
  "replicate/entries/sent-results.ts": "replicate/client/protocol.ts",
  "replicate/protocol/pending-calls.ts": "replicate/pending-calls.ts",
  "replicate/replica/replica.ts": "replicate/replica.ts",
  "replicate/replica/state-image.ts": "replicate/state-image.ts",
  "replicate/state/run-action.ts": "replicate/run-action.ts",
};

test("replicate() encodes, decodes, sizes and hashes values as the previous release does", async () => {
  const scratch = await bundleBoth("stored-values.mjs", PREVIOUS_RELEASE, MOVED);
  onTestFinished(() => rmSync(scratch, { recursive: true, force: true }));
  const [released, current] = ["old.mjs", "new.mjs"].map((file) => {
    const options = { encoding: "utf8", maxBuffer: Infinity } as const;
    const output = execFileSync(process.execPath, [join(scratch, file), String(SEEDS)], options);
    return output.trimEnd().split("\n");
  });
  expect(released).toHaveLength(SEEDS);
  for (const [seed, line] of released.entries()) {
    expect(JSON.parse(current[seed])).toEqual(JSON.parse(line));
  }
});
