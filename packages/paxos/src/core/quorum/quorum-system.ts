import { describeValue, is, type Rule } from "@quorate/runtime/options/internal";
import { PaxosError, validate } from "../../paxos-error.ts";
import { MAX_NODES, NOBODY, type NodeSet } from "./node-set.ts";

/**
 * Defines which sets of acceptors are quorums. Paxos requires only that every phase-1 quorum
 * intersects every phase-2 quorum (Howard, Malkhi and Spiegelman, "Flexible Paxos", 2016; B2 of
 * "The Part-Time Parliament" requires it of all quorums). A superset of a quorum must be a quorum.
 */
export interface QuorumSystem {
  /** The acceptors. Bit i of a `NodeSet` represents `nodes[i]`. Must not change. */
  readonly nodes: readonly string[];
  /** Whether promises from `set` are enough to propose a value. */
  isPhase1Quorum(set: NodeSet): boolean;
  /** Whether a value that `set` has accepted is chosen. */
  isPhase2Quorum(set: NodeSet): boolean;
}

/** Messages and records store the length of a name in one byte. */
const MAX_NAME_BYTES = 255;
const NODE_NAMES: Rule = is.arrayOf({
  expected: `a node name of 1 to ${MAX_NAME_BYTES} bytes`,
  accepts: (name) =>
    typeof name === "string" &&
    name !== "" &&
    new TextEncoder().encode(name).length <= MAX_NAME_BYTES,
});
export const QUORUM_SYSTEM: Rule = is.object("a QuorumSystem such as majorityQuorums(nodes)", [
  "isPhase1Quorum",
  "isPhase2Quorum",
]);

/** The largest system whose subsets `requireIntersection` enumerates. */
export const MAX_NODES_CHECKED = 15;

/**
 * Checks that every phase-1 quorum intersects every phase-2 quorum, by enumerating all subsets of
 * up to 15 nodes. Use it for custom quorum systems; the built-in ones check their own arguments.
 *
 * @throws {PaxosError} `invalid-option`, naming two quorums that do not intersect.
 */
export function requireIntersection(quorums: QuorumSystem): void {
  validate.argument("quorums", quorums, QUORUM_SYSTEM);
  const { nodes } = quorums;
  if (nodes.length > MAX_NODES_CHECKED) {
    throw new PaxosError(
      "invalid-option",
      `requireIntersection checks at most ${MAX_NODES_CHECKED} nodes, not ${nodes.length}`,
    );
  }
  const allNodes = 2 ** nodes.length - 1;
  // Supersets of quorums are quorums, so it is enough to test each set against its complement.
  for (let set: NodeSet = NOBODY; set <= allNodes; set++) {
    const others = allNodes & ~set;
    if (!quorums.isPhase1Quorum(set) || !quorums.isPhase2Quorum(others)) continue;
    throw new PaxosError(
      "invalid-option",
      `the phase-1 quorum of ${namesOf(set, nodes)} does not intersect the phase-2 quorum of ` +
        namesOf(others, nodes),
    );
  }
}

/**
 * Validates a list of node names. `name` is the option or argument, for messages.
 *
 * @throws {PaxosError} `invalid-option`.
 */
export function requireNodes(nodes: readonly string[], name: string = "nodes"): void {
  validate.argument(name, nodes, NODE_NAMES);
  if (nodes.length < 1 || nodes.length > MAX_NODES) {
    const message = `${name} must list 1 to ${MAX_NODES} nodes, not ${nodes.length}`;
    throw new PaxosError("invalid-option", message);
  }
  const duplicate = nodes.find((node, at) => nodes.indexOf(node) !== at);
  if (duplicate !== undefined) {
    throw new PaxosError("invalid-option", `${name} lists ${describeValue(duplicate)} twice`);
  }
}

function namesOf(set: NodeSet, nodes: readonly string[]): string {
  const names = nodes.filter((_, at) => (set & (1 << at)) !== NOBODY);
  return names.length > 0 ? names.join(", ") : "no nodes";
}
