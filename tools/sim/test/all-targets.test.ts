import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { parseAllCommand, planTargets, runAllTargets } from "../src/all-targets.ts";
import { runMutants } from "../src/mutants/run-mutants.ts";
import { runSeeds } from "../src/run-seeds.ts";
import { COVERAGE_FACTOR, DEFAULT_SEEDS, FIXED_FIRST_SEED, SEED_TABLE } from "../src/seed-table.ts";
import { REPOSITORY } from "../src/target-files.ts";

const PACKAGES = join(REPOSITORY, "packages");
let packages: string;

beforeEach(() => {
  packages = mkdtempSync(join(tmpdir(), "quorate sim test-"));
  mkdirSync(join(packages, "toy", "sim"), { recursive: true });
});

afterEach(() => {
  vi.useRealTimers();
  rmSync(packages, { recursive: true });
});

function writeModule(name: string, defaultExport: string): string {
  const file = join(packages, "toy", "sim", name);
  writeFileSync(file, `export default ${defaultExport};`);
  return file;
}

function writeTarget(name: string, body: string, coverage: string[] = []): string {
  return writeModule(
    `${name}.sim.ts`,
    `{ coverage: ${JSON.stringify(coverage)}, async run(seed, { mode }) { ${body}; return {}; } }`,
  );
}

async function runAll(forbidsSkips: boolean): Promise<{ passed: boolean; output: string }> {
  const lines: string[] = [];
  const passed = await runAllTargets(
    packages,
    { targets: [], freshSeed: 5, forbidsSkips },
    (line) => lines.push(line),
  );
  return { passed, output: lines.join("\n") };
}

