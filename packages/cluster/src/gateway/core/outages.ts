/** A time in which a process took no part in its cluster. */
export interface Outage {
  readonly id: string;
  /** What became of it, after its name: "was killed". */
  readonly cause: string;
  /** On a clock that never jumps, as all times here. */
  readonly sinceMs: number;
  /** The groups that it led then, and who leads them since. */
  readonly led: readonly Succession[];
  /** Absent while it lasts. */
  readonly backAfterMs?: number;
}

export interface Succession {
  readonly group: string;
  /** Absent while nobody leads the group. */
  readonly by?: { readonly leader: string; readonly afterMs: number };
}

/** So many that are over are kept. */
const MAX_PAST = 20;

/**
 * Who leads which group of replicas, what failed, and how long others needed to take over. It is told what
 * happens; what each call returns is worth telling people, in words.
 */
export class Outages {
  readonly #leaders = new Map<string, string>();
  readonly #lasting = new Map<string, Outage>();
  #past: readonly Outage[] = [];

  /** Those that last, and before them the last ones that are over; in the order in which they began. */
  get all(): readonly Outage[] {
    const all = [...this.#past, ...this.#lasting.values()];
    return all.toSorted((one, other) => one.sinceMs - other.sinceMs);
  }

  /** By the names of their groups, as far as they were told. */
  get leaders(): ReadonlyMap<string, string> {
    return this.#leaders;
  }

  /** A process takes part no more. Of one that does not already, the new cause counts; undefined when it is none. */
  failed(id: string, cause: string, nowMs: number): string | undefined {
    const before = this.#lasting.get(id);
    if (before?.cause === cause) return undefined;
    if (before) {
      this.#lasting.set(id, { ...before, cause });
      return `${id} ${cause}`;
    }
    const groups = [...this.#leaders].filter(([, leader]) => leader === id).map(([group]) => group);
    for (const group of groups) this.#leaders.delete(group);
    const led = groups.toSorted(byName).map((group) => ({ group }));
    this.#lasting.set(id, { id, cause, sinceMs: nowMs, led });
    return led.length === 0 ? `${id} ${cause}` : `${id} ${cause}; it led ${listed(groups)}`;
  }

  /**
   * A process takes part again. Undefined when it was not away.
   *
   * @param isSame whether it is the one that went away, and not one that was started in its place: then it leads
   *   what nobody took over
   */
  returned(id: string, nowMs: number, isSame: boolean): string | undefined {
    const outage = this.#lasting.get(id);
    if (!outage) return undefined;
    if (isSame) for (const { group, by } of outage.led) if (!by) this.#leaders.set(group, id);
    const backAfterMs = nowMs - outage.sinceMs;
    this.#lasting.delete(id);
    this.#past = [...this.#past, { ...outage, backAfterMs }].slice(-MAX_PAST);
    return `${id} is back after ${seconds(backAfterMs)}`;
  }

  /** A process was elected. Undefined when it led that group already. */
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
    const waited = this.all.findLast(({ led }) =>
      led.some((each) => each.group === group && !each.by),
    );
    for (const [id, outage] of this.#lasting) this.#lasting.set(id, succeed(outage));
    this.#past = this.#past.map(succeed);
    const after = waited ? ` after ${seconds(nowMs - waited.sinceMs)}` : "";
    return `${leader} leads ${group}${after}`;
  }
}

/**
 * "n1", "n1 and n2", "n1, n2 and n3".
 *
 * @internal
 */
export function listed(names: readonly string[]): string {
  const sorted = names.toSorted(byName);
  const last = sorted.pop() ?? "";
  return sorted.length === 0 ? last : `${sorted.join(", ")} and ${last}`;
}

/** @internal */
export function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(ms < 10_000 ? 1 : 0)} s`;
}

function byName(one: string, other: string): number {
  return one.localeCompare(other, "en", { numeric: true });
}
