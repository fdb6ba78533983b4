import { rename, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Transport } from "@quorate/transport";
import { ClusterError } from "../cluster-error.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";
import { damagesOf } from "./node-parts.ts";
import { askAdmission, askHandOver, askStanding, type Standing, tellLoss } from "./node-votes.ts";
import { CONFIG } from "./shared-config.ts";

/** What was done for a node. */
export interface NodeRepair {
  readonly nodeId: string;
  /** Where its damaged data is now. Nothing reads it any more. */
  readonly setAside: readonly string[];
  /** The parts in which it did not vote, and does again. */
  readonly admitted: readonly string[];
}

/** The nodes of a cluster, one of which is to be repaired. */
export interface RepairedNodes {
  /** Those that there are at the moment. */
  readonly processes: readonly Pick<SupervisedProcess, "id" | "isUp" | "halted" | "startAgain">[];
  directoryOf(id: string): string;
}

/** A replicated log in which something can be deleted. */
export interface WritableLog {
  delete(name: string): Promise<{ readonly kind: string; readonly reason?: string }>;
}

interface RepairDependencies {
  readonly nodes: RepairedNodes;
  readonly transport: Transport;
  /** The store of each shard, by its name. */
  readonly stores: ReadonlyMap<string, WritableLog>;
}

/** A node that was away is dialled again after a pause. */
const RECONNECT_TIMEOUT_MS = 30_000;
/** A key that no store has: to delete it is a write that changes nothing. */
const NO_KEY = "a repair";

/**
 * Has the others give a node again what it lost: its damaged parts are set aside, it starts without them, is
 * sent their state, and votes where it had lost its vote.
 *
 * @throws {ClusterError} `invalid-option` when there is no such node, or nothing to repair; `not-ready` when
 *   the others cannot stand in for it now; then its data is where it was.
 */
export async function repairNode(
  nodeId: string,
  dependencies: RepairDependencies,
): Promise<NodeRepair> {
  const { transport, stores } = dependencies;
  const nodes = dependencies.nodes.processes;
  const node = nodes.find(({ id }) => id === nodeId);
  if (!node) throw new ClusterError("invalid-option", `there is no node ${nodeId}`);
  const damages = damagesOf(node);
  // A store without a leader has no votes, and sends itself whatever is missing.
  const parts = damages
    .map(({ part }) => part)
    .filter((part) => part === CONFIG || stores.has(part));
  for (const part of parts) await requireOthers(nodeId, part, dependencies);
  const setAside: string[] = [];
  for (const name of new Set(damages.map(({ folder }) => folder))) {
    const folder = join(dependencies.nodes.directoryOf(nodeId), name);
    setAside.push(...(await putAside(folder)));
  }
  for (const part of parts) {
    for (const { id } of nodes.filter((other) => other !== node)) {
      await tellLoss(transport, id, part, nodeId).catch(unreachable(id));
    }
  }
  if (damages.length > 0) await node.startAgain();
  const admitted = await admitEverywhere(nodeId, dependencies);
  if (damages.length + admitted.length > 0) return { nodeId, setAside, admitted };
  throw new ClusterError("invalid-option", `${nodeId} is not damaged, and votes everywhere`);
}

/**
 * A voter that has forgotten what it acknowledged does no harm once a majority has all of that without it.
 * A write that is committed while the node is down shows it: whoever has that has all before it. Nor may
 * anybody still hold a vote of the node's in an election, or count on entries that it had.
 */
async function requireOthers(
  nodeId: string,
  part: string,
  { nodes, transport, stores }: RepairDependencies,
): Promise<void> {
  const others = nodes.processes.filter(({ id, halted }) => id !== nodeId && halted === undefined);
  const down = others.find(({ isUp }) => !isUp);
  if (down) throw new ClusterError("not-ready", `${down.id} is down: ${nodeId} needs the others`);
  if (part === CONFIG) return; // the register admits nobody whom it has not brought up to date
  const written = await stores.get(part)!.delete(NO_KEY);
  if (written.kind !== "committed") {
    const { reason } = written;
    throw new ClusterError("not-ready", `${part} takes no writes at the moment: ${reason}`);
  }
  const look = () => standingsOf(others, part, transport);
  let standings = await look();
  const [{ leader }] = standings as [Standing];
  if (leader !== undefined && standings.some((standing) => countsOn(nodeId, standing))) {
    // It would never send again what it believes to be there: one that was elected since does.
    await askHandOver(transport, leader, part).catch(unreachable(leader));
    standings = await look();
  }
  const [first] = standings;
  const agree = (standing: Standing): boolean =>
    standing.leader !== undefined &&
    standing.leader === first?.leader &&
    standing.term === first.term;
  if (!standings.every(agree)) {
    throw new ClusterError("not-ready", `${part} is electing a leader: try again`);
  }
  if (!standings.some((standing) => countsOn(nodeId, standing))) return;
  const message =
    `${first?.leader} has led ${part} since before ${nodeId} was damaged, and counts on what it had: ` +
    `try again, or replace ${nodeId} by another node`;
  throw new ClusterError("not-ready", message);
}

function standingsOf(
  others: readonly { readonly id: string }[],
  part: string,
  transport: Transport,
): Promise<Standing[]> {
  return Promise.all(
    others.map(({ id }) => askStanding(transport, id, part).catch(unreachable(id))),
  );
}

function countsOn(nodeId: string, { matchIndexes }: Standing): boolean {
  return (matchIndexes?.[nodeId] ?? 0) > 0;
}

function unreachable(id: string): (error: Error) => never {
  return (error) => {
    throw new ClusterError("not-ready", `${id} does not answer: ${error.message}`);
  };
}

/**
 * Gives a folder a name that is free, and returns it; none when there is no folder, as after a repair that broke off.
 *
 * @internal
 */
export async function putAside(folder: string): Promise<readonly string[]> {
  if (!(await exists(folder))) return [];
  let number = 1;
  while (await exists(`${folder}.damaged-${number}`)) number++;
  const name = `${folder}.damaged-${number}`;
  await rename(folder, name);
  return [name];
}

async function exists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  );
}

/** Where the node does not vote, the others have it vote again. Returns where that was. */
async function admitEverywhere(
  nodeId: string,
  { transport, stores, nodes }: RepairDependencies,
): Promise<string[]> {
  const admitted: string[] = [];
  for (const part of [...stores.keys(), CONFIG]) {
    const standing = askStanding(transport, nodeId, part, RECONNECT_TIMEOUT_MS);
    const { votes } = await standing.catch(unreachable(nodeId));
    if (votes) continue;
    const reasons: string[] = [];
    for (const { id } of nodes.processes.filter((node) => node.id !== nodeId && node.isUp)) {
      const admission = await askAdmission(transport, id, part, nodeId);
      if (admission.votes) {
        admitted.push(part);
        break;
      }
      reasons.push(`${id}: ${admission.reason}`);
    }
    if (admitted.at(-1) === part) continue;
    const message = `${nodeId} does not vote in ${part} yet (${reasons.join(", ")}): repair it again`;
    throw new ClusterError("not-ready", message);
  }
  return admitted;
}
