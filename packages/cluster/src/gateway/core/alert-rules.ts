/** Something that is wrong for long enough to tell people. */
export interface Alert {
  /** The name of its rule, such as "no-leader". */
  readonly rule: string;
  /** What it is about: a node, a shard, a process. */
  readonly subject: string;
  /** In words, as it was last seen. */
  readonly text: string;
  /** When it was first seen, as an ISO 8601 time in UTC. */
  readonly since: string;
}

/** An alert that has begun, or is over. */
export interface AlertChange extends Alert {
  readonly status: "firing" | "resolved";
}

/** Looks at samples `S` of a cluster. */
export interface AlertRule<S> {
  readonly name: string;
  /** Milliseconds for which something must be wrong before it is an alert. */
  readonly forMs: number;
  /** Milliseconds for which it must be well again before the alert is over: so one that comes and goes is one. */
  readonly resolveAfterMs: number;
  /**
   * What is wrong at this moment: a sentence for each subject. Undefined where nobody can tell: then all stays as it
   * is.
   *
   * @param ago the sample of so many milliseconds ago, or the oldest that is known
   */
  readonly find: (sample: S, ago: (ms: number) => S) => ReadonlyMap<string, string> | undefined;
}

/** Of a sample: `nowMs` never jumps; `time` is what people read, as in an alert's `since`. */
export interface Moment {
  readonly nowMs: number;
  readonly time: string;
}

interface Trouble {
  readonly alert: Alert;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly isFiring: boolean;
}

/** How far back a rule can look. */
const LONGEST_LOOK_BACK_MS = 300_000;
/** A sample is kept of each such stretch of time, whoever looks more often. */
const KEEP_EVERY_MS = 1_000;

/** Decides from samples which alerts there are. It has no clock and tells nobody. */
export class AlertRules<S> {
  readonly #rules: readonly AlertRule<S>[];
  readonly #troubles = new Map<string, Trouble>();
  #samples: readonly { readonly atMs: number; readonly sample: S }[] = [];

  constructor(rules: readonly AlertRule<S>[]) {
    this.#rules = rules;
  }

  /** Those that there are, the oldest first. */
  get firing(): readonly Alert[] {
    return [...this.#troubles.values()]
      .filter(({ isFiring }) => isFiring)
      .toSorted((one, other) => one.firstMs - other.firstMs)
      .map(({ alert }) => alert);
  }

  /** Returns the alerts that have begun or are over with this sample. */
  look(sample: S, moment: Moment): readonly AlertChange[] {
    this.#keep(sample, moment.nowMs);
    return this.#rules.flatMap((rule) => {
      const found = rule.find(sample, (ms) => this.#ago(ms, moment.nowMs));
      return found ? this.#judge(rule, found, moment) : [];
    });
  }

  #keep(sample: S, nowMs: number): void {
    const last = this.#samples.at(-1);
    if (last && nowMs - last.atMs < KEEP_EVERY_MS) return;
    const recent = this.#samples.filter(({ atMs }) => nowMs - atMs <= LONGEST_LOOK_BACK_MS);
    this.#samples = [...recent, { atMs: nowMs, sample }];
  }

  #ago(ms: number, nowMs: number): S {
    const found = this.#samples.findLast(({ atMs }) => nowMs - atMs >= ms);
    return (found ?? this.#samples[0]!).sample;
  }

  #judge(
    { name: rule, forMs, resolveAfterMs }: AlertRule<S>,
    found: ReadonlyMap<string, string>,
    { nowMs, time }: Moment,
  ): AlertChange[] {
    const changes: AlertChange[] = [];
    for (const [subject, text] of found) {
      const key = JSON.stringify([rule, subject]);
      const before = this.#troubles.get(key);
      const since = before?.alert.since ?? time;
      const alert = { rule, subject, text, since };
      const firstMs = before?.firstMs ?? nowMs;
      const isFiring = before?.isFiring || nowMs - firstMs >= forMs;
      if (isFiring && !before?.isFiring) changes.push({ ...alert, status: "firing" });
      this.#troubles.set(key, { alert, firstMs, lastMs: nowMs, isFiring });
    }
    for (const [key, { alert, lastMs, isFiring }] of this.#troubles) {
      if (alert.rule !== rule || found.has(alert.subject)) continue;
      if (isFiring && nowMs - lastMs < resolveAfterMs) continue;
      this.#troubles.delete(key);
      if (isFiring) changes.push({ ...alert, status: "resolved" });
    }
    return changes;
  }
}
