import { ReplicationError } from "../replication-error.ts";

/** The commands that a state machine can apply. */
export interface CommandVersions {
  /** The highest version that this code knows, from 1 to 255. */
  readonly known: number;
  /** The version that introduced each command. Commands of version 1 are not listed. */
  readonly introduced: ReadonlyMap<string, number>;
}

/**
 * Returns the error with which a node stops when it meets data from a newer version.
 *
 * @param subject The command, or the stored state that the command produced.
 */
export function newerVersionError(
  subject: string,
  version: number,
  { known }: CommandVersions,
): ReplicationError {
  const problem =
    version > known
      ? `needs command version ${version}, but this node knows only version ${known}`
      : "is unknown to this node";
  return new ReplicationError("version-mismatch", `${subject} ${problem}; upgrade this node`);
}
