import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { type Bench, type Case, defineBench, isSelected, measured, type Row } from "@quorate/bench";
import type { Phases } from "./loaded-cluster.ts";

const ORDERS = { idle: 100_000, loaded: 60_000 };
const GOAL_MS = 3_000;

/**
 * Starts at the SIGKILL of all nodes, which are on this machine. The first case ends when the last
 * shard has committed a new order. In the second, orders continue to arrive, and it ends when all
 * are acknowledged within a second. Its phases are printed to standard error.
 */
const bench: Bench = defineBench(async (options) => {
  const measureKills = async (
    [program, ...args]: readonly [string, ...string[]],
    work: Pick<Case<never>, "case" | "goal">,
  ): Promise<Row | undefined> => {
    if (!isSelected(options, work.case)) return undefined;
    const directory = await mkdtemp(join(options.dataDirectory, "recovery-"));
    const cluster = fork(join(import.meta.dirname, program), [directory, ...args]);
    try {
      await once(cluster, "message");
      const ours = async (): Promise<{ value: number }> => {
        cluster.send("kill");
        const [reply] = (await once(cluster, "message")) as [number[] | Phases];
        return { value: Array.isArray(reply) ? Math.max(...reply) : reportPhases(reply) };
      };
      return await measured(options, { ...work, unit: "ms", ours });
    } finally {
      const ended = once(cluster, "exit");
      cluster.disconnect();
      await ended;
      await rm(directory, { recursive: true, force: true });
    }
  };

  const { idle, loaded } = options.quick ? { idle: 100, loaded: 100 } : ORDERS;
  const rows: (Row | undefined)[] = [];
  for (const consensus of ["raft", "paxos"]) {
    rows.push(
      await measureKills(["killed-cluster.ts", consensus, `${idle}`], {
        case: `all nodes killed, ${idle} orders stored, ${consensus}`,
        goal: ({ ours }) => ({ goal: GOAL_MS, met: ours <= GOAL_MS }),
      }),
    );
  }
  // These cases take half a minute at any size, so a quick run includes them only by name.
  if (options.quick && !options.case) return rows;
  for (const consensus of ["raft", "paxos"]) {
    const name = `all nodes killed, ${loaded} orders stored and 100 arriving a second, ${consensus}`;
    const command = ["loaded-cluster.ts", consensus, `${loaded}`] as const;
    rows.push(await measureKills(command, { case: name }));
  }
  return rows;
});
export default bench;

/** Prints the phases, and returns their sum. */
function reportPhases(phases: Phases): number {
  const all = Object.entries<number>({ ...phases });
  process.stderr.write(`${all.map(([name, ms]) => `${name} ${ms.toFixed(0)} ms`).join(", ")}\n`);
  return all.reduce((sum, [, ms]) => sum + ms, 0);
}
