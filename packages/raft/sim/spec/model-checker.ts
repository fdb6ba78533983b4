import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { specification } from "../../test/peers/peers.ts";
import type { Step } from "./spec-steps.ts";
import { toTla } from "./tla-value.ts";

/** The directory of the TLA+ files. A bundle with a planted bug finds it from the workspace root. */
const FOLDER = existsSync(join(import.meta.dirname, "CoreTraces.tla"))
  ? import.meta.dirname
  : resolve("packages/raft/sim/spec");

/** What one cluster did. */
export interface SpecTrace {
  readonly nodes: readonly string[];
  /** Who votes while no configuration is in the log. */
  readonly founders: readonly string[];
  readonly steps: readonly Step[];
}

/** Where a run and the specification part. */
interface Departure {
  readonly trace: number;
  /** Which of its steps comes next; as many as there are when an invariant is broken at the end. */
  readonly step: number;
  readonly reason: string;
  /** All variables of the specification before that step. */
  readonly state: string;
}

/** What TLC says when it can't go on, which is no deadlock of Raft's. */
const STUCK = "Deadlock reached.";

/** Has TLC compare runs with the published specification; undefined when it allows all of them. */
export async function departureFromSpec(
  traces: readonly SpecTrace[],
): Promise<Departure | undefined> {
  const folder = await mkdtemp(join(tmpdir(), "quorate-tlc-"));
  try {
    await writeFile(join(folder, "Traces.tla"), tracesModule(traces));
    const output = await tlc(folder);
    if (output.includes("No error has been found")) return undefined;
    // It prints the whole behaviour up to there: a state is lines up to an empty one.
    const state = [...output.matchAll(/^State \d+: .*\n((?:.+\n)+)/gm)].at(-1)?.[1] ?? "";
    const number = (name: string): number =>
      Number(new RegExp(`^/\\\\ ${name} = (\\d+)$`, "m").exec(state)?.[1]);
    const said = /^Error: (.*)$/m.exec(output)?.[1];
    if (!said || Number.isNaN(number("at"))) throw new Error(`TLC failed:\n${output}`);
    const reason = said === STUCK ? "the specification does not allow" : `${said} before`;
    return { trace: number("run") - 1, step: number("at") - 1, reason, state };
  } finally {
    await rm(folder, { recursive: true });
  }
}

function tracesModule(traces: readonly SpecTrace[]): string {
  const servers = new Set(traces.flatMap(({ nodes }) => nodes));
  const runs = traces.map(
    ({ founders, steps }) =>
      `[founders |-> ${toTla(new Set(founders))}, steps |-> <<\n${steps.map(toTla).join(",\n")}>>]`,
  );
  return [
    "---- MODULE Traces ----",
    `Servers == ${toTla(servers)}`,
    `Traces == <<${runs.join(",\n")}>>`,
    "====",
  ].join("\n");
}

/** What it prints; it ends with an error when it finds one. */
function tlc(folder: string): Promise<string> {
  const args = [
    ...["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"], // it runs for seconds
    `-DTLA-Library=${folder}:${specification.folder}`,
    ...["-cp", specification.tools, "tlc2.TLC", "-nowarning", "-metadir", folder],
    join(FOLDER, "CoreTraces"),
  ];
  return new Promise((done, fail) => {
    execFile("java", args, { cwd: folder, maxBuffer: 2 ** 30 }, (error, stdout) => {
      if (error && stdout === "") fail(error);
      else done(stdout);
    });
  });
}
