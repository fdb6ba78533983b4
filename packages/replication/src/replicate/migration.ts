import type { Clock } from "@quorate/runtime";
import { describeValue, messageOf } from "@quorate/runtime/options/internal";
import { ReplicationError } from "../replication-error.ts";
import { copyState, type Program } from "./definition.ts";
import { requireSynchronous } from "./run-action.ts";
import { isStorableState } from "./state/in-slices.ts";
import { kindOf } from "./state/value-kind.ts";
import { setUpTimers } from "./timer-control.ts";
import { describeOrphan, type ScheduledCall } from "./timers.ts";

export interface VersionedState {
  readonly state: object;
  readonly version: number;
  readonly timers: readonly ScheduledCall[];
}

/**
 * Returns the state in the program's version. If the program has `migrate`, the given state must be
 * a copy, because that function may change it.
 *
 * @param took Called with the time for which the program's functions have blocked the process.
 * @throws {ReplicationError} `version-mismatch`.
 */
export async function migrate(
  program: Program,
  { state, version, timers: stored }: VersionedState,
  nowMs: number,
  clock: Clock,
  took?: (durationMs: number) => void,
): Promise<VersionedState> {
  if (version === program.version) return { state, version, timers: stored };
  try {
    if (version > program.version) throw new Error("the state is newer than this node's code");
    const startedMs = clock.now();
    let result = convert(program, state, version);
    const convertedMs = clock.now() - startedMs;
    // A result that fails the check is copied, which either throws an error that names the invalid
    // value or yields a plain copy. With `setUpTimers`, a result that has non-extensible objects is
    // copied too, because that function's read-only view cannot wrap them.
    if (program.migrate && !(await isStorableState(clock, result, !program.setUpTimers)))
      result = copyState(result, "the result of migrate");
    const checkedMs = clock.now();
    const timers = setUpTimers(program, result, stored, version, nowMs);
    took?.(convertedMs + clock.now() - checkedMs);
    const orphan = timers.find(({ action, failure }) => !failure && !program.actions.has(action));
    if (orphan) throw new Error(describeOrphan(orphan));
    return { state: result, version: program.version, timers };
  } catch (cause) {
    const message = `cannot migrate the state from version ${version} to ${program.version}`;
    throw new ReplicationError("version-mismatch", `${message}: ${messageOf(cause)}`, { cause });
  }
}

function convert(program: Program, state: object, version: number): object {
  if (program.migrate)
    return requireSynchronous(program.migrate(state, version), "migrate") as object;
  const missing =
    kindOf(state) === kindOf(program.state) ? missingKeys(program, state) : "the type";
  if (!missing) return state;
  throw new Error(
    `the migrate option is missing, and the stored state does not have ${missing} of the state option`,
  );
}

/** Lists the properties of the `state` option that `state` does not have. Empty if there are none. */
export function missingKeys(program: Program, state: object): string {
  const keys = Array.isArray(state) ? [] : Object.keys(program.state);
  return keys
    .filter((key) => !Object.hasOwn(state, key))
    .map(describeValue)
    .join(", ");
}

export function initialState(program: Program, nowMs: number): VersionedState {
  const { state, version } = program;
  return { state, version, timers: setUpTimers(program, state, [], 0, nowMs) };
}
