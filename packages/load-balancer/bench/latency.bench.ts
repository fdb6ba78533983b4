import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { type Bench, type BenchOptions, defineBench, type Row } from "@quorate/bench";
import { POLICY_NAMES, type PolicyName } from "../src/core/policy-options.ts";
import { SCENARIOS } from "../src/simulation/index.ts";
import { heatmap } from "./heatmap.ts";
import type { Batch, Medians, Subject } from "./latency-of.ts";

/** The default of five runs gives 20 seeds. */
const SEEDS_PER_RUN = 4;
const DEFAULT: PolicyName = "adaptive";
const GOAL = 2;
/** Simulated requests have no hash key, so these policies would pick at random. */
const BY_KEY: readonly PolicyName[] = ["ring-hash", "maglev", "bounded-load"];
const PROGRAM = fileURLToPath(new URL("latency-of.ts", import.meta.url));

const bench: Bench = defineBench(async (options) => {
  const all = [...subjects(), ...coldStarts()];
  const wanted = all.filter((subject) => isWanted(options, subject));
  const setups = new Map<string, Subject>();
  for (const one of wanted) setups.set(setupOf(one), { ...one, policy: "oracle", ejects: false });
  const oracles = [...setups.values()];
  const needed = [...oracles, ...wanted];
  const found = options.quick
    ? await inProcess({ subjects: needed, seeds: 1, quick: true })
    : await simulated(needed, SEEDS_PER_RUN * options.runs);
  const oracleOf = new Map(oracles.map((one, at) => [setupOf(one), found[at] as Medians]));
  const rows = wanted.flatMap((subject, at) => {
    const ours = found[oracles.length + at] as Medians;
    return rowsOf(subject, ours, oracleOf.get(setupOf(subject)) as Medians);
  });
  if (options.imagesDirectory !== undefined && wanted.length === all.length) {
    await writeFile(join(options.imagesDirectory, "load-balancer.svg"), plot(rows));
  }
  return rows;
});
export default bench;

/** Every policy without ejection, and the black-hole scenarios also with it. */
function subjects(): readonly Subject[] {
  const policies = POLICY_NAMES.filter((name) => !BY_KEY.includes(name));
  const names = SCENARIOS.map((make) => make(1).name);
  return names.flatMap((scenario) =>
    (scenario.includes("black hole") ? [false, true] : [false]).flatMap((ejects) =>
      policies.map((policy) => ({ scenario, policy, ejects })),
    ),
  );
}

/** The more clients share a load, the fewer measurements each has to choose by. */
function coldStarts(): readonly Subject[] {
  const policies = [DEFAULT, "two-choices", "peak-ewma", "prequal"] as const;
  return [1, 5, 100].flatMap((clients) =>
    policies.map((policy) => ({ scenario: "cold start", policy, ejects: false, clients })),
  );
}

/** Simulates each subject in a process of its own, as many concurrently as there are processors. */
async function simulated(all: readonly Subject[], seeds: number): Promise<readonly Medians[]> {
  const found: Medians[] = [];
  let next = 0;
  const worker = async (): Promise<void> => {
    for (let at = next++; at < all.length; at = next++) {
      const subject = all[at] as Subject;
      const { scenario, policy } = subject;
      process.stderr.write(`${at + 1} of ${all.length}: ${scenario}, ${policy}, ${seeds} seeds\n`);
      const [medians] = await inProcess({ subjects: [subject], seeds, quick: false });
      found[at] = medians as Medians;
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, worker));
  return found;
}

async function inProcess(batch: Batch): Promise<readonly Medians[]> {
  const args = [...process.execArgv, PROGRAM, JSON.stringify(batch)];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return JSON.parse(stdout) as Medians[];
}

function setupOf({ scenario, clients }: Subject): string {
  return clients === undefined ? scenario : `${clients}-client ${scenario}`;
}

function caseOf(subject: Subject, percentile: string): string {
  const { policy, ejects } = subject;
  return `simulated ${percentile}, ${setupOf(subject)}, ${policy}${ejects ? " with ejection" : ""}`;
}

function isWanted({ case: filter = "" }: BenchOptions, subject: Subject): boolean {
  return ["p99", "p99.9", "failures"].some((percentile) =>
    caseOf(subject, percentile).toLowerCase().includes(filter.toLowerCase()),
  );
}

function rowsOf(subject: Subject, ours: Medians, oracle: Medians): readonly Row[] {
  const goal = GOAL * oracle.p99Ms;
  const { failedPercent } = ours;
  return [
    {
      case: caseOf(subject, "p99"),
      unit: "ms",
      value: ours.p99Ms,
      p50Ms: ours.p50Ms,
      p99Ms: ours.p99Ms,
      peers: { oracle: oracle.p99Ms },
      ...(subject.policy === DEFAULT && { goal, met: ours.p99Ms <= goal }),
    },
    {
      case: caseOf(subject, "p99.9"),
      unit: "ms",
      value: ours.p999Ms,
      peers: { oracle: oracle.p999Ms },
    },
    ...(failedPercent > 0
      ? [{ case: caseOf(subject, "failures"), unit: "%", value: failedPercent, peers: {} }]
      : []),
  ];
}

function plot(rows: readonly Row[]): string {
  const policies = POLICY_NAMES.filter((name) => !BY_KEY.includes(name));
  const scenarios = SCENARIOS.map((make) => make(1).name);
  const ratios = policies.map((policy) =>
    scenarios.map((scenario) => {
      const wanted = caseOf({ scenario, policy, ejects: false }, "p99");
      const row = rows.find((one) => one.case === wanted);
      return (row?.value ?? Number.NaN) / (row?.peers["oracle"] ?? Number.NaN);
    }),
  );
  return heatmap("p99 as a multiple of the oracle's", policies, scenarios, ratios);
}
