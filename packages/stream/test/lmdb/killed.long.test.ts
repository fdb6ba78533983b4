import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

const RECORDS = 8_000;
const KEYS = 500;

describe("a process with state on disk", () => {
  let directory = "";
  const started: ChildProcess[] = [];
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-killed-"));
  });
  afterEach(async () => {
    for (const child of started.splice(0)) child.kill("SIGKILL");
    await rm(directory, { recursive: true });
  });

  const start = (parallelism: number): ChildProcess => {
    const argument = JSON.stringify({ directory, records: RECORDS, keys: KEYS, parallelism });
    const program = join(import.meta.dirname, "programs/run-totals.ts");
    const child = spawn(process.execPath, [program, argument], {
      stdio: ["ignore", "pipe", "inherit"],
      timeout: 120_000,
      killSignal: "SIGKILL",
    });
    started.push(child);
    return child;
  };
  /** Runs the program and returns its output lines, killing it after the given number. */
  const linesOf = async (child: ChildProcess, killAfter = Infinity): Promise<readonly string[]> => {
    const lines: string[] = [];
    const exit = once(child, "exit");
    for await (const line of createInterface({ input: child.stdout as NodeJS.ReadableStream })) {
      lines.push(line);
      if (lines.length === killAfter) child.kill("SIGKILL");
    }
    await exit;
    return lines;
  };

  it("applies each record once across repeated SIGKILLs, on one thread and on two", async () => {
    for (const [parallelism, killAfter] of [
      [2, 1],
      [2, 2],
      [1, 1],
      [1, 1],
    ] as const) {
      await linesOf(start(parallelism), killAfter);
    }
    const last = (await linesOf(start(2))).at(-1) as string;
    const end = JSON.parse(last) as Record<string, unknown>;
    expect(end).toMatchObject({ end: "finished", stateRows: KEYS });
    expect(end["stateRowsInMemory"]).toBeLessThanOrEqual(2 * 20);
    const counts = new Map<number, number>();
    const expected = Array.from({ length: RECORDS }, (_, at) => {
      const key = at % KEYS;
      const count = (counts.get(key) ?? 0) + 1;
      counts.set(key, count);
      return `${key} ${count} ${count}`;
    });
    const out = join(directory, "out");
    const written = readdirSync(out)
      .filter((name) => !name.startsWith("."))
      .flatMap((name) => readFileSync(join(out, name), "utf8").trimEnd().split("\n"));
    expect(written.toSorted()).toEqual(expected.toSorted());
  });
});
