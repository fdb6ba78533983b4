import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";

describe("allocation", () => {
  it("jump hashing retains under 200 bytes per node at its limit, also when restored", async () => {
    const source = ["--conditions=@quorate/source"];
    const ran = await promisify(execFile)(
      process.execPath,
      ["--expose-gc", ...source, "test/heap-of-nodes.ts"],
      { cwd: fileURLToPath(new URL("..", import.meta.url)) },
    );
    expect(Math.max(...JSON.parse(ran.stdout))).toBeLessThan(200);
  });

  it("locate does not allocate for string and byte keys, with any algorithm", async () => {
    const script = fileURLToPath(new URL("allocation-of-lookups.ts", import.meta.url));
    // A large young generation prevents garbage collections from hiding allocations.
    const flags = ["--min-semi-space-size=128", "--max-semi-space-size=128"];
    // On a busy machine, a background compiler may finish only after the measurement.
    flags.push("--no-concurrent-recompilation");
    const source = ["--conditions=@quorate/source", script];
    const ran = await promisify(execFile)(process.execPath, [...flags, ...source], {
      cwd: fileURLToPath(new URL("..", import.meta.url)),
      timeout: 120_000,
    });
    const bytes = JSON.parse(ran.stdout) as Record<string, number>;
    expect(Object.keys(bytes)).toHaveLength(30);
    expect(Object.entries(bytes).filter(([, each]) => each > 0.5)).toEqual([]);
  });
});
