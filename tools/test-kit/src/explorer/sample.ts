import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { type SimulationTarget, type TargetResult, Trace } from "@quorate/simulation";
import { Adversary } from "./adversary.ts";
import type { ExploredAlgorithm, Setup } from "./explored-algorithm.ts";
import { ExploredCluster } from "./explored-cluster.ts";
import { formatSchedule, HEAL, heal, minimize } from "./schedule.ts";

const COVERAGE = ["elections", "entries applied", "messages of an earlier term released"] as const;

/** Creates a target that samples schedules in which a few messages arrive several elections late. */
export function lateMessagesTarget(name: string, algorithm: ExploredAlgorithm): SimulationTarget {
  return {
    name,
    coverage: COVERAGE,
    run: async (seed, { mode }): Promise<TargetResult> => {
      const random = seededRandom(seed).fork(name);
      const setup = pickSetup(random);
      const cluster = new ExploredCluster(algorithm, setup);
      const adversary = new Adversary(cluster, random);
      let steps: readonly string[] = cluster.steps;
      let hasFailed = false;
      try {
        adversary.run();
        if (mode === "liveness") {
          steps = [...steps, HEAL];
          heal(cluster);
        }
      } catch {
        hasFailed = true;
      }
      const result = summarize(cluster, adversary);
      if (!hasFailed) return result;
      const violation = await minimize(algorithm, { setup, steps });
      const { message, stack = "" } = violation.error;
      return {
        ...result,
        failure: { reason: message, details: stack, diagram: formatSchedule(violation) },
      };
    },
  };
}

function pickSetup(random: Random): Setup {
  const nodes = pick(random, [3, 3, 4, 5, 5, 6, 7, 7, 7, 7]);
  return {
    nodes,
    voters: random.next() < 0.85 ? nodes : integerBetween(random, 1, nodes),
    batchEntries: pick(random, [1, 2, 4, 16]),
    durableMachines: random.next() < 0.3,
  };
}

function summarize({ nodes, steps }: ExploredCluster, adversary: Adversary): TargetResult {
  const applied = Math.max(...[...nodes.values()].map((node) => node.applied.index));
  const trace = new Trace(() => 0);
  trace.record("", "steps", steps.join());
  const coverage: Record<(typeof COVERAGE)[number], number> = {
    elections: adversary.elections,
    "entries applied": applied,
    "messages of an earlier term released": adversary.lateMessages,
  };
  const events = steps.length;
  const traceHash = trace.hash;
  return { operations: applied, faults: {}, coverage, events, simulatedMs: 0, traceHash, plan: [] };
}
