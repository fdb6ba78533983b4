/** A period during which a process was unavailable. */
export interface Outage {
  readonly id: string;
  /** A phrase that follows the process's name, such as "was killed". */
  readonly cause: string;
  /** Start of the outage on a monotonic clock, in ms. */
  readonly sinceMs: number;
  /** The groups that the process led when it failed, with their new leaders. */
  readonly led: readonly Succession[];
  /** Duration of the outage, in ms. Absent while it is ongoing. */
  readonly backAfterMs?: number;
}

/** A replica group that lost its leader in an outage. */
export interface Succession {
  readonly group: string;
  /** The new leader and the failover time. Absent until a leader is elected. */
  readonly by?: { readonly leader: string; readonly afterMs: number };
}

/** Number of finished outages to retain. */
const MAX_PAST = 20;

/**
 * Tracks leaders, outages and failover times. Each update returns a message for the event log, or
 * `undefined` if nothing changed.
 */
export class Outages {
  readonly #leaders = new Map<string, string>();
  readonly #ongoing = new Map<string, Outage>();
  #past: readonly Outage[] = [];

  /** Ongoing and recently finished outages, ordered by start time. */
  get all(): readonly Outage[] {
    const all = [...this.#past, ...this.#ongoing.values()];
    return all.toSorted((one, other) => one.sinceMs - other.sinceMs);
  }

  /** The last reported leader of each group. */
  get leaders(): ReadonlyMap<string, string> {
    return this.#leaders;
  }

  /** Records a failure. If the process already has an outage, only its cause is updated. */
  failed(id: string, cause: string, nowMs: number): string | undefined {
    const before = this.#ongoing.get(id);
    if (before?.cause === cause) return undefined;
    if (before) {
      this.#ongoing.set(id, { ...before, cause });
      return `${id} ${cause}`;
    }
    const groups = [...this.#leaders].filter(([, leader]) => leader === id).map(([group]) => group);
    for (const group of groups) this.#leaders.delete(group);
    const led = groups.toSorted(byName).map((group) => ({ group }));
    this.#ongoing.set(id, { id, cause, sinceMs: nowMs, led });
    return led.length === 0 ? `${id} ${cause}` : `${id} ${cause}; it led ${listed(groups)}`;
  }

  /**
   * Ends the outage of a process.
   *
   * @param isSame Whether the process resumed instead of restarting. If so, it still leads the
   *   groups that have not elected a successor.
   */
  returned(id: string, nowMs: number, isSame: boolean): string | undefined {
    const outage = this.#ongoing.get(id);
    if (!outage) return undefined;
    if (isSame) for (const { group, by } of outage.led) if (!by) this.#leaders.set(group, id);
    // A later election in a group that it still leads has another cause.
    const led = isSame ? outage.led.filter(({ by }) => by) : outage.led;
    const backAfterMs = nowMs - outage.sinceMs;
    this.#ongoing.delete(id);
    this.#past = [...this.#past, { ...outage, led, backAfterMs }].slice(-MAX_PAST);
    return `${id} is back after ${seconds(backAfterMs)}`;
  }

  /** Records the election of a leader. */
  elected(group: string, leader: string, nowMs: number): string | undefined {
    if (this.#leaders.get(group) === leader) return undefined;
    this.#leaders.set(group, leader);
    const succeed = (outage: Outage): Outage => {
      const by = { leader, afterMs: nowMs - outage.sinceMs };
      const led = outage.led.map((each) =>
        each.group === group && !each.by ? { group, by } : each,
      );
      return { ...outage, led };
    };
    const leaderless = this.all.findLast(({ led }) =>
      led.some((each) => each.group === group && !each.by),
    );
    for (const [id, outage] of this.#ongoing) this.#ongoing.set(id, succeed(outage));
    this.#past = this.#past.map(succeed);
    const after = leaderless ? ` after ${seconds(nowMs - leaderless.sinceMs)}` : "";
    return `${leader} leads ${group}${after}`;
  }
}

/** Sorts and joins names: "n1", "n1 and n2", "n1, n2 and n3". */
export function listed(names: readonly string[]): string {
  const sorted = names.toSorted(byName);
  const last = sorted.pop() ?? "";
  return sorted.length === 0 ? last : `${sorted.join(", ")} and ${last}`;
}

export function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(ms < 10_000 ? 1 : 0)} s`;
}

function byName(one: string, other: string): number {
  return one.localeCompare(other, "en", { numeric: true });
}
