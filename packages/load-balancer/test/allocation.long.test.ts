import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";
import { POLICY_NAMES } from "../src/core/policy-options.ts";

/** Size of a number that V8 boxes when it does not inline a call. An object takes at least 24. */
const BOXED = 16;
/** The measurement's own allocations, per pick. */
const SLACK = 3;

describe("allocation", () => {
  it("a pick and its completion allocate no object with any policy", async () => {
    const script = fileURLToPath(new URL("allocation-of-picks.ts", import.meta.url));
    // The young generation must be large enough that no garbage collection hides allocations.
    const flags = ["--min-semi-space-size=128", "--max-semi-space-size=128"];
    // What a background compiler inlines depends on when it runs.
    flags.push("--no-concurrent-recompilation");
    const source = ["--conditions=@quorate/source", script];
    const ran = await promisify(execFile)(process.execPath, [...flags, ...source], {
      cwd: fileURLToPath(new URL("..", import.meta.url)),
      timeout: 120_000,
    });
    const bytes = JSON.parse(ran.stdout) as Record<string, number>;
    expect(Object.keys(bytes)).toEqual(POLICY_NAMES);
    const above = Object.entries(bytes).filter(([, each]) => each > BOXED + SLACK);
    expect(above).toEqual([]);
  });
});
