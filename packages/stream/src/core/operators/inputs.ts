import type { Channel } from "../channels/channel.ts";
import type { Backpressure } from "../channels/flow.ts";
import type { OperatorContext } from "./operator-context.ts";
import { resumedWatermarkMs } from "../time/resumed-watermark.ts";

/** Receives the combined control events of all inputs of an operator. */
export type Control = Omit<Channel<never>, "record">;

/** Handles the records of one input. */
export type RecordHandler = (value: never, timestampMs: number) => void;

/**
 * Merges the control events of several inputs. The watermark is the minimum over the inputs that
 * are not idle, and a barrier is forwarded once it has arrived on every input. No input is read
 * past its barrier, so barrier alignment needs no buffer.
 */
export class Inputs {
  readonly channels: readonly Channel<never>[];
  readonly #control: Control;
  readonly #ports: readonly Port[];
  #watermarkMs = -Infinity;
  #missingBarriers = 0;
  #ended = 0;

  constructor(control: Control, onRecord: readonly RecordHandler[]) {
    this.#control = control;
    this.#ports = onRecord.map((handler) => new Port(this, handler));
    this.channels = this.#ports;
  }

  /** The state to checkpoint, as plain data. */
  get state(): InputsState {
    return {
      watermarkMs: this.#watermarkMs,
      ports: this.#ports.map(({ watermarkMs, isIdle, isComplete }) => {
        return { watermarkMs, isIdle, isComplete };
      }),
    };
  }

  /**
   * Restores the watermarks. If the parallelism is unchanged, each subtask restores its own.
   * Otherwise it takes the minimum over all subtasks, also for each input if their number is
   * unchanged (a gate has one input per subtask).
   *
   * Upstream operators do not repeat a finite watermark after a restore. They do repeat the end of
   * the input, so that is not restored. Neither is idleness, because an idle input may have received
   * records during the downtime.
   */
  restore(
    states: readonly InputsState[],
    context: Pick<OperatorContext, "subtask" | "subtasks" | "horizonMs">,
  ): void {
    const { subtask, subtasks, horizonMs } = context;
    const own = states.length === subtasks ? states[subtask] : undefined;
    const watermarkMs = own?.watermarkMs ?? Math.min(...states.map((state) => state.watermarkMs));
    this.#watermarkMs = resumedWatermarkMs(watermarkMs, horizonMs);
    const hasSameInputs = states.every(({ ports }) => ports.length === this.#ports.length);
    this.#ports.forEach((port, at) => {
      const ownPort = own?.ports[at];
      if (ownPort) port.restore([ownPort]);
      else if (!own && hasSameInputs)
        port.restore(states.map(({ ports }) => ports[at] as PortState));
      port.watermarkMs = resumedWatermarkMs(port.watermarkMs, horizonMs);
    });
  }

  /**
   * Recomputes the watermark after an input's watermark or idleness has changed.
   *
   * If all inputs are idle, the highest watermark applies, so that the order in which they became
   * idle does not matter. An input that has ended holds nothing back, but the watermark becomes
   * infinite only when all have ended, because an idle input may resume. When one does, the
   * watermark is repeated, so that the reader stops treating this operator as idle.
   */
  advance(hasResumed = false): void {
    let leastActiveMs = Infinity;
    let highestMs = -Infinity;
    let isIdle = true;
    let isComplete = true;
    for (const port of this.#ports) {
      highestMs = Math.max(highestMs, port.watermarkMs);
      if (port.isComplete) continue;
      isComplete = false;
      if (port.isIdle) continue;
      isIdle = false;
      leastActiveMs = Math.min(leastActiveMs, port.watermarkMs);
    }
    const reachedMs = isIdle ? highestMs : leastActiveMs;
    const watermarkMs = isComplete ? Infinity : reachedMs;
    if (watermarkMs > this.#watermarkMs || hasResumed) {
      this.#watermarkMs = Math.max(this.#watermarkMs, watermarkMs);
      this.#control.watermark(this.#watermarkMs);
    }
    if (isIdle && !isComplete) this.#control.idle();
  }

  barrier(checkpointId: number): void {
    if (this.#missingBarriers === 0) this.#missingBarriers = this.#ports.length;
    this.#missingBarriers--;
    if (this.#missingBarriers > 0) return;
    for (const port of this.#ports) port.block(false);
    this.#control.barrier(checkpointId);
  }

  end(): void {
    this.#ended++;
    if (this.#ended === this.#ports.length) this.#control.end();
  }
}

export interface InputsState {
  readonly watermarkMs: number;
  readonly ports: readonly PortState[];
}

type PortState = Pick<Port, "watermarkMs" | "isIdle" | "isComplete">;

/** One input. Its producer sets `backpressure`, which pauses it during barrier alignment. */
export class Port implements Channel<never> {
  /** The highest finite watermark received. */
  watermarkMs: number = -Infinity;
  isIdle: boolean = false;
  /** Whether it has received an infinite watermark. */
  isComplete: boolean = false;
  /** Whether it has received a barrier that another input is still waiting for. */
  isBlocked: boolean = false;
  backpressure: Backpressure | undefined;
  readonly #inputs: Inputs;
  readonly #onRecord: RecordHandler;

  constructor(inputs: Inputs, onRecord: RecordHandler) {
    this.#inputs = inputs;
    this.#onRecord = onRecord;
  }

  record(value: never, timestampMs: number): void {
    if (this.isBlocked) throw new Error("an input was read beyond its barrier");
    this.#onRecord(value, timestampMs);
  }

  /**
   * Restores the lowest watermark of the `states` that had not ended. If all had ended, event time
   * starts again, as `resumedWatermarkMs` explains.
   */
  restore(states: readonly PortState[]): void {
    const open = states.filter(({ isComplete }) => !isComplete);
    if (open.length === 0) return;
    this.watermarkMs = Math.min(...open.map(({ watermarkMs }) => watermarkMs));
  }

  watermark(ms: number): void {
    const wasIdle = this.isIdle;
    this.isIdle = false;
    this.isComplete = ms === Infinity;
    if (!this.isComplete) this.watermarkMs = Math.max(this.watermarkMs, ms);
    this.#inputs.advance(wasIdle && !this.isComplete);
  }

  idle(): void {
    this.isIdle = true;
    this.#inputs.advance();
  }

  barrier(checkpointId: number): void {
    if (this.isBlocked)
      throw new Error(`barrier ${checkpointId} arrived before the last one was aligned`);
    this.block(true);
    this.#inputs.barrier(checkpointId);
  }

  block(isBlocked: boolean): void {
    this.isBlocked = isBlocked;
    this.backpressure?.set(isBlocked);
  }

  end(): void {
    this.#inputs.end();
  }
}
