import { execFile, spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

const run = promisify(execFile);
const here = dirname(fileURLToPath(import.meta.url));
const packageDirectory = join(here, "..", "..");
const TIME_MS = 60_000;

/** The command for a program that reads standard input twice and prints the outcome. */
const program = (where: "thread" | "process"): string =>
  `"${process.execPath}" "${join(here, "read-standard-input.ts")}" ${where}`;

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "quorate-stdin-"));
  const lines = Array.from({ length: 200_000 }, (_, index) => `line ${index}\n`);
  writeFileSync(join(directory, "lines"), lines.join(""));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

describe.each(["process", "thread"] as const)("standard input, read in a %s", (where) => {
  const lines = (): string => join(directory, "lines");

  it.each([
    ["from a pipe", () => `cat ${lines()} | ${program(where)}`],
    [
      "from a slow pipe",
      () => `(head -n 1000 ${lines()}; sleep 0.3; tail -n +1001 ${lines()}) | ${program(where)}`,
    ],
    ["from a file", () => `${program(where)} <${lines()}`],
  ])(
    "%s, yields all lines and can be read only once",
    async (_, command) => {
      const { stdout } = await run("bash", ["-c", command()], { cwd: packageDirectory });
      expect(JSON.parse(stdout)).toEqual({
        splits: [{ file: "-", start: 0, end: null, once: true }],
        lines: 200_000,
        last: "line 199999",
        again: "invalid-input",
      });
    },
    TIME_MS,
  );

  it(
    "may be empty",
    async () => {
      const command = `${program(where)} </dev/null`;
      const { stdout } = await run("bash", ["-c", command], { cwd: packageDirectory });
      expect(JSON.parse(stdout)).toMatchObject({ lines: 0 });
    },
    TIME_MS,
  );

  it(
    "does not keep the process alive if the writer never closes it",
    async () => {
      const args = ["-c", `exec ${program(where)} first`];
      const child = spawn("bash", args, {
        cwd: packageDirectory,
        stdio: ["pipe", "pipe", "inherit"],
      });
      child.stdin.on("error", () => undefined); // the child is expected to exit first
      child.stdin.write("line\n".repeat(300_000));
      const code = await new Promise((resolve) => child.once("exit", resolve));
      child.stdin.destroy();
      expect(code).toBe(0);
    },
    TIME_MS,
  );
});
