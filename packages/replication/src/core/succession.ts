/** Timers advance in ticks of this fraction of a heartbeat, so they can be that much apart. */
const TICK_FRACTION = 0.2;

/** The state from which every node derives the same order. */
interface Node {
  readonly id: string;
  readonly term: number;
  readonly leader: string | undefined;
  readonly options: {
    readonly group?: string | undefined;
    readonly heartbeatMs: number;
    readonly electionTimeoutMs: number;
  };
}

/**
 * The order in which voters campaign: by name and without the leader, starting at a position that
 * depends on the group and the term. Groups with the same voters thus get different leaders, and
 * two failing nodes do not succeed each other forever. Only liveness depends on the order.
 */
export class Succession {
  readonly #node: Node;
  readonly #voters: () => readonly string[];

  constructor(node: Node, voters: () => readonly string[]) {
    this.#node = node;
    this.#voters = voters;
  }

  /**
   * The time from the election timeout to this node's turn to replace its leader. Undefined if it
   * has no leader or is not a voter. The first turn waits a tick, for the other followers' timers.
   */
  get afterTimeoutMs(): number | undefined {
    const { leader, options } = this.#node;
    const turnMs = leader === undefined ? undefined : this.turnMs(options.heartbeatMs);
    return turnMs === undefined ? undefined : TICK_FRACTION * options.heartbeatMs + turnMs;
  }

  /**
   * The time from the first turn to this node's, or undefined if it is not a voter. Turns are
   * `stepMs` apart, or closer so that all fit into an election timeout.
   */
  turnMs(stepMs: number): number | undefined {
    const { id, term, leader, options } = this.#node;
    const names = this.#voters()
      .filter((voter) => voter !== leader)
      .sort();
    if (!names.includes(id)) return undefined;
    const rank = (names.indexOf(id) + hashOf(`${options.group ?? ""}/${term}`)) % names.length;
    return rank * Math.min(stepMs, options.electionTimeoutMs / (names.length + 1));
  }
}

/** FNV-1a, without its poorly mixed low bits. */
function hashOf(text: string): number {
  let hash = 0x81_1c_9d_c5;
  for (let at = 0; at < text.length; at++)
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x1_00_01_93);
  return Math.imul(hash ^ (hash >>> 16), 0x1_00_01_93) >>> 8;
}
