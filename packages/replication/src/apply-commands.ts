import { emitWarning } from "@quorate/runtime";
import { describeValue, is } from "@quorate/runtime/options";
import { describeThrown, ReplicationError } from "./replication-error.ts";
import type { Committed, StateMachine } from "./state-machine.ts";

const CAVEAT = "Sessions and forwarding do not work with such results";
const warned = new WeakSet<StateMachine>();

/**
 * Calls the user's `apply` and validates what it returns. A session stores its results, so those
 * must be bytes.
 *
 * @throws {ReplicationError} `invariant-broken`, with the log indices of `commands` in the message.
 */
export function applyCommands(
  machine: StateMachine,
  commands: readonly Committed[],
  isInSession: (position: number) => boolean,
): Uint8Array[] {
  let results: unknown;
  try {
    results = machine.apply(commands);
  } catch (cause) {
    throw failure(commands, describeThrown(cause), { cause });
  }
  if (!Array.isArray(results) || results.length !== commands.length) {
    const expected = `an array with one result per command (${commands.length})`;
    throw failure(commands, `it must return ${expected}, not ${describeValue(results)}`);
  }
  for (let at = 0; at < results.length; at++) {
    if (is.bytes.accepts(results[at])) continue;
    const problem = `the result must be a Uint8Array, not ${describeValue(results[at])}`;
    const error = failure(commands.slice(at, at + 1), problem);
    if (isInSession(at)) throw error;
    // The leader's own callers receive such a result as it is, and some programs rely on that.
    if (!warned.has(machine))
      emitWarning("QUORATE_RESULT_NOT_BYTES", `${error.message}. ${CAVEAT}`);
    warned.add(machine);
  }
  return results as Uint8Array[];
}

function failure(
  commands: readonly Committed[],
  problem: string,
  options?: { readonly cause: unknown },
): ReplicationError {
  const first = commands[0]?.index;
  const last = commands.at(-1)?.index;
  const entries = first === last ? `log entry ${first}` : `one of log entries ${first} to ${last}`;
  const message = `the state machine's apply() failed on ${entries}: ${problem}`;
  return new ReplicationError("invariant-broken", message, options);
}
