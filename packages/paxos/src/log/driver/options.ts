import {
  NODE_OPTION_RULES,
  requireVoters,
  STATE_MACHINE_RULE,
  validate,
  type ValidatedNodeOptions,
  validatedNodeOptions,
} from "@quorate/replication/internal";
import type { NodeOptions } from "@quorate/replication/driver";
import type { StateMachine } from "@quorate/replication";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { PaxosLogDependencies } from "./paxos-log-node.ts";

/**
 * Options of a Multi-Paxos node. Use the same values on every node, except for `directory` and
 * `bootstrap`.
 */
export interface PaxosLogOptions extends NodeOptions {
  /**
   * Names of the cluster's initial voters, 1 to 31. An odd number tolerates the most failures for
   * its size. The list never changes: a node that joins later gets the same list and is not in it.
   */
  readonly voters: readonly string[];
  /** Data directory. Each node needs its own. It is created if it is missing. */
  readonly directory: string;
  /**
   * How to treat an empty `directory`.
   *
   * - `true`: the node has never run, so it votes immediately.
   * - `false`: the node lost its data. It could break promises that it no longer remembers, so it
   * votes only after it is added again.
   * - Not set: the node asks the other voters. It votes once enough of them confirm that they know
   * no earlier data of it, and acts as with `false` if one of them does. A new cluster needs the
   * confirmations of all voters.
   */
  readonly bootstrap?: boolean;
  /**
   * α: the maximum number of undecided slots. Further commands wait in a queue. A configuration
   * takes effect this many slots after the slot in which it is decided. From 1 to 65,536. It cannot
   * be changed later.
   *
   * @default 4_096
   */
  readonly window?: number;
}

export type ValidatedPaxosLogOptions = ValidatedNodeOptions &
  Required<Pick<PaxosLogOptions, "voters" | "directory" | "bootstrap" | "window">> & {
    /** The `bootstrap` option as the user passed it, without a default. */
    readonly saysBootstrap: boolean | undefined;
  };

/** A set of voters is stored in the bits of one 32-bit integer. */
export const MAX_VOTERS = 31;
const MAX_WINDOW = 65_536;

const OPTION_RULES: OptionRules<PaxosLogOptions> = {
  ...NODE_OPTION_RULES,
  voters: required(is.arrayOf(is.nonEmptyString)),
  directory: required(is.nonEmptyString),
  bootstrap: is.boolean,
  window: is.integer({ min: 1, max: MAX_WINDOW }),
};

const DEPENDENCY_RULES: OptionRules<PaxosLogDependencies<StateMachine>> = {
  transport: required(is.transport("send", "request", "onMessage", "onRequest")),
  machine: required(STATE_MACHINE_RULE),
  storage: is.object("a PaxosLogStorage", ["load", "persist", "close"]),
  clock: is.clock(),
  random: is.random("next", "fork"),
};

/**
 * Validates the options and applies the defaults.
 *
 * @throws {ReplicationError} `invalid-option`.
 */
export function validated(
  options: PaxosLogOptions,
  transport: { readonly maxMessageBytes: number },
): ValidatedPaxosLogOptions {
  const given = validate.options("createPaxosLog", options, OPTION_RULES);
  const { voters, directory, bootstrap = true, window = 4_096 } = given;
  requireVoters(voters, MAX_VOTERS);
  const shared = validatedNodeOptions(given, transport);
  return {
    ...shared,
    voters: [...voters],
    directory,
    bootstrap,
    window,
    saysBootstrap: given.bootstrap,
  };
}

/** @throws {ReplicationError} `invalid-option`. */
export function validatedDependencies<S extends StateMachine>(
  dependencies: PaxosLogDependencies<S>,
): PaxosLogDependencies<S> {
  return validate.options("createPaxosLog", dependencies, DEPENDENCY_RULES);
}
