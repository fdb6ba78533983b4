import type { Writable } from "node:stream";
import { TaskCounters } from "../task/task.ts";

/** Hadoop kills a task that is silent for `mapreduce.task.timeout`, by default ten minutes. */
const STATUS_INTERVAL_MS = 1_000;
/** Skipped records that are described in the task's log. All of them are counted. */
const MAX_LOGGED_RECORDS = 100;

/** Reports counters and progress to Hadoop, as `reporter:` lines on standard error. */
export class Reporter {
  readonly counters: TaskCounters;
  readonly #stream: Writable;
  readonly #group: string;
  readonly #reported = new Map<string, number>();
  #reportedAt = performance.now();
  #skipped = 0;

  /** @param isStaged Whether a record's counts wait for `counters.keep()`. */
  constructor(stream: Writable, job: string, isStaged: boolean) {
    this.counters = new TaskCounters(isStaged);
    this.#stream = stream;
    this.#group = counterName(job);
  }

  /** Counts and logs a skipped record. */
  skipped({ message }: Error): void {
    if (++this.#skipped > MAX_LOGGED_RECORDS) return;
    this.#stream.write(`quorate-mapreduce: skipped: ${message.replace(/[\r\n]/g, " ")}\n`);
  }

  /**
   * Reports the status if it is due. A timer would not fire during a batch, and would hide a task
   * that hangs, so tasks call this for each record.
   *
   * @param records The number of records read so far.
   */
  progress(records: number): void {
    const now = performance.now();
    if (now - this.#reportedAt < STATUS_INTERVAL_MS) return;
    this.#reportedAt = now;
    this.#stream.write(`reporter:status:${records} records\n`);
    this.reportCounters();
  }

  /** Reports the increments since the last call. Hadoop's counters are integers. */
  reportCounters(): void {
    for (const [name, total] of Object.entries(this.counters.toJSON())) {
      this.#report(this.#group, name, Math.round(total));
    }
    this.#report("Quorate", "Bad records skipped", this.#skipped);
  }

  #report(group: string, name: string, total: number): void {
    const counter = `${group},${name}`;
    const increment = total - (this.#reported.get(counter) ?? 0);
    if (increment === 0) return;
    this.#reported.set(counter, total);
    this.#stream.write(`reporter:counter:${group},${counterName(name)},${increment}\n`);
  }
}

/** Replaces the characters that end a field or the line. */
function counterName(name: string): string {
  return name.replace(/[,\r\n]/g, " ");
}
