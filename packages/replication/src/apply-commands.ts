import { ReplicationError } from "./replication-error.ts";
import type { Committed, StateMachine } from "./state-machine.ts";

/** Calls the user's `apply` and validates what it returns. */
export function applyCommands(machine: StateMachine, commands: readonly Committed[]): Uint8Array[] {
  const results = machine.apply(commands);
  if (results.length !== commands.length) {
    throw new ReplicationError(
      "corrupt",
      `the state machine gave ${results.length} results to ${commands.length} commands`,
    );
  }
  return results;
}
