import { ReplicationError } from "../replication-error.ts";
import type { MembershipChange } from "./reconfigurable-log.ts";
import type { ConsensusNode } from "./consensus-node.ts";
import type { ReplicationStatus } from "../replicated-log.ts";
import type { StateMachine } from "../state-machine.ts";

/** An argument of a function, and the rules for its fields. */
type Argument = readonly [given: unknown, rules: object];

/**
 * Throws if a field of one argument was passed in the other.
 *
 * @deprecated Use `Validator.withDependencies`.
 */
export function rejectMisplaced(
  first: Argument,
  second: Argument,
  createError: (message: string) => Error = (message) =>
    new ReplicationError("invalid-option", message),
): void {
  const check = ([given, own]: Argument, [, other]: Argument, place: string): void => {
    if (typeof given !== "object" || given === null) return;
    for (const [name, value] of Object.entries(given)) {
      if (value === undefined || Object.hasOwn(own, name) || !Object.hasOwn(other, name)) continue;
      throw createError(`${name} is in the wrong argument; pass it in ${place}`);
    }
  };
  check(first, second, "the second argument, with the dependencies");
  check(second, first, "the first argument, which must then be an options object");
}

/** @deprecated Use `MembershipChange`. */
export type Change = MembershipChange;

/** @deprecated Use `ConsensusNode`. */
export type DrivenNode<
  S extends StateMachine = StateMachine,
  Status extends ReplicationStatus = ReplicationStatus,
> = ConsensusNode<S, Status>;
