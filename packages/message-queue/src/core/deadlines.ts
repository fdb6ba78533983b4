import type { Group, Leases, QueueState } from "./state.ts";

/** The members and transactions whose timeouts have expired. */
export interface Overdue {
  readonly members: { readonly group: string; readonly members: readonly string[] }[];
  readonly transactions: { readonly id: string; readonly begun: number }[];
}

/**
 * Tracks the timeouts of sessions, rebalances and transactions. Only the leader counts them, and a
 * new leader starts at zero, so the time without a leader never expires a session.
 */
export class Deadlines {
  /**
   * Elapsed time by timer name. Each tick rebuilds it from the timers that it checks, which
   * discards all others. A timer that is missing starts at zero.
   */
  #waitedMs = new Map<string, number>();
  /** The workers whose removal has been proposed. */
  readonly #expired = new WeakSet<Leases>();

  /** Restarts a member's session timeout. */
  recordContact(group: string, member: string): void {
    this.#waitedMs.delete(`session ${member} ${group}`);
  }

  /** Whether a worker's removal has been proposed, so that its session must not be confirmed. */
  hasExpired(leases: Leases | undefined): boolean {
    return leases !== undefined && this.#expired.has(leases);
  }

  /** Advances all timeouts. An expired one is reported once, and then starts again. */
  tick(state: QueueState, elapsedMs: number): Overdue {
    const before = this.#waitedMs;
    this.#waitedMs = new Map();
    const hasExpired = (timer: string, limitMs: number): boolean => {
      const waitedMs = (before.get(timer) ?? -elapsedMs) + elapsedMs;
      if (waitedMs < limitMs) this.#waitedMs.set(timer, waitedMs);
      return waitedMs >= limitMs;
    };
    const overdue: Overdue = { members: [], transactions: [] };
    for (const [name, group] of state.groups) {
      if (group.phase === "Empty") continue;
      const members = overdueIn(group, (timer, limitMs) => hasExpired(`${timer} ${name}`, limitMs));
      if (members.length > 0) overdue.members.push({ group: name, members });
      for (const member of members) {
        const leases = group.consumers.get(member)?.leases;
        if (leases) this.#expired.add(leases);
      }
    }
    for (const [id, { phase, begun, timeoutMs }] of state.transactions) {
      if (phase === "Ongoing" && hasExpired(`transaction ${begun} ${id}`, timeoutMs))
        overdue.transactions.push({ id, begun });
    }
    return overdue;
  }
}

function overdueIn(
  group: Group,
  hasExpired: (timer: string, limitMs: number) => boolean,
): string[] {
  const { classic, consumers, phase, epoch, leader } = group;
  const found: string[] = [];
  const longestMs = Math.max(0, ...[...classic.values()].map(({ rebalanceMs }) => rebalanceMs));
  const isLate = phase !== "Stable" && hasExpired(`${phase} ${epoch}`, longestMs);
  for (const [id, { hasJoined, sessionMs }] of classic) {
    // A member sends no heartbeats while it waits for a join or sync response.
    const waits = hasJoined || (phase === "CompletingRebalance" && id !== leader);
    if (!waits && (hasExpired(`session ${id}`, sessionMs) || isLate)) found.push(id);
  }
  for (const [id, member] of consumers) {
    const blocksRebalance =
      member.revoking.length > 0 &&
      hasExpired(`revoking ${member.epoch} ${id}`, member.rebalanceMs);
    if (hasExpired(`session ${id}`, member.sessionMs) || blocksRebalance) found.push(id);
  }
  return found;
}
