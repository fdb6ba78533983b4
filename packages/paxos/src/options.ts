import { type OptionRules, required } from "@quorate/runtime/options/internal";
import {
  MAX_NODES_CHECKED,
  QUORUM_SYSTEM,
  type QuorumSystem,
  requireIntersection,
  requireNodes,
} from "./core/quorum/quorum-system.ts";
import { NODE_RULES, POSITIVE_INTEGER, requireConsistent } from "./node-options.ts";
import { validate } from "./paxos-error.ts";

/** Options for `createSynodNode`. Use the same on all nodes, except `directory` and `bootstrap`. */
export interface SynodOptions {
  /** The acceptors and their quorums. A node that is not an acceptor only proposes and learns. */
  readonly quorums: QuorumSystem;
  /** This node's own data directory, which is created if missing. */
  readonly directory: string;
  /**
   * Whether an empty directory means a first start (`true`) or lost data (`false`). A node that
   * lost its data could break earlier promises, so it proposes and learns, but never votes.
   *
   * - Not set: the node votes once all other acceptors confirm that it never had data.
   * - `true`: a quorum without objection is enough, so a new cluster can start with nodes missing.
   * - `false`: the node has lost its data.
   *
   * @default asks the other acceptors
   */
  readonly bootstrap?: boolean;
  /**
   * Distinguishes Synods that share a transport: 1 to 64 letters, digits, dots, underscores and
   * hyphens.
   *
   * @default "synod"
   */
  readonly name?: string;
  /** Delay before an unanswered message is resent, in ms. @default 100 */
  readonly retransmitMs?: number;
  /** Upper bound of the random backoff after the first rejected ballot, in ms. @default 50 */
  readonly minBackoffMs?: number;
  /**
   * Upper bound of the backoff after many rejections, in ms. Set it far above the time of two round
   * trips and two disk writes.
   *
   * @default 3_000
   */
  readonly maxBackoffMs?: number;
  /**
   * Maximum size of a value. At most 60 MiB, and at least 1 KiB below the transport's
   * `maxMessageBytes`.
   *
   * @default 1 MiB
   */
  readonly maxValueBytes?: number;
  /** Maximum number of waiting calls. Further calls reject with `overloaded`. @default 10_000 */
  readonly maxWaiting?: number;
}

export type ValidatedSynodOptions = Required<Omit<SynodOptions, "bootstrap">> &
  Pick<SynodOptions, "bootstrap">;

const RULES: OptionRules<SynodOptions> = {
  quorums: required(QUORUM_SYSTEM),
  ...NODE_RULES,
  maxWaiting: POSITIVE_INTEGER,
};

/** Upper bound on a message's size without its value: three ballots with 255-byte names. */
const MESSAGE_OVERHEAD_BYTES = 1_024;

/** Validates the options and applies the defaults. */
export function resolveSynodOptions(
  options: SynodOptions,
  transport: { readonly maxMessageBytes: number },
): ValidatedSynodOptions {
  const all = {
    name: "synod",
    retransmitMs: 100,
    minBackoffMs: 50,
    maxBackoffMs: 3_000,
    maxValueBytes: 1024 * 1024,
    maxWaiting: 10_000,
    ...validate.options("createSynodNode", options, RULES),
  };
  requireConsistent(all, transport.maxMessageBytes - MESSAGE_OVERHEAD_BYTES);
  requireNodes(all.quorums.nodes, "quorums.nodes");
  if (all.quorums.nodes.length <= MAX_NODES_CHECKED) requireIntersection(all.quorums);
  return all;
}
