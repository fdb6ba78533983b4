import { execFile } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { smokeFile } from "../src/smoke-file.ts";

const ROW = `{ case: "work", value: 1, unit: "ms", peers: {} }`;
const HARNESS = new URL("../src/index.ts", import.meta.url).href;

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "quorate-smoke-test-"));
  writeFileSync(join(root, "package.json"), `{ "type": "module" }`);
});

afterEach(() => rmSync(root, { recursive: true }));

/** Writes a bench file whose function has this body, and returns its path. */
function plant(packageName: string, name: string, body: string): string {
  const file = join(root, "packages", packageName, "bench", `${name}.bench.ts`);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `export default async (options) => { ${body} };`);
  return file;
}

function check(file: string, deadlineMs = 60_000, signal = new AbortController().signal) {
  return smokeFile(file, { root, deadlineMs, signal });
}

function runCommand(args: string[], noSkips = ""): Promise<{ code: unknown; stdout: string }> {
  const main = join(import.meta.dirname, "../src/main.ts");
  const nodeArguments = ["--conditions=@quorate/source", main, ...args];
  const env = { ...process.env, QUORATE_NO_SKIPS: noSkips };
  return new Promise((resolve) => {
    execFile(process.execPath, nodeArguments, { cwd: root, env }, (error, stdout) =>
      resolve({ code: error?.code ?? 0, stdout }),
    );
  });
}

/** A process that has exited counts as stopped even if its parent has not reaped it. */
function isRunning(pid: number): boolean {
  try {
    return !readFileSync(`/proc/${pid}/stat`, "utf8").includes(") Z ");
  } catch {
    return false;
  }
}

describe("pnpm bench --smoke", () => {
  it("runs the files after one that throws, prints a line for each, and exits with 1", async () => {
    plant("a", "broken", `throw new Error("planted");`);
    plant("a", "empty", "return [undefined];");
    plant("b", "working", `return [${ROW}];`);
    const { code, stdout } = await runCommand(["--smoke"]);
    expect(stdout).toMatch(/^FAILED +[\d.]+ s +packages\/a\/bench\/broken.bench.ts\n +exited/m);
    expect(stdout).toContain("Error: planted");
    expect(stdout).toMatch(/^FAILED .*empty.bench.ts\n +returned no row$/m);
    expect(stdout).toMatch(/^ok +[\d.]+ s +packages\/b\/bench\/working.bench.ts$/m);
    expect(stdout).toContain("1 ok, 0 skipped, 2 failed");
    expect(code).toBe(1);
  });

  it("runs only the named package, and a missing peer fails only in CI", async () => {
    plant("a", "broken", `throw new Error("planted");`);
    const harness = `(await import(${JSON.stringify(HARNESS)}))`;
    plant("b", "alone", `${harness}.reportMissingPeer("Kafka", "no Java"); return [];`);
    const { code, stdout } = await runCommand(["b", "--smoke"]);
    expect(stdout).toMatch(/^skipped .*alone.bench.ts\n +missing peer: Kafka: no Java$/m);
    expect(code).toBe(0);
    expect(await runCommand(["b", "--smoke"], "1")).toEqual({
      code: 1,
      stdout: expect.stringContaining("missing peer: Kafka: no Java"),
    });
  });
});

describe("smokeFile", () => {
  it.each([
    ["value: NaN", 'reported NaN as value of "work"'],
    ["peers: { them: Infinity }", 'reported Infinity as them of "work"'],
    ["p99Ms: NaN", 'reported NaN as p99Ms of "work"'],
  ])("fails a row with %s", async (field, failure) => {
    const file = plant("a", "figure", `return [{ ...${ROW}, ${field} }];`);
    expect(await check(file)).toMatchObject({ failure });
  });

  it("fails a file whose promise rejects after it returned its rows", async () => {
    const late = `setTimeout(() => Promise.reject(new Error("late")), 50);`;
    const file = plant("a", "late", `${late} return [${ROW}];`);
    expect(await check(file)).toMatchObject({ failure: "exited with code 1" });
  });

  it.each([
    ["blocks its thread", "for (;;);"],
    ["leaks a timer", `setInterval(() => {}, 1_000); return [${ROW}];`],
  ])("kills a file that %s at the deadline", async (_, body) => {
    const result = await check(plant("a", "hanging", body), 1_000);
    expect(result.failure).toBe("still running after 1 s");
  });

  it("kills the file when the run is interrupted", async () => {
    const result = await check(plant("a", "hanging", "for (;;);"), 60_000, AbortSignal.abort());
    expect(result.failure).toBe("interrupted");
  });

  it.runIf(process.platform === "linux")("kills the servers of a file that failed", async () => {
    const file = plant(
      "a",
      "server",
      `
      const { spawn } = await import("node:child_process");
      console.log("server", spawn("sleep", ["600"]).pid);
      throw new Error("planted");`,
    );
    const { output } = await check(file);
    const pid = Number(/^server (\d+)$/m.exec(output)?.[1]);
    expect(pid).toBeGreaterThan(0);
    await expect.poll(() => isRunning(pid), { timeout: 30_000 }).toBe(false);
  });

  it("runs once with tiny sizes, outside the repository, and removes temporary files", async () => {
    const file = plant(
      "a",
      "options",
      `
      const temporary = (await import("node:os")).tmpdir();
      console.log(JSON.stringify({ options, temporary }));
      return [${ROW}];`,
    );
    const { failure, output } = await check(file);
    const { options, temporary } = JSON.parse(/^{.*}$/m.exec(output)![0]);
    expect(failure).toBeUndefined();
    expect(options).toEqual({ runs: 1, quick: true, dataDirectory: expect.any(String) });
    expect(dirname(options.dataDirectory)).toBe(temporary);
    expect(existsSync(temporary)).toBe(false);
    expect(readdirSync(root).toSorted()).toEqual(["package.json", "packages"]);
  });
});
