import type { Random } from "@quorate/runtime";
import type { ChaosCluster } from "../chaos-cluster.ts";
import type { NodeProcess } from "../node-process.ts";

/** The dependencies passed to a fault. */
export interface FaultContext {
  readonly cluster: ChaosCluster;
  readonly random: Random;
  /** Aborts when the run ends, so that the fault can stop waiting. */
  readonly signal: AbortSignal;
}

/** Removes the fault. Afterwards every node is running or starting. */
export type Heal = () => Promise<void>;

/** A kind of fault. */
export interface Fault {
  /** Returns a short reason why this machine cannot inject the fault, or undefined if it can. */
  unavailable(): Promise<string | undefined>;
  /** Sets up a node to support this fault. Called before the node's first start. */
  prepare?(node: NodeProcess): Promise<void>;
  /** Injects the fault; it lasts until it is healed. */
  inject(context: FaultContext): Promise<Heal>;
  /** Cleans up after the node's final stop. Synchronous, as this process may be about to exit. */
  release?(node: NodeProcess): void;
}

const LEADER_PREFERENCE = 2 / 3;

/**
 * Picks the node to disrupt. Two times out of three this is the leader, whose loss has the most
 * impact. Otherwise it is a random voter, since non-voters are idle.
 */
export async function pickVictim({ cluster, random }: FaultContext): Promise<NodeProcess> {
  // Always generate both numbers, so that the random sequence does not depend on the leader.
  const leaderPreferred = random.next() < LEADER_PREFERENCE;
  const voters = cluster.nodes.filter(({ id }) => cluster.voters.includes(id));
  const randomVoter = voters[Math.floor(random.next() * voters.length)]!;
  return (leaderPreferred && (await cluster.leader())) || randomVoter;
}