describe("pnpm sim all", () => {
  it("uses the clock only for --fresh without --seed", () => {
    expect(parseAllCommand([], 900).freshSeed).toBeUndefined();
    expect(parseAllCommand(["--fresh"], 900).freshSeed).toBe(900);
    expect(parseAllCommand(["--fresh", "--seed", "0"], 900).freshSeed).toBe(0);
    expect(() => parseAllCommand(["--seed", "1"], 900)).toThrow("requires --fresh");
    expect(() => parseAllCommand(["--fresh", "--seed", "1.5"], 900)).toThrow("not 1.5");
  });

  it("has a target for every row of the table, and starts them in that order", () => {
    const names = planTargets(PACKAGES, { targets: [], freshSeed: undefined }).map(
      ({ name }) => name,
    );
    expect(names.filter((name) => name in SEED_TABLE)).toEqual(Object.keys(SEED_TABLE));
  });

  it.each([
    [undefined, FIXED_FIRST_SEED],
    [7, 7],
  ])("plans a named target when the fresh seed is %s", (freshSeed, firstSeed) => {
    expect(planTargets(PACKAGES, { targets: ["wal"], freshSeed })).toMatchObject([
      { name: "wal", seeds: { firstSeed, count: SEED_TABLE["wal"] } },
    ]);
    expect(() => planTargets(PACKAGES, { targets: ["wall"], freshSeed })).toThrow('target "wall"');
  });

  it.each([
    { hints: [], seeds: 7, rareSeeds: [4, 7] },
    { hints: [7, 4], seeds: 4, rareSeeds: [7, 4] },
    { hints: [1, 3, 9, 11], seeds: 8, rareSeeds: [4, 7] },
  ])(
    "tries the rare seeds $hints first, and reports those that were needed",
    async ({ hints, seeds, rareSeeds }) => {
      const body = "return { coverage: { a: Number(seed === 4), b: Number(seed === 7) } }";
      const target = writeTarget("rare", body, ["a", "b"]);
      const range = { firstSeed: 1, count: 2, maxCount: 10, rareSeeds: hints };
      const reached = { a: 1, b: 1 };
      expect(await runSeeds(target, range)).toMatchObject({ seeds, reached, rareSeeds });
    },
  );

  it("continues until every declared situation is reached, and names those that never are", async () => {
    const count = DEFAULT_SEEDS;
    const limit = count * COVERAGE_FACTOR;
    for (const [name, nth] of Object.entries({
      early: 1,
      late: count + 3,
      last: limit,
      never: limit + 1,
    })) {
      const body = `return { coverage: { usual: 1, rare: Number(seed - 4 === ${nth}) } }`;
      writeTarget(name, body, ["usual", "rare"]);
    }
    writeTarget("uncounted", "return { coverage: {} }", ["a", "b"]);
    const { passed, output } = await runAll(false);
    expect(passed).toBe(false);
    expect(output).toMatch(new RegExp(`^ok +early +${count} seeds .* one seed: rare$`, "m"));
    expect(output).toMatch(new RegExp(`^ok +late +${count + 3} seeds`, "m"));
    expect(output).toMatch(new RegExp(`^ok +last +${limit} seeds`, "m"));
    expect(output).toMatch(
      new RegExp(`^FAILED +never +${limit} seeds .* never reached: rare$`, "m"),
    );
    expect(output).toMatch(/^FAILED +uncounted .* never reached: a; b$/m);
  });

  it("discovers targets, and prints the replay command of each failure", async () => {
    writeTarget("good", "");
    writeTarget("bad", "if (seed === 8) return { failure: { reason: mode } }");
    writeTarget("crash", 'if (seed === 6) throw new Error("boom")');
    writeTarget("deadlock", "await new Promise(() => {})");
    writeModule("unloadable.sim.ts", "unknownName");
    const { passed, output } = await runAll(false);
    expect(passed).toBe(false);
    expect(output).toMatch(/^pnpm sim all --fresh --seed 5\n/);
    expect(output).toMatch(/^ok +good +\d+ seeds +[\d.]+ CPU s$/m);
    expect(output).toMatch(/^FAILED +bad +safety\n +replay: pnpm sim bad --seed 8$/m);
    expect(output).toMatch(/Error: boom\n +replay: pnpm sim crash --seed 6$/m);
    expect(output).toContain("replay: pnpm sim deadlock --seed 5");
    expect(output).toContain("unknownName is not defined");
    expect(output).toMatch(/1 ok, 0 skipped, 4 failed$/);
  });

  it("stops an endless loop at the deadline", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    const outcome = runSeeds(writeTarget("loop", "for (;;);"), { firstSeed: 3, count: 1 });
    while (vi.getTimerCount() === 0) await Promise.race([outcome, setImmediate()]);
    vi.runAllTimers();
    expect(await outcome).toMatchObject({ kind: "timeout", seed: 3 });
  });

  it("does not take a terminated search for a failure of its seed", async () => {
    const target = writeTarget("terminated", 'process.kill(process.pid, "SIGTERM"); for (;;);');
    await expect(runSeeds(target, { firstSeed: 3, count: 1 })).rejects.toThrow(
      "SIGTERM during seed 3",
    );
  });
});

describe.each([true, false])(
  "a target with a missing program, when forbidsSkips is %s",
  (forbidsSkips) => {
    beforeEach(() => {
      writeTarget("toy", "");
      const mutants = {
        target: "toy",
        maxSeeds: 1,
        missing: " (no Java)",
        mutants: [{ bug: "b" }],
      };
      writeModule("toy.mutants.ts", JSON.stringify(mutants));
    });

    it("fails sim all only in CI", async () => {
      const output = expect.stringContaining("cannot run (no Java)");
      expect(await runAll(forbidsSkips)).toEqual({ passed: !forbidsSkips, output });
    });

    it("fails sim mutants only in CI", async () => {
      const skipped: string[] = [];
      const command = { targets: [], maxSeeds: undefined, only: "", forbidsSkips };
      const results = await runMutants(packages, command, {
        leftOut: (target) => skipped.push(target),
        ended: () => {},
      });
      const failure = { hunted: { found: false, reason: expect.stringContaining("no Java") } };
      expect(results).toMatchObject(forbidsSkips ? [failure] : []);
      expect(skipped).toEqual(forbidsSkips ? [] : ["toy"]);
    });
  },
);
