import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { sequenceDiagram } from "@quorate/simulation/internal";
import { type SimulationTarget, type TargetFailure, Trace } from "@quorate/simulation";
import { type ExtraStep, RandomSchedule } from "@quorate/test-kit/core-run";
import { specification } from "../test/peers/peers.ts";
import { departureFromSpec, type SpecTrace } from "./spec/model-checker.ts";
import { stepsOf } from "./spec/spec-steps.ts";
import { toTla } from "./spec/tla-value.ts";
import { TracedCluster } from "./spec/traced-cluster.ts";

/** Clusters per seed. TLC takes longer to start than to check one cluster. */
const CLUSTERS = 8;
const SCHEDULED_STEPS = 300;

/** Actions of the specification. */
const COVERAGE = [
  "BecomeLeader",
  "StepDownToFollower",
  "AdvanceCommitIndex",
  "Reconfigure",
  "Restart",
] as const;

/** Checks that the published TLA+ specification of Raft allows everything that the core does. */
const target: SimulationTarget = {
  name: "raft-spec",
  coverage: COVERAGE,
  run: async (seed) => {
    if (specification.missing) throw new Error(`raft-spec${specification.missing}`);
    const random = seededRandom(seed).fork("raft-spec");
    let transitions = 0;
    const trace = new Trace(() => transitions);
    const traces: SpecTrace[] = [];
    let broken: TargetFailure | undefined;
    for (let at = 0; at < CLUSTERS && !broken; at++) {
      const cluster = clusterOf(random, `${seed}/${at}`);
      broken = exercise(cluster, random.fork(`schedule ${at}`), trace);
      transitions += cluster.transitions.length;
      traces.push({
        nodes: cluster.voters,
        initialVoters: cluster.initial,
        steps: stepsOf(cluster),
      });
    }
    // The specification's report is more informative than the core's own error.
    const failure = (await departure(traces)) ?? broken;
    const steps = traces.flatMap((each) => each.steps);
    const count = (name: string): number => steps.filter((step) => step.do === name).length;
    return {
      operations: count("ClientRequest"),
      faults: trace.counts(),
      coverage: Object.fromEntries(COVERAGE.map((name) => [name, count(name)])),
      events: transitions,
      simulatedMs: transitions,
      traceHash: trace.hash,
      plan: [],
      ...(failure && { failure }),
    };
  },
};

function clusterOf(random: Random, seed: string): TracedCluster {
  const size = pick(random, [1, 2, 3, 3, 4, 5]);
  const cluster = new TracedCluster(
    size,
    {
      maxInflightMessages: integerBetween(random, 1, 4),
      maxAppendBytes: pick(random, [1, 40]), // One entry per message, or several.
    },
    seed,
    random.next() < 0.5 ? size : integerBetween(random, 1, size),
  );
  cluster.disksAreFast = false;
  return cluster;
}

/** Runs a random schedule, and returns the failure if the core throws. */
function exercise(cluster: TracedCluster, random: Random, trace: Trace): TargetFailure | undefined {
  const changes = memberChanges(cluster, random.fork("members"));
  const schedule = new RandomSchedule(cluster, random, trace, changes);
  try {
    for (let step = 0; step < SCHEDULED_STEPS; step++) schedule.step();
    return undefined;
  } catch (error) {
    const diagram = sequenceDiagram(trace.recent(), cluster.voters);
    return { reason: String(error), details: (error as Error).stack ?? "", diagram };
  }
}

/** Steps that change the voters or transfer leadership. Some clusters get none. */
function memberChanges(cluster: TracedCluster, random: Random): ExtraStep[] {
  const atLeader = (act: (leader: string) => void) => () => {
    for (const leader of cluster.leaders.slice(0, 1)) act(leader);
  };
  const change = atLeader((leader) => {
    const share = random.next();
    const voters = cluster.voters.filter(() => random.next() < share);
    if (voters.length > 0) cluster.reconfigure(leader, { voters });
  });
  const handOver = atLeader((leader) => {
    const isUrgent = random.next() < 0.5;
    cluster.act(leader, (core) => core.handOver(undefined, isUrgent));
  });
  return [
    { weight: pick(random, [0, 10, 30]), act: change },
    { weight: pick(random, [0, 1, 4]), act: handOver },
  ];
}

async function departure(traces: readonly SpecTrace[]): Promise<TargetFailure | undefined> {
  const found = await departureFromSpec(traces);
  if (!found) return undefined;
  const { nodes, steps } = traces[found.trace]!;
  const trace = new Trace(() => trace.length);
  for (const { node, do: action } of steps.slice(0, found.step + 1)) trace.record(node, action, "");
  return {
    reason: `${found.reason} ${toTla(steps[found.step] ?? "the end")}`,
    details: `The specification's state before:\n${found.state}`,
    diagram: sequenceDiagram(trace.recent(), nodes),
  };
}

export default target;
