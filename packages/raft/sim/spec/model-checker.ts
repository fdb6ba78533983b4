import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { specification } from "../../test/peers/peers.ts";
import type { Step } from "./spec-steps.ts";
import { toTla } from "./tla-value.ts";

/** The directory of the TLA+ files. A bundle finds it from the workspace root. */
const SPEC_DIRECTORY = existsSync(join(import.meta.dirname, "CoreTraces.tla"))
  ? import.meta.dirname
  : resolve("packages/raft/sim/spec");

/** The steps that one cluster took. */
export interface SpecTrace {
  readonly nodes: readonly string[];
  /** The voters while the log has no configuration. */
  readonly initialVoters: readonly string[];
  readonly steps: readonly Step[];
}

/** The point where a run departs from the specification. */
interface Departure {
  readonly trace: number;
  /** Index of the next step. Equals the number of steps if an invariant is broken at the end. */
  readonly step: number;
  readonly reason: string;
  /** All variables of the specification before that step. */
  readonly state: string;
}

/** TLC's message when the specification allows no next step. It is not a deadlock of Raft. */
const STUCK = "Deadlock reached.";

/** Checks runs against the published specification. Returns undefined if it allows all of them. */
export async function departureFromSpec(
  traces: readonly SpecTrace[],
): Promise<Departure | undefined> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-tlc-"));
  try {
    await writeFile(join(directory, "Traces.tla"), tracesModule(traces));
    const output = await tlc(directory);
    if (output.includes("No error has been found")) return undefined;
    // TLC prints the whole behavior up to the error. An empty line ends each state.
    const state = [...output.matchAll(/^State \d+: .*\n((?:.+\n)+)/gm)].at(-1)?.[1] ?? "";
    const number = (name: string): number =>
      Number(new RegExp(`^/\\\\ ${name} = (\\d+)$`, "m").exec(state)?.[1]);
    const message = /^Error: (.*)$/m.exec(output)?.[1];
    if (!message || Number.isNaN(number("at"))) throw new Error(`TLC failed:\n${output}`);
    const reason = message === STUCK ? "the specification does not allow" : `${message} before`;
    return { trace: number("run") - 1, step: number("at") - 1, reason, state };
  } finally {
    await rm(directory, { recursive: true });
  }
}

function tracesModule(traces: readonly SpecTrace[]): string {
  const servers = new Set(traces.flatMap(({ nodes }) => nodes));
  const runs = traces.map(
    ({ initialVoters, steps }) =>
      `[initialVoters |-> ${toTla(new Set(initialVoters))}, steps |-> <<\n${steps.map(toTla).join(",\n")}>>]`,
  );
  return [
    "---- MODULE Traces ----",
    `Servers == ${toTla(servers)}`,
    `Traces == <<${runs.join(",\n")}>>`,
    "====",
  ].join("\n");
}

/** Runs TLC and returns its output. TLC also exits with an error when it finds a violation. */
function tlc(directory: string): Promise<string> {
  const args = [
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1", // Faster for a run of a few seconds.
    `-DTLA-Library=${directory}${delimiter}${specification.directory}`,
    "-cp",
    specification.tools,
    "tlc2.TLC",
    "-nowarning",
    "-metadir",
    directory,
    join(SPEC_DIRECTORY, "CoreTraces"),
  ];
  return new Promise((done, fail) => {
    execFile("java", args, { cwd: directory, maxBuffer: 2 ** 30 }, (error, stdout) => {
      if (error && stdout === "") fail(error);
      else done(stdout);
    });
  });
}
