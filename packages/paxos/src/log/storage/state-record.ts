import { STORAGE_IDS_RULE, parseStoredRecord } from "@quorate/replication/internal";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Identity } from "../../core/identity.ts";
import {
  fromStoredVoter,
  type StoredVoter,
  toStoredVoter,
  type Voter,
} from "../core/configuration.ts";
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
  /** The storage IDs and the cluster ID. See `StorageIds`. */
  readonly births?: Readonly<Record<string, number>>;
}

/** The JSON form of a `StoredState`, in which a storage ID is called `birth`. */
interface StateJson extends Omit<StoredState, "identity" | "configurations" | "survivor"> {
  readonly identity: Omit<Identity, "storageId"> & { readonly birth: number };
  readonly configurations: readonly (Omit<StoredState["configurations"][number], "voters"> & {
    readonly voters: readonly StoredVoter[];
  })[];
  readonly survivor?: StoredVoter | undefined;
}

/** First byte of a state record. No entry starts with it. */
export const STATE_BYTE = 16;

const COUNT = required(is.integer({ min: 0 }));
const NAME = required(is.string);
const VOTER = is.options<StoredVoter>({ node: NAME, birth: is.integer({ min: 0 }) });
const CONFIGURATION = is.options({
  index: COUNT,
  voters: required(is.arrayOf(VOTER)),
  learners: is.arrayOf(is.string),
});
const STATE_RULES: OptionRules<StateJson> = {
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
  births: STORAGE_IDS_RULE,
};

/** Encodes the state as JSON. It is written rarely, and operators can read it. */
export function encodeState(state: StoredState): Uint8Array {
  const { node, storageId, incarnation, votes } = state.identity;
  const stored: StateJson = {
    ...state,
    identity: { node, birth: storageId, incarnation, votes },
    configurations: state.configurations.map((each) => ({
      ...each,
      voters: each.voters.map(toStoredVoter),
    })),
    survivor: state.survivor && toStoredVoter(state.survivor),
  };
  const json = new TextEncoder().encode(JSON.stringify({ version: 1, ...stored }));
  const bytes = new Uint8Array(1 + json.length);
  bytes[0] = STATE_BYTE;
  bytes.set(json, 1);
  return bytes;
}

/** @throws {ReplicationError} `damaged`. */
export function decodeState(bytes: Uint8Array): StoredState {
  const stored = parseStoredRecord<StateJson>("a state record", bytes.subarray(1), STATE_RULES);
  const { node, birth, incarnation, votes } = stored.identity;
  return {
    ...stored,
    identity: { node, storageId: birth, incarnation, votes },
    configurations: stored.configurations.map((each) => ({
      ...each,
      voters: each.voters.map(fromStoredVoter),
    })),
    survivor: stored.survivor && fromStoredVoter(stored.survivor),
  };
}
