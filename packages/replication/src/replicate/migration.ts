import { messageOf } from "@quorate/runtime/options";
import { ReplicationError } from "../replication-error.ts";
import { copyState, type Program } from "./definition.ts";
import { requireSynchronous } from "./run-action.ts";
import { describeOrphan, type ScheduledCall } from "./timers.ts";

export interface VersionedState {
  readonly state: object;
  readonly version: number;
  readonly timers: readonly ScheduledCall[];
}

/**
 * Returns the state in the program's version, and leaves the given one unchanged.
 *
 * @throws {ReplicationError} `version-mismatch`.
 */
export function migrate(
  program: Program,
  { state, version, timers }: VersionedState,
): VersionedState {
  if (version === program.version) return { state, version, timers };
  try {
    if (version > program.version) throw new Error("the state is newer than this node's code");
    if (!program.migrate) throw new Error("the migrate option is missing");
    const orphan = timers.find(({ action }) => !program.actions.has(action));
    if (orphan) throw new Error(describeOrphan(orphan));
    const migrated = program.migrate(copyState(state, "the state"), version);
    const result = copyState(requireSynchronous(migrated, "migrate"), "the result of migrate");
    return { state: result, version: program.version, timers };
  } catch (cause) {
    const message = `cannot migrate the state from version ${version} to ${program.version}`;
    throw new ReplicationError("version-mismatch", `${message}: ${messageOf(cause)}`, { cause });
  }
}
