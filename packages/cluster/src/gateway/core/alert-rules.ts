/** A problem that has lasted long enough to report. */
export interface Alert {
  /** The name of its rule, such as "no-leader". */
  readonly rule: string;
  /** The affected node, shard or process. */
  readonly subject: string;
  /** The latest human-readable description. */
  readonly text: string;
  /** When the problem was first seen, in ISO 8601 and UTC. */
  readonly since: string;
}

/** An alert that has started firing or has been resolved. */
export interface AlertChange extends Alert {
  readonly status: "firing" | "resolved";
}

/** A rule that finds problems in samples of type `S`. */
export interface AlertRule<S> {
  readonly name: string;
  /** How long a problem must last before the alert fires, in ms. */
  readonly forMs: number;
  /** How long the problem must be gone before the alert resolves, in ms. Suppresses flapping. */
  readonly resolveAfterMs: number;
  /**
   * Returns the current problems as descriptions by subject. `undefined` means that the sample has
   * no data for this rule, and leaves its alerts unchanged.
   *
   * @param ago Returns the sample from `ms` milliseconds ago, or the oldest one retained.
   */
  readonly find: (sample: S, ago: (ms: number) => S) => ReadonlyMap<string, string> | undefined;
}

/** The time of a sample. `nowMs` is monotonic, and `time` is the ISO 8601 time shown in alerts. */
export interface Moment {
  readonly nowMs: number;
  readonly time: string;
}

interface Condition {
  readonly alert: Alert;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly isFiring: boolean;
}

/** How long samples are retained for `ago`. */
const RETENTION_MS = 300_000;
/** At most one sample is retained per interval. */
const SAMPLE_INTERVAL_MS = 1_000;

/** Evaluates alert rules against a series of samples. Has no clock and does no I/O. */
export class AlertRules<S> {
  readonly #rules: readonly AlertRule<S>[];
  readonly #conditions = new Map<string, Condition>();
  #samples: readonly { readonly atMs: number; readonly sample: S }[] = [];

  constructor(rules: readonly AlertRule<S>[]) {
    this.#rules = rules;
  }

  /** The firing alerts, oldest first. */
  get firing(): readonly Alert[] {
    return [...this.#conditions.values()]
      .filter(({ isFiring }) => isFiring)
      .toSorted((one, other) => one.firstMs - other.firstMs)
      .map(({ alert }) => alert);
  }

  /** Evaluates a sample, and returns the alerts that it fires or resolves. */
  look(sample: S, moment: Moment): readonly AlertChange[] {
    this.#retain(sample, moment.nowMs);
    return this.#rules.flatMap((rule) => {
      const found = rule.find(sample, (ms) => this.#ago(ms, moment.nowMs));
      return found ? this.#update(rule, found, moment) : [];
    });
  }

  #retain(sample: S, nowMs: number): void {
    const last = this.#samples.at(-1);
    if (last && nowMs - last.atMs < SAMPLE_INTERVAL_MS) return;
    const recent = this.#samples.filter(({ atMs }) => nowMs - atMs <= RETENTION_MS);
    this.#samples = [...recent, { atMs: nowMs, sample }];
  }

  #ago(ms: number, nowMs: number): S {
    const found = this.#samples.findLast(({ atMs }) => nowMs - atMs >= ms);
    return (found ?? this.#samples[0]!).sample;
  }

  #update(
    { name: rule, forMs, resolveAfterMs }: AlertRule<S>,
    found: ReadonlyMap<string, string>,
    { nowMs, time }: Moment,
  ): AlertChange[] {
    const changes: AlertChange[] = [];
    for (const [subject, text] of found) {
      const key = JSON.stringify([rule, subject]);
      const before = this.#conditions.get(key);
      const since = before?.alert.since ?? time;
      const alert = { rule, subject, text, since };
      const firstMs = before?.firstMs ?? nowMs;
      const isFiring = before?.isFiring || nowMs - firstMs >= forMs;
      if (isFiring && !before?.isFiring) changes.push({ ...alert, status: "firing" });
      this.#conditions.set(key, { alert, firstMs, lastMs: nowMs, isFiring });
    }
    for (const [key, { alert, lastMs, isFiring }] of this.#conditions) {
      if (alert.rule !== rule || found.has(alert.subject)) continue;
      if (isFiring && nowMs - lastMs < resolveAfterMs) continue;
      this.#conditions.delete(key);
      if (isFiring) changes.push({ ...alert, status: "resolved" });
    }
    return changes;
  }
}
