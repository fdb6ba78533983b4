import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { TransactionsRun } from "../sim/transactions-run.ts";
import { specification } from "./peers/peers.ts";

const BRANCHES = ["a", "b", "c"];
const SEEDS = 20;

/** Runs TLC. Returns `allowed`, or the steps of a trace up to the first that is not allowed. */
async function check(traces) {
  const directory = await mkdtemp(join(tmpdir(), "quorate-tlc-"));
  const text = (value) =>
    typeof value === "string" ? JSON.stringify(value) : `<<${value.map(text).join(", ")}>>`;
  const module = [
    "---- MODULE Traces ----",
    `Branches == {${BRANCHES.map(text).join(", ")}}`,
    `Traces == <<\n${traces.map(text).join(",\n")}>>`,
    "====",
  ];
  try {
    await writeFile(join(directory, "Traces.tla"), module.join("\n"));
    const args = [
      "-XX:+UseSerialGC",
      `-DTLA-Library=${directory}:${specification.directory}`,
      "-cp",
      join(specification.directory, "tla2tools.jar"),
      "tlc2.TLC",
      "-metadir",
      directory,
      join(import.meta.dirname, "specification/CommitTraces"),
    ];
    const output = await new Promise((done) => {
      execFile("java", args, { cwd: directory, maxBuffer: 2 ** 28 }, (_, stdout) => done(stdout));
    });
    if (output.includes("No error has been found")) return "allowed";
    const last = (name) => Number([...output.matchAll(`/\\\\ ${name} = (\\d+)`)].at(-1)?.[1]);
    const stuck = traces[last("run") - 1]?.slice(0, last("at"));
    return stuck && output.includes("Deadlock") ? stuck.join(" ") : output;
  } finally {
    await rm(directory, { recursive: true });
  }
}

/** Adds the participants that the transaction did not use, as branches that always prepare. */
function withAllBranches(steps) {
  const others = BRANCHES.filter((name) => !steps.some(([, branch]) => branch === name));
  return [
    ...others.map((name) => ["RMPrepare", name]),
    ...steps.flatMap((step) =>
      step[0] === "TMCommit" ? [...others.map((name) => ["TMRcvPrepared", name]), step] : [step],
    ),
  ].map(([action, branch = ""]) => [action, branch]);
}

/** The name of an action's branch ends in a dot and a number. */
const participantOf = (branch) => branch?.split("/").at(-1).split(".")[0];

describe.skipIf(specification.missing !== "")(
  `the published specification of two-phase commit${specification.missing}`,
  () => {
    it(`allows every step that branches take under crashes and lost calls (${SEEDS} seeds)`, async () => {
      const traces = new Map();
      for (let seed = 1; seed <= SEEDS; seed++) {
        const run = new TransactionsRun(seed);
        expect((await run.run()).failure).toBeUndefined();
        for (const steps of run.spec.traces) {
          const short = steps.map(([action, branch]) => [action, participantOf(branch)]);
          traces.set(short.join(" "), withAllBranches(short));
        }
      }
      expect(traces.size).toBeGreaterThan(100);
      expect(await check([...traces.values()])).toBe("allowed");
    });

    it("rejects a commit that was decided before all branches were prepared", async () => {
      const early = [["RMPrepare", "a"], ["TMRcvPrepared", "a"], ["TMCommit"], ["RMPrepare", "b"]];
      expect(await check([withAllBranches([["RMPrepare", "a"]]), withAllBranches(early)])).toMatch(
        /TMCommit,$/,
      );
    });
  },
);
