import { majorityOf } from "./recovery.ts";

interface Response {
  readonly recovering: boolean;
  readonly clusterId?: number | undefined;
  readonly nodes?: number | undefined;
}

/** The state of a read. */
export interface Tally<Counted> {
  /** The responses of the store that most of them came from. */
  readonly responses: readonly Counted[];
  /** The size of the store: the longest list of the client and those nodes. */
  readonly nodes: number;
  /** Number of responses that the read needs. */
  readonly copies: number;
  readonly isQuorum: boolean;
}

/**
 * @param wanted The number of nodes to read, or undefined for a majority.
 * @param listed The number of nodes in the client's list.
 */
export function tally<Counted extends Response>(
  all: readonly Counted[],
  wanted: number | undefined,
  listed: number,
): Tally<Counted> {
  const responses = all
    .map(({ clusterId }) => all.filter((other) => (other.clusterId ?? clusterId) === clusterId))
    .reduce((largest, group) => (group.length > largest.length ? group : largest), []);
  const nodes = Math.max(listed, ...responses.map((response) => response.nodes ?? 0));
  const copies = wanted ?? majorityOf(nodes);
  const ready = responses.filter(({ recovering }) => !recovering).length;
  // No better result exists if all nodes responded, as in a new store.
  const isQuorum = ready >= copies || responses.length >= Math.max(copies, nodes);
  return { responses, nodes, copies, isQuorum };
}
