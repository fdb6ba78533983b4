import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { defineBench, measured, type Row, type Sample } from "@quorate/bench";

const PROGRAM = fileURLToPath(new URL("workload.js", import.meta.url));
const WORKLOADS: readonly (readonly [name: string, title: string, calls: number])[] = [
  ["request", "a transport request over TCP", 100_000],
  ["action", "a call of replicate(), on three nodes", 50_000],
  ["put", "a kv put, on three nodes", 30_000],
  ["lock", "a lock in memory", 30_000],
  ["attempt", "an empty call of the balancer's execute", 200_000],
];

/** Each run has its own process, because a context manager slows every promise in it. */
async function cpuTime(name: string, calls: number, mode: string): Promise<Sample> {
  const args = [PROGRAM, name, String(calls), mode];
  return { value: Number((await promisify(execFile)(process.execPath, args)).stdout) };
}

export default defineBench(async (options) => {
  const rows: (Row | undefined)[] = [];
  for (const [name, title, count] of WORKLOADS) {
    const calls = options.quick ? 200 : count;
    rows.push(
      await measured(options, {
        case: `${title}, traced`,
        unit: "µs of CPU",
        ours: () => cpuTime(name, calls, "traced"),
        peers: { "without the SDK": () => cpuTime(name, calls, "plain") },
      }),
    );
  }
  return rows;
});
