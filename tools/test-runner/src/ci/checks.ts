/** The checks, and which of them a run needs. `PART:SUBJECT` is `part_PART SUBJECT` in `.ci/run`. */
import { basename } from "node:path";
import { baseOfChange, filesMatching, isUnchangedSince } from "./checkout.ts";
import type { Pass } from "./record.ts";

type Passes = ReadonlyMap<string, Pass>;

const GATE_PARTS = ["static", "test", "e2e", "simulation", "long"];
const OTHER_PARTS = [
  "packages",
  "site",
  "fresh-test",
  "postgres-18",
  "benchmarks",
  "chaos",
  "explore",
];
/** Assumed durations until a check has passed once. They decide only whether `--due` starts it. */
const GUESSED_SECONDS = { subject: 120, wholePart: 600 };

export function allChecks(): readonly string[] {
  const longFiles = filesMatching("packages/*.long.test.ts", "tools/*.long.test.ts");
  const packages = [...new Set(longFiles.map((file) => file.split("/", 2).join("/")))];
  const mutants = filesMatching("packages/*/sim/*.mutants.ts");
  const rehearsals = filesMatching("*.rehearsal.test.ts");
  return [
    ...GATE_PARTS.filter((part) => part !== "long"),
    "fresh-seeds",
    ...packages.map((directory) => `long:${directory}`),
    ...mutants.map((file) => `mutants:${basename(file, ".mutants.ts")}`),
    ...filesMatching("*.drill.test.ts").map((file) => `drills:${file}`),
    ...rehearsals.map((file) => `rehearsals:${file}`),
    ...OTHER_PARTS,
    ...packages.map((directory) => `fresh-long:${directory}`),
  ];
}

export function partOf(check: string): string {
  return check.split(":")[0]!;
}

function subjectOf(check: string): string | undefined {
  return check.split(":")[1];
}

/** Returns the check with this name, or all checks of the part with this name. */
export function checksNamed(name: string): readonly string[] {
  return allChecks().filter((check) => check === name || partOf(check) === name);
}

function isCurrent(pass: Pass | undefined): boolean {
  return pass?.time !== undefined && isUnchangedSince(pass.commit);
}

/** The gate's arguments for `sim mutants`. Without a base, each target needs all its bugs. */
export function mutantsOfGate(): readonly string[] {
  const base = baseOfChange();
  return checksNamed("mutants").map((check) => subjectOf(check)! + (base ? `@${base}` : ""));
}

/** The checks that have not passed on the current sources. */
export function outstandingChecks(passes: Passes): readonly string[] {
  return allChecks().filter((check) => !isCurrent(passes.get(check)));
}

/** The checks that rotate, oldest first, each with its expected wall time in seconds. */
export function dueChecks(passes: Passes): readonly (readonly [string, number])[] {
  const timeOf = (check: string): number => passes.get(check)?.time ?? 0;
  return outstandingChecks(passes)
    .filter((check) => !GATE_PARTS.includes(partOf(check)) && check !== "fresh-seeds")
    .toSorted((a, b) => timeOf(a) - timeOf(b))
    .map((check) => {
      const guess = subjectOf(check) ? GUESSED_SECONDS.subject : GUESSED_SECONDS.wholePart;
      return [check, passes.get(check)?.wallSeconds ?? guess];
    });
}
