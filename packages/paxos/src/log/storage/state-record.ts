import { BIRTHS_RULE, parseStoredRecord } from "@quorate/replication/internal";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Identity } from "../../core/identity.ts";
import type { Voter } from "../core/configuration.ts";
import type { StateRecord } from "../core/log-record.ts";

/** A state record: the data's owner, its incarnation and its promise. Only the last one counts. */
export interface StoredState extends Omit<StateRecord, "kind"> {
  readonly identity: Identity;
  /** The initial voters. */
  readonly voters: readonly string[];
  /** The number of slots after which a new configuration takes effect (Lamport's α). */
  readonly window: number;
  /** Set if this node was recovered as the only voter; see `RecoveredLog.survivor`. */
  readonly survivor?: Voter | undefined;
  /** The storage IDs and the cluster ID. See `Births`. */
  readonly births?: Readonly<Record<string, number>>;
}

/** First byte of a state record. No entry starts with it. */
export const STATE_BYTE = 16;

const COUNT = required(is.integer({ min: 0 }));
const NAME = required(is.string);
const VOTER = is.options<Voter>({ node: NAME, birth: is.integer({ min: 0 }) });
const CONFIGURATION = is.options({
  index: COUNT,
  voters: required(is.arrayOf(VOTER)),
  learners: is.arrayOf(is.string),
});
const STATE_RULES: OptionRules<StoredState> = {
  identity: required(
    is.options({ node: NAME, birth: COUNT, incarnation: COUNT, votes: required(is.boolean) }),
  ),
  voters: required(is.arrayOf(is.string)),
  window: COUNT,
  promised: required(is.options({ round: COUNT, node: NAME, incarnation: COUNT })),
  decided: COUNT,
  configurations: required(is.arrayOf(CONFIGURATION)),
  contestedRound: is.integer({ min: 0 }),
  restoredUpTo: is.integer({ min: 0 }),
  survivor: VOTER,
  births: BIRTHS_RULE,
};

/** Encodes the state as JSON. It is written rarely, and operators can read it. */
export function encodeState(state: StoredState): Uint8Array {
  const json = new TextEncoder().encode(JSON.stringify({ version: 1, ...state }));
  const bytes = new Uint8Array(1 + json.length);
  bytes[0] = STATE_BYTE;
  bytes.set(json, 1);
  return bytes;
}

/** @throws {ReplicationError} `damaged`. */
export function decodeState(bytes: Uint8Array): StoredState {
  const state = parseStoredRecord<StoredState>("a state record", bytes.subarray(1), STATE_RULES);
  // JSON omits a `birth` that is undefined.
  const configurations = state.configurations.map(({ voters, ...rest }) => ({
    ...rest,
    voters: voters.map(({ node, birth }) => ({ node, birth })),
  }));
  return { ...state, configurations };
}
