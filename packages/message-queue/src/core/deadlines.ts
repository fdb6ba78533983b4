import type { Group, QueueState } from "./state.ts";

/** Whose time is over. */
export interface Overdue {
  readonly members: { readonly group: string; readonly members: readonly string[] }[];
  readonly transactions: { readonly id: string; readonly begun: number }[];
}

/**
 * For how long members have been silent, rebalances under way and transactions open. Only the leader counts that,
 * and a new one begins at zero: nobody is missed for the time in which he had no one to talk to.
 */
export class Deadlines {
  #waitedMs = new Map<string, number>();

  heard(group: string, member: string): void {
    this.#waitedMs.delete(`session ${member} ${group}`);
  }

  /** What is overdue is told once, and again if it is still there after as long a time. */
  tick(state: QueueState, elapsedMs: number): Overdue {
    const before = this.#waitedMs;
    this.#waitedMs = new Map();
    const isOver = (what: string, limitMs: number): boolean => {
      const waitedMs = (before.get(what) ?? -elapsedMs) + elapsedMs;
      if (waitedMs < limitMs) this.#waitedMs.set(what, waitedMs);
      return waitedMs >= limitMs;
    };
    const overdue: Overdue = { members: [], transactions: [] };
    for (const [name, group] of state.groups) {
      if (group.phase === "Empty") continue;
      const members = overdueIn(group, (what, limitMs) => isOver(`${what} ${name}`, limitMs));
      if (members.length > 0) overdue.members.push({ group: name, members });
    }
    for (const [id, { phase, begun, timeoutMs }] of state.transactions) {
      if (phase === "Ongoing" && isOver(`transaction ${begun} ${id}`, timeoutMs))
        overdue.transactions.push({ id, begun });
    }
    return overdue;
  }
}

function overdueIn(group: Group, isOver: (what: string, limitMs: number) => boolean): string[] {
  const { classic, consumers, phase, epoch, leader } = group;
  const found: string[] = [];
  const longestMs = Math.max(0, ...[...classic.values()].map(({ rebalanceMs }) => rebalanceMs));
  const isLate = phase !== "Stable" && isOver(`${phase} ${epoch}`, longestMs);
  for (const [id, { hasJoined, sessionMs }] of classic) {
    // Who waits for an answer sends no heartbeats.
    const waits = hasJoined || (phase === "CompletingRebalance" && id !== leader);
    if (!waits && (isOver(`session ${id}`, sessionMs) || isLate)) found.push(id);
  }
  for (const [id, member] of consumers) {
    const holdsUp =
      member.revoking.length > 0 && isOver(`revoking ${member.epoch} ${id}`, member.rebalanceMs);
    if (isOver(`session ${id}`, member.sessionMs) || holdsUp) found.push(id);
  }
  return found;
}
