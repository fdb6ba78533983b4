import { type Clock, pause } from "@quorate/runtime";
import { emitFailure, serialQueue } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { Waiters } from "../../waiters.ts";
import { FIRST_MARK } from "../entries/position.ts";
import type { HistoryRecord } from "../history/record.ts";
import type { FrozenReplica, Replica } from "../replica/replica.ts";
import { Curator, type CuratorParts } from "./curator.ts";
import type { RecordConsumer } from "./recent-records.ts";
import { SEGMENT_BYTES, SegmentWriter } from "./segment-writer.ts";

interface Parts extends CuratorParts {
  readonly replica: Replica;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Whether this node may write to the place now. */
  readonly isActive: () => boolean;
  /** Whether each step also writes the records of a segment that is not full. */
  readonly isContinuous: boolean;
  readonly warningCode: string;
}

/** The interval at which records are written. */
const STEP_MS = 1_000;
/** The interval at which states are written and files removed, unless the window is short. */
const CURATE_MS = 10_000;

/**
 * Keeps the history in one place: the node's directory, or the location of the backups. The records
 * and the other work have a loop each, so that a large state does not hold up the records.
 */
export class HistoryCopy implements RecordConsumer {
  readonly curator: Curator;
  /** The last time at which the place could give the current state. */
  currentAtMs: number;
  readonly #parts: Parts;
  readonly #waiters: Waiters;
  readonly #enqueue = serialQueue();
  readonly #problems = new Map<string, string>();
  /** Undefined until the files have been listed, and while this node may not write. */
  #writer: SegmentWriter | undefined;
  /** The state that the last transfer has installed, until it is stored. */
  #installed: FrozenReplica | undefined;
  #fullAtBytes = SEGMENT_BYTES;
  #isWriteDue = false;
  #isCurationDue = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.curator = new Curator(parts);
    this.currentAtMs = parts.clock.now();
    this.#waiters = new Waiters(parts.clock);
    parts.recent.consumers.add(this);
  }

  get written(): string | undefined {
    return this.#writer?.written ?? (this.#parts.isContinuous ? undefined : FIRST_MARK);
  }

  /** Whether the place can give the current state. */
  get isCurrent(): boolean {
    return this.#writer?.written === this.#parts.recent.head && this.curator.reachesHead;
  }

  added({ replacement }: HistoryRecord): void {
    const { replica, recent, isContinuous } = this.#parts;
    if (replacement) {
      this.#dropInstalled();
      if (this.#writer || !isContinuous) this.#installed = replica.freeze();
      this.restarted();
    } else if (recent.addedBytes >= this.#fullAtBytes) {
      this.#fullAtBytes = recent.addedBytes + SEGMENT_BYTES;
      this.#isWriteDue = true;
      this.#waiters.notify();
    }
  }

  restarted(): void {
    this.curator.interrupt();
    this.#isWriteDue = this.#isCurationDue = true;
    this.#waiters.notify();
  }

  explain(): string[] {
    return [...this.#problems.values()].slice(0, 1);
  }

  /** Stores all records. Never rejects. */
  flush(): Promise<void> {
    return this.#write(true);
  }

  /** Runs until the signal aborts. Never rejects. */
  async run(): Promise<void> {
    const { clock, signal, isContinuous, keepMs } = this.#parts;
    const repeat = async (step: () => Promise<void>, isDue: () => boolean, intervalMs: number) => {
      while (!signal.aborted) {
        const startedMs = clock.now();
        await step();
        // A place that fails is not tried again sooner.
        if (this.#problems.size > 0) await pause(clock, STEP_MS, [signal]);
        await this.#waiters.until(isDue, startedMs + intervalMs, signal);
      }
    };
    await Promise.all([
      repeat(
        () => this.#write(isContinuous),
        () => this.#isWriteDue,
        STEP_MS,
      ),
      repeat(
        () => this.#curate(),
        () => this.#isCurationDue,
        Math.min(CURATE_MS, keepMs / 8),
      ),
    ]);
    this.#dropInstalled();
    await this.#enqueue(async () => {});
  }

  #write(includesTail: boolean): Promise<void> {
    const { clock, signal, isActive } = this.#parts;
    return this.#enqueue(async () => {
      this.#isWriteDue = false;
      if (signal.aborted || !isActive()) {
        this.#writer = undefined;
        this.#problems.clear();
        if (this.#parts.isContinuous) this.#dropInstalled();
        return;
      }
      const startedMs = clock.now();
      await this.#attempt("records", async () => {
        await (this.#writer ?? (await this.#open())).write(includesTail);
        if (this.curator.reachesHead) this.currentAtMs = startedMs;
      });
    });
  }

  #dropInstalled(): void {
    this.#installed?.release();
    this.#installed = undefined;
  }

  async #open(): Promise<SegmentWriter> {
    const { files, mayRemove } = this.#parts;
    await files.load(mayRemove);
    const writer = (this.#writer = new SegmentWriter({
      ...this.#parts,
      onSkip: () => this.restarted(),
    }));
    this.restarted();
    return writer;
  }

  async #curate(): Promise<void> {
    this.#isCurationDue = false;
    if (!this.#writer) return;
    const installed = this.#installed;
    this.#installed = undefined;
    try {
      await this.#attempt("states", () => this.curator.step(installed, () => this.#written()));
    } finally {
      installed?.release();
    }
  }

  /** Stores the records, and returns the writer unless the replica has yet to catch up with it. */
  async #written(): Promise<SegmentWriter | undefined> {
    await this.#write(this.#parts.isContinuous);
    return this.#writer && this.#writer.written <= this.#parts.recent.head
      ? this.#writer
      : undefined;
  }

  async #attempt(work: string, run: () => Promise<void>): Promise<void> {
    const { files, signal, warningCode } = this.#parts;
    try {
      await run();
      this.#problems.delete(work);
    } catch (error) {
      if (signal.aborted) return;
      const problem = `the history in ${files.shelf.title} cannot be kept: ${messageOf(error)}`;
      if (this.#problems.size === 0) emitFailure(warningCode, problem, { err: error });
      this.#problems.set(work, problem);
    }
  }
}
