/** Decides whose state the cluster continues with when no replica is trusted. */
import type { StopRecord } from "./stop-record.ts";

/** A member's description of its replica. */
export interface ReplicaReport {
  /** The last log index at which the member's state was known to be right. */
  readonly intactIndex: number;
  /**
   * The callers of the committed batches that the member has set aside without running them.
   * Undefined if its state is no longer the one at `intactIndex`.
   */
  readonly deferredCallers: readonly string[] | undefined;
  /** Present if the member's last run with the state's version ended with `stop()`. */
  readonly stop: StopRecord | undefined;
  /** Present while the member lets actions run after a successful repair, and serves no other. */
  readonly isResting?: true;
}

/** The responses of all members, none of which has a trusted state. */
export interface Survey {
  /** Members that did not respond or are still starting. */
  readonly unreachable: readonly string[];
  /** By member, including this node. */
  readonly reports: ReadonlyMap<string, ReplicaReport | undefined>;
}

/**
 * Returns the members that may migrate their state without its deferred calls. No client can have
 * seen those calls: every member stopped before it applied them, and so did their callers.
 */
export function membersWithAllServedCalls({ unreachable, reports }: Survey): string[] {
  const stops = [...reports.values()].flatMap((report) => report?.stop ?? []);
  if (unreachable.length > 0 || stops.length < reports.size) return [];
  const servedIndex = Math.max(...stops.map(({ index }) => index));
  // A caller that is not among them may have run on a member that has been removed since.
  const hasStopped = (caller: string): boolean => stops.some((stop) => stop.caller === caller);
  return [...reports]
    .filter(([, report]) => report!.intactIndex >= servedIndex)
    .filter(([, report]) => report!.deferredCallers?.every(hasStopped))
    .map(([member]) => member);
}

/** Returns the members that responded and have no record of a `stop()`. */
export function membersWithoutStop({ unreachable, reports }: Survey): string[] {
  return [...reports.keys()].filter(
    (member) => !unreachable.includes(member) && !reports.get(member)?.stop,
  );
}

/** Returns the member whose state is intact for longest, if that is beyond `intactIndex`. */
export function memberWithNewerState({ reports }: Survey, intactIndex: number): string | undefined {
  let newest: string | undefined;
  let newestIndex = intactIndex;
  for (const [member, report] of reports) {
    if (!report || report.intactIndex <= newestIndex) continue;
    newest = member;
    newestIndex = report.intactIndex;
  }
  return newest;
}
