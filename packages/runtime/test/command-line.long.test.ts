import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { open } from "node:fs/promises";
import { text } from "node:stream/consumers";
import { describe, expect, it } from "vitest";

const AWAITED_WRITES = `await write("a"); console.error("continued")`;
const UNAWAITED_WRITES = `for (const line of ["a", "b"]) {
  process.stdout.write(line);
  await new Promise(setImmediate);
}
console.error("continued")`;

/** Runs `body` as a command whose output is a file, or else a pipe that is already closed. */
async function run(body: string, descriptor?: number) {
  const program = `import { runCommand, write } from "@quorate/runtime/command-line/internal";
    await runCommand("tool", async () => { ${body} });`;
  const child = spawn(process.execPath, ["--input-type=module", "--eval", program], {
    cwd: import.meta.dirname,
    stdio: ["ignore", descriptor ?? "pipe", "pipe"],
  });
  child.stdout?.destroy();
  const [stderr, [code]] = await Promise.all([text(child.stderr), once(child, "exit")]);
  return { code, stderr };
}

describe("runCommand", () => {
  it("stops a command silently at an awaited write to a closed pipe", async () => {
    expect(await run(AWAITED_WRITES)).toEqual({ code: 0, stderr: "" });
  });

  it("lets a command that does not await its writes finish without its output", async () => {
    expect(await run(UNAWAITED_WRITES)).toEqual({ code: 0, stderr: "continued\n" });
  });

  it("does not mistake another stream's EPIPE for a closed output", async () => {
    const body = `throw Object.assign(new Error("write EPIPE"), { code: "EPIPE" })`;
    expect(await run(body)).toEqual({ code: 2, stderr: "tool: write EPIPE\n" });
  });

  it.runIf(existsSync("/dev/full")).each([
    ["awaited", AWAITED_WRITES],
    ["not awaited", UNAWAITED_WRITES],
  ])("reports a full disk once if writes are %s (needs Linux's /dev/full)", async (_, body) => {
    await using full = await open("/dev/full", "w");
    const { code, stderr } = await run(body, full.fd);
    expect([code, stderr.match(/^tool: ENOSPC/gm)]).toEqual([2, ["tool: ENOSPC"]]);
  });
});
