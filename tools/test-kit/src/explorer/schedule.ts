import { shrink } from "@quorate/simulation/internal";
import { type ExploredAlgorithm, type Setup, TIMING } from "./explored-algorithm.ts";
import { ExploredCluster, type Sent } from "./explored-cluster.ts";

/** The step that checks liveness. */
export const HEAL = "heal";
/** The step `audit n1` checks the real storage against the disk of n1 so far. */
export const AUDIT = "audit ";
/** A healed cluster must apply a new command within this many heartbeat intervals. */
const HEALING_TICKS = (20 * TIMING.electionTimeoutMs) / TIMING.heartbeatMs;
/** Heartbeat intervals that a membership change is given to take effect. */
const TICKS_PER_CHANGE = 3;
/** Maximum messages per heartbeat interval in a healed cluster. More indicate an endless exchange. */
const MAX_MESSAGES_PER_TICK = 10_000;
/** Maximum replays for shortening a failed schedule. */
const MAX_SHRINK_RUNS = 1_000;

/** A sequence of steps of an `ExploredCluster`. */
export interface Schedule {
  readonly setup: Setup;
  readonly steps: readonly string[];
}

/** A schedule that violates a condition. */
export interface Violation extends Schedule {
  readonly error: Error;
}

/** Runs a schedule on a new cluster. Returns its steps up to the first violation, if there is one. */
export async function replay(
  algorithm: ExploredAlgorithm,
  schedule: Schedule,
): Promise<Violation | undefined> {
  const { setup, steps } = schedule;
  const cluster = new ExploredCluster(algorithm, setup);
  for (const [at, step] of steps.entries()) {
    try {
      if (step === HEAL) heal(cluster);
      else if (step.startsWith(AUDIT)) await cluster.audit(step.slice(AUDIT.length));
      else cluster.run(step);
    } catch (error) {
      return { setup, steps: steps.slice(0, at + 1), error: error as Error };
    }
  }
  return undefined;
}

/** Removes steps until the removal of any further one makes the schedule pass, within a limit. */
export async function minimize(
  algorithm: ExploredAlgorithm,
  schedule: Schedule,
): Promise<Violation> {
  const { setup } = schedule;
  const fails = async (steps: readonly string[]): Promise<boolean> =>
    (await replay(algorithm, { setup, steps })) !== undefined;
  const steps = process.env["QUORATE_REASON_ONLY"]
    ? schedule.steps
    : await shrink(schedule.steps, fails, MAX_SHRINK_RUNS);
  const violation = await replay(algorithm, { setup, steps });
  if (!violation) throw new Error("a failed schedule passes when it is replayed");
  return violation;
}

/** Formats a schedule as the argument of `replay`. */
export function formatSchedule({ setup, steps }: Schedule): string {
  return `{ "setup": ${JSON.stringify(setup)}, "steps": ${JSON.stringify(steps, undefined, 2)} }`;
}

/**
 * Runs the cluster without faults. Messages that were in flight are lost. A leader must apply new
 * entries, also after it was asked to become the only voter. It then depends on its own state
 * alone, so that the other nodes cannot make up for a defect in it.
 */
export function heal(cluster: ExploredCluster): void {
  const leader = progress(cluster);
  settle(cluster, `${leader} reconfigures ${leader}`);
  for (let tick = 0; tick < TICKS_PER_CHANGE; tick++) tickAll(cluster);
  progress(cluster);
}

/** Runs until a leader applies an entry in response to a proposal, and returns its name. */
function progress(cluster: ExploredCluster): string {
  for (let tick = 0; tick < HEALING_TICKS; tick++) {
    tickAll(cluster);
    for (const [id, node] of cluster.nodes) {
      if (!node.isLeader) continue;
      const { index } = node.applied;
      settle(cluster, `${id} proposes`);
      if (node.isLeader && node.applied.index > index) return id;
    }
  }
  throw new Error("no progress: the healed cluster applies no new command");
}

function tickAll(cluster: ExploredCluster): void {
  for (const id of cluster.nodes.keys()) settle(cluster, `${id} ticks`);
}

/** Runs a step, and then all writes and deliveries that follow from it. */
function settle(cluster: ExploredCluster, first: string): void {
  const inFlight: Sent[] = [];
  const run = (step: string, id: string): void => {
    inFlight.push(...cluster.run(step));
    const node = cluster.nodes.get(id)!;
    if (node.pendingWrites > 0) run(`${id} writes`, id);
    else if (node.hasTasks) run(`${id} finishes`, id);
    else if (node.isSendingSnapshot) run(`${id} ends-sending`, id);
  };
  run(first, first.split(" ")[0]!);
  for (const { step, to } of inFlight) {
    if (inFlight.length > MAX_MESSAGES_PER_TICK) throw new Error("no progress: endless messages");
    run(step, to);
  }
}
