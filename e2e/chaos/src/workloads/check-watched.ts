/** A write that a client requested and that was not rejected. Its name is unique. */
export interface AskedWrite {
  readonly name: string;
  readonly call: number;
  /** `null` if no response arrived, in which case the write may have been applied. */
  readonly return: number | null;
}

/** A write delivered by a watch. */
export interface ToldWrite {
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
  asked: readonly AskedWrite[],
  told: readonly ToldWrite[],
): readonly string[] {
  const byName = new Map(asked.map((write) => [write.name, write]));
  const seen = new Set<string>();
  const violations: string[] = [];
  let before: ToldWrite = { name: "", revision: 0 };
  let latest: AskedWrite = { name: "", call: -1, return: null };
  for (const { name, revision } of told) {
    const write = byName.get(name);
    if (seen.has(name)) violations.push(`${name} was told twice`);
    if (revision < before.revision) {
      violations.push(
        `${name} of revision ${revision} was told after ${before.name} of a later one`,
      );
    }
    if (!write) violations.push(`${name} was told, and nobody was to write it`);
    else if (write.return !== null && write.return < latest.call) {
      violations.push(`${name} was told after ${latest.name}, which was asked for later`);
    }
    if (write && write.call > latest.call) latest = write;
    before = { name, revision };
    seen.add(name);
  }
  for (const { name, return: returned } of asked) {
    if (returned !== null && !seen.has(name)) violations.push(`${name} was never told`);
  }
  return shortened(violations);
}

/** Truncates the list to `MAX_LISTED` violations, and appends the number omitted. */
export function shortened(violations: readonly string[]): readonly string[] {
  const more = violations.length - MAX_LISTED;
  return more <= 0 ? violations : [...violations.slice(0, MAX_LISTED), `and ${more} more`];
}
