import type { Channel } from "../core/channels/channel.ts";
import { type Exchange, goesToAll, validKey } from "../core/exchange/exchange-output.ts";
import { Inputs } from "../core/operators/inputs.ts";
import type { OperatorContext } from "../core/operators/operator-context.ts";
import type { OutputTag } from "../core/channels/output-tag.ts";
import type { Key } from "../core/state/key-groups.ts";
import { NO_GROUPS } from "../core/state/layer.ts";
import { resumedWatermarkMs } from "../core/time/resumed-watermark.ts";
import { partitionOf } from "../connectors/kafka/partitioner.ts";

/** A record on its way to another task. */
export interface MovedRecord {
  readonly value: unknown;
  readonly timestampMs: number;
}

/** How far in event time one task has written its records. */
export interface Progress {
  readonly writer: number;
  readonly watermarkMs: number;
  readonly isIdle: boolean;
  /** Set in a task's first report, which the other tasks answer by repeating theirs. */
  readonly isFirst: boolean;
  /** Identifies the writer's current run. Earlier releases send neither this nor the next field. */
  readonly startedAtMs?: number;
  /** The reader's `startedAtMs` as the writer knows it, or `null` if it does not. */
  readonly readerStartedAtMs?: number | null;
}

/** An event for the `Repartition` with the ID `edge`. */
export type Received = (MovedRecord | Progress) & { readonly edge: string };
/** An event for the task `target`. */
export type Sent = Received & { readonly target: number };

/** The side output for events that go to other tasks. */
export const SENT: OutputTag<Sent> = { name: "sent" };

export interface RepartitionOptions {
  readonly exchange: Exchange;
  readonly task: number;
  readonly tasks: number;
  /** Whether the program has a new edge, which may deliver records behind this task's watermark. */
  readonly hasNewEdge: boolean;
  /** Whether only this task's results of one operator depend on the edge's watermark. */
  readonly isLast: boolean;
  /** Whether the changelog has that operator. */
  readonly hasState: boolean;
  /** Called once if this task's input advances for `HELD_MS` while the watermark does not. */
  readonly onHeld: (slowestTask: number) => void;
}

interface Writer {
  watermarkMs: number;
  isIdle: boolean;
}

const HELD_MS = 60_000;

/**
 * Returns the task that has a key's state. This must never change. It is the partition that a Java
 * producer chooses for the key's text, so records that have it as their message key do not move.
 */
export function taskOf(key: Key, tasks: number): number {
  return partitionOf(Buffer.from(String(key)), tasks);
}

/**
 * One task's part of a keyed or broadcast edge. Its first input is the task's own records, which it
 * forwards or sends to their task. Its second input is what the other tasks have sent.
 *
 * The watermark is the minimum over all tasks, including idle ones. An idle task instead raises its
 * own watermark to that of the others. Only it knows whether it is still idle: if the others left
 * it out, they would pass the records that it has not committed yet, or that wait while it is down.
 *
 * A last edge leads to an operator that has one input and feeds no other keyed or broadcast input.
 * A task that has never had a record on such an edge reports the others' watermark without applying
 * it. Its first records are then not late for its own keys, however old they are.
 */
export class Repartition {
  readonly channels: readonly Channel<never>[];
  readonly #context: OperatorContext;
  readonly #next: Channel<unknown>;
  readonly #sent: Channel<Sent>;
  readonly #options: RepartitionOptions;
  /** The latest progress of each task. */
  readonly #writers: Writer[];
  readonly #own: Writer;
  readonly #startedAtMs: number;
  /** The `startedAtMs` in each other task's latest report. */
  readonly #startsMs = new Map<number, number | undefined>();
  /** This task's last report. Undefined if the next one must be sent even without a change. */
  #reported: Progress | undefined;
  #watermarkMs = -Infinity;
  #isIdle = false;
  /**
   * Whether this is a last edge without any record so far. Stored as an own watermark of `null`.
   */
  #isUnused: boolean;
  /** Processing time since which the watermark has not followed this task's input. */
  #heldSinceMs: number | undefined;

