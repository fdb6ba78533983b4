import { integerBetween, type Random } from "@quorate/runtime";
import { majorityOf } from "./core/recovery.ts";
import { isEmpty } from "./core/seen.ts";
import { LeaderlessError } from "./leaderless-error.ts";
import type { Origin } from "./protocol.ts";
import type { StoredReplica } from "./stored-replica.ts";

const MAX_ID = 2 ** 52 - 1;

interface Dependencies {
  readonly nodeId: string;
  readonly stored: StoredReplica;
  readonly random: Random;
  /** The current peers. */
  readonly peers: () => readonly string[];
  /** Called when this node has created the ID, which its peers should learn. */
  readonly created: () => void;
  /** Called when a majority of the nodes has another ID. */
  readonly outvoted: (error: LeaderlessError) => void;
}

/**
 * Keeps different stores apart by their cluster ID, which every message of a node carries. The node
 * with the first name creates the ID once all peers have reported that they have none. That covers
 * new stores and data without an ID. Any other node adopts the first ID that a peer reports.
 */
export class ClusterIdentity {
  readonly #dependencies: Dependencies;
  /** The origin of each peer's latest message. */
  readonly #reports = new Map<string, Origin>();
  #id: number | undefined;

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies;
    this.#id = dependencies.stored.clusterId;
  }

  get origin(): Origin {
    const { nodeId, peers } = this.#dependencies;
    return { clusterId: this.#id, nodes: [nodeId, ...peers()].length };
  }

  /** Records a message's origin. Returns false if the message belongs to another store. */
  accepts(from: string, origin: Origin): boolean {
    const { stored, peers } = this.#dependencies;
    const { clusterId } = origin;
    // A client can share a peer's transport, but it reports no `nodes`.
    if (origin.nodes !== undefined && peers().includes(from)) {
      this.#reports.set(from, origin);
      if (this.#id === undefined && clusterId !== undefined) {
        this.#id = clusterId;
        stored.saveClusterId(clusterId).catch(() => {}); // Reported through `onFailure`.
      }
      this.createIfDue();
    }
    if (clusterId === undefined || clusterId === (this.#id ?? clusterId)) return true;
    this.#checkMajority(clusterId);
    return false;
  }

  /** The ID is durable before any peer learns it, so that a crash cannot lead to a second one. */
  createIfDue(): void {
    const { nodeId, stored, random, peers, created } = this.#dependencies;
    if (stored.clusterId !== undefined) return;
    // An empty node that is alone has no data to keep apart, and may still discover its peers.
    if (peers().length === 0 && isEmpty(stored.replica.seen)) return;
    // While the nodes have different lists, two of them could be the first.
    const { nodes } = this.origin;
    if (!peers().every((peer) => nodeId < peer && this.#reports.get(peer)?.nodes === nodes)) return;
    const id = integerBetween(random, 1, MAX_ID);
    const announce = (): void => {
      this.#id ??= id;
      created();
    };
    stored.saveClusterId(id).then(announce, () => {}); // Reported through `onFailure`.
  }

  /** Creates the error that names both sides. */
  mismatch(others: readonly string[], clusterId: number): LeaderlessError {
    const format = (id = 0): string => id.toString(16).padStart(13, "0");
    return new LeaderlessError(
      "wrong-directory",
      `the data of ${this.#dependencies.nodeId} belongs to another cluster (${format(this.#id)}) ` +
        `than ${others.join(", ")} (${format(clusterId)}). Start the node that has the wrong ` +
        "directory with its own, or with an empty one",
    );
  }

  #checkMajority(clusterId: number): void {
    const peers = this.#dependencies.peers();
    const others = peers.filter((peer) => this.#reports.get(peer)?.clusterId === clusterId);
    if (others.length < majorityOf(peers.length + 1)) return;
    this.#dependencies.outvoted(this.mismatch(others, clusterId));
  }
}
