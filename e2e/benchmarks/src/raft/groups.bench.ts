import { setTimeout as sleep } from "node:timers/promises";
import { type BenchOptions, defineBench, measured, type Sample } from "@quorate/bench";
import { closedLoop, loadSeconds } from "../cluster/closed-loop.ts";
import type { Usage } from "./host-process.ts";
import { ProcessCluster } from "../cluster/process-cluster.ts";
import { RaftCluster } from "../cluster/raft-cluster.ts";

const GROUPS = 1_000;
const SECONDS = 3;
/** An idle group falls silent after an election timeout. */
const QUIET_AFTER_MS = 5_000;
const COMMAND = new Uint8Array(256).fill(120);
const MOST_SHARE = 3;
const MOST_FILES = 100;
const ONE_GROUP = "one group";

/** Three processes, each with a node of every group. */
export default defineBench(async (options) => {
  const groups = options.quick ? 30 : GROUPS;
  const size = groups.toLocaleString("en-US");
  const program = new URL("host-process.ts", import.meta.url);
  const cluster = await ProcessCluster.start(options, program, { groups });
  const single = await RaftCluster.start(options);
  try {
    while (!(await usages(cluster)).every(({ haveLeaders }) => haveLeaders)) await sleep(100);
    return [
      await measured(options, {
        case: `commits in ${size} groups, 1,000 outstanding`,
        unit: "commits/s",
        ours: async () => {
          const current = await usages(cluster);
          // With few groups, a process may lead none and could not propose.
          const leaders = cluster.names.filter((_, at) => current[at]!.groupsLed > 0);
          let turn = 0;
          const propose = (): Promise<unknown> => {
            const node = leaders[turn++ % leaders.length]!;
            return cluster.client.request(node, "bench/propose", COMMAND);
          };
          return commitRate(options, propose);
        },
        peers: { [ONE_GROUP]: () => commitRate(options, () => single.propose(COMMAND)) },
        goal: ({ ours, peers }) => {
          const goal = 0.3 * peers[ONE_GROUP];
          return { goal, met: ours >= goal };
        },
      }),
      await measured(options, {
        case: `${size} idle groups, of a core`,
        unit: "%",
        ours: async () => ({ value: await idleShare(options, cluster) }),
        goal: ({ ours }) => ({ goal: MOST_SHARE, met: ours <= MOST_SHARE }),
      }),
      await measured(options, {
        case: `${size} groups, open files`,
        unit: "files",
        ours: async () => ({
          value: Math.max(...(await usages(cluster)).map(({ openFiles }) => openFiles)),
        }),
        goal: ({ ours }) => ({ goal: MOST_FILES, met: ours <= MOST_FILES }),
      }),
    ];
  } finally {
    await Promise.all([cluster.stop(), single.stop()]);
  }
});

async function commitRate(options: BenchOptions, propose: () => Promise<unknown>): Promise<Sample> {
  const seconds = loadSeconds(options, SECONDS);
  const { perSecond, p50Ms, p99Ms } = await closedLoop(1_000, seconds, propose);
  return { value: perSecond, p50Ms, p99Ms };
}

/** The processor time of the busiest process, in percent of the time that passed. */
async function idleShare(options: BenchOptions, cluster: ProcessCluster): Promise<number> {
  if (!options.quick) await sleep(QUIET_AFTER_MS);
  const before = await usages(cluster);
  const beginMs = performance.now();
  await sleep(1_000 * loadSeconds(options, SECONDS));
  const after = await usages(cluster);
  const passedMs = performance.now() - beginMs;
  const spentMs = after.map(({ processorMs }, at) => processorMs - before[at]!.processorMs);
  return (100 * Math.max(...spentMs)) / passedMs;
}

function usages({ client, names }: ProcessCluster): Promise<Usage[]> {
  return Promise.all(
    names.map(async (name) => {
      const answer = await client.request(name, "bench/usage", new Uint8Array(0));
      return JSON.parse(new TextDecoder().decode(answer)) as Usage;
    }),
  );
}
