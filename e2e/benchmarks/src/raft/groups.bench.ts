import { setTimeout as sleep } from "node:timers/promises";
import { type BenchOptions, defineBench, isSelected, measured, type Sample } from "@quorate/bench";
import { loadSeconds } from "../cluster/closed-loop.ts";
import { provideGoPrograms } from "../cluster/go-programs.ts";
import { GO_RAFT_PROGRAMS, GoRaftCluster } from "../cluster/go-raft-cluster.ts";
import { type LeaderLoad, loadLeaders } from "../cluster/leader-load.ts";
import type { Usage } from "./host-process.ts";
import { ProcessCluster } from "../cluster/process-cluster.ts";

const GROUPS = 1_000;
const SECONDS = 3;
/** An idle group falls silent after an election timeout. */
const QUIET_AFTER_MS = 5_000;
const MOST_SHARE = 3;
const MOST_FILES = 100;
const DRAGONBOAT = "Dragonboat";
const GOAL_RATIO = 3;

/** Three processes, each with a node of every group. A group's leader generates its load. */
export default defineBench(async (options) => {
  const groups = options.quick ? 30 : GROUPS;
  const size = groups.toLocaleString("en-US");
  const names = {
    commits: `commits in ${size} groups, one outstanding in each`,
    idle: `${size} idle groups, of a core`,
    files: `${size} groups, open files`,
  };
  if (!isSelected(options, ...Object.values(names))) return [];
  const hasGo = await provideGoPrograms(options, GO_RAFT_PROGRAMS);
  const program = new URL("host-process.ts", import.meta.url);
  const cluster = await ProcessCluster.start(options, program, { groups });
  try {
    while (!(await usages(cluster)).every(({ haveLeaders }) => haveLeaders)) await sleep(100);
    return [
      await measured<string>(options, {
        case: names.commits,
        unit: "commits/s",
        ours: () => warmRate(options, (load) => loadCluster(cluster, load)),
        ...(hasGo && {
          peers: { [DRAGONBOAT]: () => dragonboatRate(options, groups) },
          goal: ({ ours, peers }) => {
            const goal = GOAL_RATIO * peers[DRAGONBOAT]!;
            return { goal, met: ours >= goal };
          },
        }),
      }),
      await measured(options, {
        case: names.idle,
        unit: "%",
        ours: async () => ({ value: await idleShare(options, cluster) }),
        goal: ({ ours }) => ({ goal: MOST_SHARE, met: ours <= MOST_SHARE }),
      }),
      await measured(options, {
        case: names.files,
        unit: "files",
        ours: async () => ({
          value: Math.max(...(await usages(cluster)).map(({ openFiles }) => openFiles)),
        }),
        goal: ({ ours }) => ({ goal: MOST_FILES, met: ours <= MOST_FILES }),
      }),
    ];
  } finally {
    await cluster.stop();
  }
});

async function warmRate(
  options: BenchOptions,
  run: (load: LeaderLoad) => Promise<Sample>,
): Promise<Sample> {
  const load: LeaderLoad = { callersPerGroup: 1, seconds: loadSeconds(options, SECONDS) };
  await run(load);
  return run(load);
}

async function loadCluster(cluster: ProcessCluster, load: LeaderLoad): Promise<Sample> {
  const current = await usages(cluster);
  const leaders = cluster.names.filter((_, at) => current[at]!.groupsLed > 0);
  return loadLeaders(cluster.client, leaders, load);
}

/** Starts a cluster for each run, because its idle groups would take CPU time from ours. */
async function dragonboatRate(options: BenchOptions, groups: number): Promise<Sample> {
  const dragonboat = await GoRaftCluster.start(options, DRAGONBOAT, groups);
  try {
    return await warmRate(options, (load) => dragonboat.load(load));
  } finally {
    await dragonboat.stop();
  }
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
