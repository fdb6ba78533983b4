/** A write that a client requested and that was not rejected. Its name is unique. */
export interface InvokedWrite {
  readonly name: string;
  readonly call: number;
  /** `null` if no response arrived, in which case the write may have been applied. */
  readonly return: number | null;
}

/** A write delivered by a watch. */
export interface WatchedWrite {
  readonly name: string;
  readonly revision: number;
}

/** Maximum number of violations to list. More would add no information. */
const MAX_LISTED = 20;

/**
 * Returns the violations of a watch on these writes. It must deliver acknowledged writes exactly
 * once, writes with an unknown outcome at most once, and no others, in revision order. A write that
 * was acknowledged before another was sent must be delivered first.
 */
export function checkWatched(
  invoked: readonly InvokedWrite[],
  watched: readonly WatchedWrite[],
): readonly string[] {
  const byName = new Map(invoked.map((write) => [write.name, write]));
  const seen = new Set<string>();
  const violations: string[] = [];
  let previous: WatchedWrite = { name: "", revision: 0 };
  let latest: InvokedWrite = { name: "", call: -1, return: null };
  for (const { name, revision } of watched) {
    const write = byName.get(name);
    if (seen.has(name)) violations.push(`${name} was delivered twice`);
    if (revision < previous.revision) {
      violations.push(
        `${name} at revision ${revision} was delivered after ${previous.name} at a later revision`,
      );
    }
    if (!write)
      violations.push(`${name} was delivered, but its write was rejected or never invoked`);
    else if (write.return !== null && write.return < latest.call) {
      violations.push(`${name} was delivered after ${latest.name}, which was invoked later`);
    }
    if (write && write.call > latest.call) latest = write;
    previous = { name, revision };
    seen.add(name);
  }
  for (const { name, return: returned } of invoked) {
    if (returned !== null && !seen.has(name))
      violations.push(`${name} was acknowledged but never delivered`);
  }
  return truncateViolations(violations);
}

/** Truncates the list to `MAX_LISTED` violations, and appends the number omitted. */
export function truncateViolations(violations: readonly string[]): readonly string[] {
  const omitted = violations.length - MAX_LISTED;
  return omitted <= 0 ? violations : [...violations.slice(0, MAX_LISTED), `and ${omitted} more`];
}
