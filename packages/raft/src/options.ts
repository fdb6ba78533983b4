import {
  NODE_OPTION_RULES,
  requireVoters,
  validate,
  type ValidatedNodeOptions,
  validatedNodeOptions,
} from "@quorate/replication/internal";
import type { NodeOptions } from "@quorate/replication/driver";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";

/** Options of a Raft node. Use the same on all nodes, except for `directory` and `bootstrap`. */
export interface RaftOptions extends NodeOptions {
  /**
   * Names of the cluster's initial voters: 1 to 15, preferably an odd number. After the first
   * membership change, the log determines the voters. A node that joins later lists the current
   * voters, without itself.
   */
  readonly voters: readonly string[];
  /** This node's own data directory, which is created if missing. */
  readonly directory: string;
  /**
   * Whether an empty `directory` means a first start (`true`) or lost data (`false`). Has no effect
   * if the directory has data.
   *
   * - `true`: this is the node's first start, and it votes immediately.
   * - `false`: the node has lost its data, and `start` fails with `data-lost`.
   * - Not set: the node asks the other voters. It votes once enough of them report that they know
   *   no earlier data of this node, and stops with `data-lost` if one of them does. A new cluster
   *   needs the reports of all voters.
   *
   * @default asks the other voters
   */
  readonly bootstrap?: boolean;
  /**
   * Lets the leader serve linearizable reads without contacting the others, for half an election
   * timeout after they confirmed its leadership. Assumes that no clock runs twice as fast as
   * another, and slightly delays the election after a restart.
   *
   * @default false
   */
  readonly readLeases?: boolean;
  /** See `CoreOptions.defersCommitNotices`. @internal */
  readonly defersCommitNotices?: boolean;
}

export type ValidatedRaftOptions = ValidatedNodeOptions &
  Pick<RaftOptions, "voters" | "directory" | "bootstrap" | "defersCommitNotices"> &
  Required<Pick<RaftOptions, "readLeases">>;

export const MAX_VOTERS = 15;

/** Rules for every option except `directory`, which a node in a `RaftHost` does not have. */
export const GROUP_OPTION_RULES: OptionRules<Omit<RaftOptions, "directory">> = {
  ...NODE_OPTION_RULES,
  voters: required(is.arrayOf(is.nonEmptyString)),
  bootstrap: is.boolean,
  readLeases: is.boolean,
  defersCommitNotices: is.boolean,
};

export const DIRECTORY_RULE: OptionRules<RaftOptions>["directory"] = required(is.nonEmptyString);

/**
 * Validates the options and fills in the defaults.
 *
 * @throws {ReplicationError} `invalid-option`.
 */
export function validated(
  options: RaftOptions,
  transport: { readonly maxMessageBytes: number },
): ValidatedRaftOptions {
  const rules = { directory: DIRECTORY_RULE, ...GROUP_OPTION_RULES };
  const checked = validate.options("createRaftNode", options, rules);
  const { voters, directory, bootstrap, readLeases = false } = checked;
  requireVoters(voters, MAX_VOTERS);
  return {
    voters: [...voters],
    directory,
    readLeases,
    ...(checked.defersCommitNotices && { defersCommitNotices: true }),
    ...validatedNodeOptions(checked, transport),
    ...(bootstrap !== undefined && { bootstrap }),
  };
}
