import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { type Bench, defineBench, measured, type Row } from "@quorate/bench";

const PROGRAM = join(import.meta.dirname, "killed-cluster.ts");
const ORDERS = 100_000;
const GOAL_MS = 3_000;

/** From SIGKILL of all nodes until the last shard has committed a new order; all on this machine. */
const bench: Bench = defineBench(async (options) => {
  const orders = options.quick ? 100 : ORDERS;
  const rows: (Row | undefined)[] = [];
  for (const consensus of ["raft", "paxos"]) {
    const name = `all nodes killed, ${orders} orders stored, ${consensus}`;
    if (options.case && !name.includes(options.case.toLowerCase())) continue;
    const directory = await mkdtemp(join(options.dataDirectory, "recovery-"));
    const cluster = fork(PROGRAM, [directory, consensus, `${orders}`]);
    try {
      await once(cluster, "message");
      const ours = async (): Promise<{ value: number }> => {
        cluster.send("kill");
        const [tookMs] = (await once(cluster, "message")) as [number[]];
        return { value: Math.max(...tookMs) };
      };
      const judged = ({ ours: value }: { ours: number }) => ({
        goal: GOAL_MS,
        met: value <= GOAL_MS,
      });
      rows.push(await measured(options, { case: name, unit: "ms", ours, goal: judged }));
    } finally {
      const ended = once(cluster, "exit");
      cluster.disconnect();
      await ended;
      await rm(directory, { recursive: true, force: true });
    }
  }
  return rows;
});
export default bench;
