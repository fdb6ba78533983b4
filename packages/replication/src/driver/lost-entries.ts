import { emitWarning } from "@quorate/runtime/internal";
import type { Loss } from "../core/ready.ts";
import type { ReplicationStatus } from "../replicated-log.ts";
import type { MemberStatus } from "./member-status.ts";

/** Warns about each voter among `losses`. No commit relies on other nodes, which may be wiped. */
export function warnOfLosses(
  losses: readonly Loss[],
  { nodeId, voters }: ReplicationStatus,
  group: string | undefined,
): void {
  const leader = group === undefined ? nodeId : `${nodeId} (group ${group})`;
  for (const { node, acknowledgedIndex, retainedIndex } of losses) {
    if (!voters.includes(node)) continue;
    emitWarning(
      "QUORATE_ENTRIES_LOST",
      `the voter ${node} has lost acknowledged entries: it had the log up to ${acknowledgedIndex}, ` +
        `and now up to ${retainedIndex} at most. The leader ${leader} is sending them again. ` +
        `Check whether the disk of ${node} was rolled back, is corrupt or ignores fsync`,
      { node, acknowledgedIndex, retainedIndex },
    );
  }
}

/** Names the followers that have lost acknowledged entries, until they have them again. */
export function explainLosses({ followers = {} }: MemberStatus): string[] {
  return Object.entries(followers)
    .filter(([, { matchIndex, lostUpTo = 0 }]) => matchIndex < lostUpTo)
    .map(
      ([id, { lostUpTo }]) =>
        `${id} has lost acknowledged entries up to ${lostUpTo}, and is being sent them again`,
    );
}