  constructor(context: OperatorContext, next: Channel<unknown>, options: RepartitionOptions) {
    this.#context = context;
    this.#next = next;
    this.#sent = context.sideOutput(SENT);
    this.#options = options;
    this.#startedAtMs = context.processingTime.nowMs;
    const [stored] = context.restored.at(-1)?.own ?? [];
    const watermarksMs = stored ? (context.codec.decode(stored) as readonly (number | null)[]) : [];
    this.#isUnused =
      options.isLast && (stored ? watermarksMs[options.task] === null : !options.hasState);
    this.#writers = Array.from({ length: options.tasks }, (_, task) => ({
      watermarkMs: resumedWatermarkMs(watermarksMs[task] ?? -Infinity, context.horizonMs),
      isIdle: false,
    }));
    this.#own = this.#writers[options.task] as Writer;
    if (options.hasNewEdge) this.#own.watermarkMs = -Infinity;
    const control = {
      watermark: (ms: number) => this.#ownWatermark(ms),
      idle: () => {
        this.#own.isIdle = true;
        this.#advance();
      },
      barrier: (checkpointId: number) => this.#barrier(checkpointId),
      end: () => next.end(),
    };
    this.channels = new Inputs(control, [
      (value, timestampMs) => this.#route(value, timestampMs),
      (event: Received) => this.#receive(event),
    ]).channels;
    // The second input carries watermarks as records, so `control` follows the first one alone.
    this.channels[1]?.watermark(Infinity);
    this.#report(true);
  }

  #route(value: never, timestampMs: number): void {
    const { exchange, task, tasks } = this.#options;
    this.#isUnused = false;
    if (exchange.by === "key" && !goesToAll(exchange, value)) {
      const key = validKey(value, exchange.keyOf);
      // Without a key, the local reader hits the same error and applies its error policy.
      this.#deliver(key === undefined ? task : taskOf(key, tasks), value, timestampMs);
    } else {
      for (let step = 1; step <= tasks; step++) {
        this.#deliver((task + step) % tasks, value, timestampMs);
      }
    }
  }

  #deliver(target: number, value: unknown, timestampMs: number): void {
    if (target === this.#options.task) this.#next.record(value, timestampMs);
    else this.#sent.record({ edge: this.#context.id, target, value, timestampMs }, 0);
  }

  #receive(event: Received): void {
    if (event.edge !== this.#context.id) return;
    if (!("writer" in event)) {
      this.#next.record(event.value, event.timestampMs);
      if (!this.#isUnused) return;
      this.#isUnused = false;
      return this.#advance();
    }
    const { writer, watermarkMs, isIdle, isFirst, startedAtMs, readerStartedAtMs } = event;
    // Believe that the writer is idle only once it has seen this task's restart. Until then, this
    // task's backlog may still reach it through an earlier edge.
    const isCurrent = readerStartedAtMs === undefined || readerStartedAtMs === this.#startedAtMs;
    this.#writers[writer] = { watermarkMs, isIdle: isIdle && isCurrent };
    if (isFirst || startedAtMs !== this.#startsMs.get(writer)) this.#reported = undefined;
    this.#startsMs.set(writer, startedAtMs);
    this.#advance();
  }

  #ownWatermark(ms: number): void {
    const { nowMs } = this.#context.processingTime;
    if (this.#isUnused) this.#own.watermarkMs = -Infinity;
    if (ms > -Infinity) this.#isUnused = false;
    if (this.#own.isIdle) {
      // Report the end of idleness now, before the edges report their watermarks at the commit.
      // Otherwise another task's join could take this input for idle, and advance by its other one.
      this.#own.isIdle = false;
      this.#report();
    }
    this.#own.watermarkMs = Math.max(this.#own.watermarkMs, ms);
    this.#heldSinceMs ??= nowMs;
    this.#advance();
    if (nowMs - (this.#heldSinceMs ?? nowMs) < HELD_MS) return;
    this.#heldSinceMs = Infinity;
    const slowest = this.#writers.findIndex(({ watermarkMs }) => watermarkMs <= this.#watermarkMs);
    if (slowest !== this.#options.task) this.#options.onHeld(slowest);
  }

  #advance(): void {
    if (this.#own.isIdle) this.#follow();
    if (this.#isUnused) return;
    let leastMs = Infinity;
    let isIdle = true;
    for (const writer of this.#writers) {
      if (writer.watermarkMs === Infinity) continue;
      // An idle task that is behind may not have seen the records that the others have seen.
      isIdle &&= writer.isIdle && (leastMs === Infinity || leastMs === writer.watermarkMs);
      leastMs = Math.min(leastMs, writer.watermarkMs);
    }
    isIdle &&= leastMs < Infinity;
    const hasRisen = leastMs > this.#watermarkMs;
    if (!hasRisen && isIdle === this.#isIdle) return;
    this.#isIdle = isIdle;
    if (hasRisen) {
      this.#watermarkMs = leastMs;
      this.#heldSinceMs = undefined;
    }
    this.#next.watermark(this.#watermarkMs);
    if (isIdle) this.#next.idle();
  }

  /** As in `Inputs`, the highest watermark applies if all are idle. */
  #follow(): void {
    const open = this.#writers.filter(({ watermarkMs }) => watermarkMs < Infinity);
    const activeMs = open.filter(({ isIdle }) => !isIdle).map(({ watermarkMs }) => watermarkMs);
    const othersMs =
      activeMs.length > 0
        ? Math.min(...activeMs)
        : Math.max(...open.map(({ watermarkMs }) => watermarkMs));
    this.#own.watermarkMs = Math.max(this.#own.watermarkMs, othersMs);
  }

  #barrier(checkpointId: number): void {
    this.#report();
    const own = this.#context.codec.encode(
      this.#writers.map((one) => (this.#isUnused && one === this.#own ? null : one.watermarkMs)),
    );
    this.#context.keep(checkpointId, { groups: NO_GROUPS, own: [own] });
    this.#next.barrier(checkpointId);
  }

  #report(isFirst = false): void {
    const { task, tasks } = this.#options;
    const { watermarkMs, isIdle } = this.#own;
    if (this.#reported?.watermarkMs === watermarkMs && this.#reported.isIdle === isIdle) return;
    const progress = { edge: this.#context.id, writer: task, watermarkMs, isIdle, isFirst };
    this.#reported = progress;
    for (let target = 0; target < tasks; target++) {
      if (target === task) continue;
      const readerStartedAtMs = this.#startsMs.get(target) ?? null;
      this.#sent.record(
        { ...progress, startedAtMs: this.#startedAtMs, readerStartedAtMs, target },
        0,
      );
    }
  }
}
