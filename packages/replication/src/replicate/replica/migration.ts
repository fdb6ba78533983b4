import type { Clock } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { ReplicationError } from "../../replication-error.ts";
import { copyState, type Program } from "../definition/definition.ts";
import type { Shape } from "../definition/shape.ts";
import type { StoredKey } from "../keys/stored-keys.ts";
import { isStorableState } from "../state/in-slices.ts";
import { requireSynchronous } from "../state/run-action.ts";
import { kindOf } from "../state/value-kind.ts";
import { setUpTimers } from "../timers/timer-control.ts";
import { describeOrphan, type ScheduledCall } from "../timers/timers.ts";
import { declaredOf, propertiesOf, renamedProperties } from "./declared-properties.ts";
import { describeChangedKind, migratedShape } from "./nested-properties.ts";

/** Same as in `Progress`. Backups and states of earlier releases have neither. */
export interface Lineage {
  readonly storeId?: string | undefined;
  readonly lastChange?: string | undefined;
}

export interface VersionedState extends Lineage {
  readonly state: object;
  /** The mark that it had in its cluster. Release 0.3.0 recorded none. */
  readonly mark?: string | undefined;
  readonly version: number;
  readonly timers: readonly ScheduledCall[];
  readonly keys?: readonly StoredKey[] | undefined;
  /** Same as in `Progress`. Backups of release 0.3.0 have none. */
  readonly sequences?: ReadonlyMap<string, number> | undefined;
  /** The names of the declared properties. Release 0.2.0 recorded none. */
  readonly declared: readonly string[] | undefined;
  /** Their paths and kinds. Release 0.3.0 recorded none. */
  readonly shape?: Shape | undefined;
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
  old: VersionedState,
  nowMs: number,
  clock: Clock,
  took?: (durationMs: number) => void,
): Promise<VersionedState> {
  const { version, timers: stored } = old;
  const declared = declaredOf(old, program);
  if (version === program.version) return { ...old, declared };
  try {
    if (version > program.version) throw new Error("the state is newer than this node's code");
    const startedMs = clock.now();
    let result = convert(program, old, declared);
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
    // A later version may declare a property again that this one has dropped.
    const kept = declared.filter((name) =>
      [program.state, result].some((one) => Object.hasOwn(one, name)),
    );
    const { storeId, mark, keys, sequences } = old;
    const shape = old.shape && migratedShape(program, result, old.shape);
    return {
      storeId,
      mark,
      keys,
      sequences,
      state: result,
      version: program.version,
      timers,
      declared: kept,
      shape,
    };
  } catch (cause) {
    const message = `cannot migrate the state from version ${version} to ${program.version}`;
    throw new ReplicationError("version-mismatch", `${message}: ${messageOf(cause)}`, { cause });
  }
}

function convert(program: Program, old: VersionedState, declared: readonly string[]): object {
  const { state, version, shape } = old;
  if (program.migrate)
    return requireSynchronous(program.migrate(state, version), "migrate") as object;
  const changed = describeChangedKind(program, state, shape);
  if (changed) throw new Error(`the migrate option is missing, and ${changed}`);
  const missing =
    kindOf(state) === kindOf(program.state)
      ? renamedProperties(program, old, declared)
      : "the type";
  if (!missing) return state;
  throw new Error(
    `the migrate option is missing, and the stored state does not have ${missing} of the state option`,
  );
}

export function initialState(program: Program, nowMs: number): VersionedState {
  const { state, version, shape } = program;
  const timers = setUpTimers(program, state, [], 0, nowMs);
  return { state, version, timers, declared: propertiesOf(program), shape };
}
