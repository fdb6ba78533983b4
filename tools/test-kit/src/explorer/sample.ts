import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { type SimulationTarget, type TargetResult, Trace } from "@quorate/simulation";
import { Adversary } from "./adversary.ts";
import { LEASE_SITUATIONS, SITUATIONS } from "./conditions/situations.ts";
import type { ExploredAlgorithm, Setup } from "./explored-algorithm.ts";
import { ExploredCluster } from "./explored-cluster.ts";
import { AUDIT, formatSchedule, HEAL, heal, minimize } from "./schedule.ts";

/** The share of the runs with many requests and faults. The others concentrate on elections. */
const BUSY_SHARE = 0.4;
/** The share of the busy runs that end with an audit of the real storage. */
const AUDITED_SHARE = 0.3;

/** Creates a target that samples schedules in which a few messages arrive several elections late. */
export function lateMessagesTarget(name: string, algorithm: ExploredAlgorithm): SimulationTarget {
  const hasLeases = "hasVoted" in algorithm;
  const coverage = [...SITUATIONS, ...(hasLeases ? LEASE_SITUATIONS : [])];
  return {
    name,
    coverage,
    run: async (seed, { mode }): Promise<TargetResult> => {
      const random = seededRandom(seed).fork(name);
      const isBusy = random.next() < BUSY_SHARE;
      const setup = isBusy ? pickBusySetup(random, hasLeases) : pickSetup(random);
      const cluster = new ExploredCluster(algorithm, setup);
      const adversary = new Adversary(cluster, random, isBusy);
      let steps: readonly string[] = cluster.steps;
      let hasFailed = false;
      try {
        adversary.run();
        if (mode === "liveness") {
          steps = [...steps, HEAL];
          heal(cluster);
        }
        const drawn =
          isBusy && random.next() < AUDITED_SHARE && pick(random, [...cluster.nodes.keys()]);
        for (const [id, node] of cluster.nodes) {
          if (id !== drawn && !node.conditions!.needsAudit) continue;
          steps = [...steps, AUDIT + id];
          await cluster.audit(id);
        }
      } catch {
        hasFailed = true;
      }
      const result = summarize(cluster, coverage);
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

function pickBusySetup(random: Random, hasLeases: boolean): Setup {
  const nodes = pick(random, [3, 3, 4, 4, 5, 5]);
  return {
    nodes,
    voters: random.next() < 0.4 ? nodes : integerBetween(random, 1, nodes),
    batchEntries: pick(random, [1, 2, 4, 8]),
    durableMachines: random.next() < 0.4,
    leases: hasLeases && random.next() < 0.4,
    checksCodec: random.next() < 0.1,
    options: { maxLogBytesInMemory: pick(random, [0, 30, 1_000_000]) },
  };
}

function summarize(
  { nodes, steps, history }: ExploredCluster,
  situations: readonly string[],
): TargetResult {
  const applied = Math.max(...[...nodes.values()].map((node) => node.applied.index));
  const trace = new Trace(() => 0);
  trace.record("", "steps", steps.join());
  const coverage = {
    ...Object.fromEntries(situations.map((name) => [name, 0])),
    ...history.coverage,
  };
  const events = steps.length;
  const traceHash = trace.hash;
  return { operations: applied, faults: {}, coverage, events, simulatedMs: 0, traceHash, plan: [] };
}
