import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { type Bench, defineBench, measured, type Row } from "@quorate/bench";
import { POLICY_NAMES, type PolicyName } from "../src/core/policy-options.ts";

const GOAL = 5;
/** These policies scan every endpoint at each pick, so they have no goal. */
const FULL_SCANS: readonly PolicyName[] = ["adaptive", "least-requests", "least-response-time"];
const PROGRAM = fileURLToPath(new URL("picks-of.ts", import.meta.url));

/** Measures the policies in one new process, in millions of picks per second. */
async function pickRates(size: "quick" | "full", kinds: readonly PolicyName[]): Promise<number[]> {
  const args = [...process.execArgv, PROGRAM, size, ...kinds];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return JSON.parse(stdout) as number[];
}

const bench: Bench = defineBench(async (options) => {
  // A full run gives each policy its own process: a real program uses one, so V8 inlines its calls.
  const quickRates = options.quick ? await pickRates("quick", POLICY_NAMES) : [];
  const rows: (Row | undefined)[] = [];
  for (const [at, kind] of POLICY_NAMES.entries()) {
    const isScan = FULL_SCANS.includes(kind);
    rows.push(
      await measured(options, {
        case: `picks and their ends, ${kind}, 100 endpoints`,
        unit: "M/s",
        ours: async () => ({ value: quickRates[at] ?? (await pickRates("full", [kind]))[0]! }),
        ...(!isScan && { goal: ({ ours }) => ({ goal: GOAL, met: ours >= GOAL }) }),
      }),
    );
  }
  return rows;
});
export default bench;
