import { messageOf } from "@quorate/runtime/options/internal";
import { StreamError } from "../../base/stream-error.ts";
import type { Channel } from "../channels/channel.ts";
import type { OperatorContext } from "./operator-context.ts";
import type { Key } from "../state/key-groups.ts";
import {
  keyedLayer,
  type OwnState,
  rejectUnusedMigrations,
  restoredOwn,
  restoreKeyed,
} from "../state/keyed-layers.ts";
import { KeyedRows } from "../state/keyed-rows.ts";
import { misfit, type StateDefinition, versionsOf } from "../state/migrations.ts";
import type { Filling } from "../state/row-store.ts";
import { EXPIRY_SUFFIX } from "../state/time-to-live.ts";
import { ClosedTime } from "../time/closed-time.ts";
import { KeyTimers } from "../state/key-timers.ts";
import type { KeyTimer } from "../state/key-timer.ts";
import { resumedWatermarkMs } from "../time/resumed-watermark.ts";

/**
 * Base class of keyed operators. It manages state, timers and control events, and subclasses handle
 * the records. A subclass's constructor declares its states and then calls `restore`.
 */
export abstract class KeyedCore<K extends Key, Out> {
  protected readonly rows: KeyedRows<K>;
  protected readonly timers: KeyTimers<K>;
  protected readonly context: OperatorContext;
  protected readonly next: Channel<Out>;
  protected watermarkMs: number = -Infinity;
  protected readonly closed: ClosedTime = new ClosedTime();
  #tickMs = -Infinity;
  /** True while the firing of timers is paused. No records arrive in that time, but barriers do. */
  #isStopped = false;
  /** Whether forwarding `watermarkMs` waits for its due timers, or for `continueWork`. */
  #isWatermarkHeld = false;
  /** Whether idleness must follow the held watermark. */
  #isIdleHeld = false;
  readonly #fire: (timer: KeyTimer<K>) => void = (timer) => this.onTimer(timer);
  readonly #resume = (): boolean => this.#continue();

  constructor(context: OperatorContext, next: Channel<Out>) {
    this.context = context;
    this.next = next;
    this.rows = new KeyedRows(context.pagedRows?.<K>());
    this.rows.id = context.id;
    if (context.pieces?.split) this.rows.limits = context.pieces.split;
    this.timers = new KeyTimers(this.rows);
    context.processingTime.onTick((nowMs) => this.#tick(nowMs));
    context.observe(() => {
      const { size, inMemory } = this.rows;
      return { rows: size, rowsInMemory: inMemory, timers: this.timers.size };
    });
  }

  /** Fires due timers before forwarding the watermark, so that their output is not late. */
  watermark(ms: number): void {
    if (ms === Infinity) this.closed.extend(this.watermarkMs);
    // After rescaling, an input may be behind the operator's restored watermark.
    this.watermarkMs = Math.max(this.watermarkMs, ms);
    this.#isIdleHeld = false;
    if (this.#isWatermarkHeld) return;
    if (this.fireDue()) {
      this.next.watermark(this.watermarkMs);
      return;
    }
    this.#isWatermarkHeld = true;
    this.#stop();
  }

  idle(): void {
    if (this.#isWatermarkHeld) this.#isIdleHeld = true;
    else this.next.idle();
  }

  barrier(checkpointId: number): void {
    const { rows, watermarkMs, context } = this;
    const progress = { isFiring: this.#isWatermarkHeld, closedThroughMs: this.closed.throughMs };
    const layer = keyedLayer(rows, watermarkMs, context, this.own(), progress);
    this.context.keepPieces(checkpointId, layer, this.rows.paged);
    this.next.barrier(checkpointId);
  }

  end(): void {
    this.next.end();
  }

  protected restore(definition: StateDefinition): void {
    const { restored, codec, id, migrations } = this.context;
    const failed = (cause: unknown): StreamError => {
      if (cause instanceof StreamError && cause.code === "state-failed") return cause;
      const message = `operator ${id}: ${messageOf(cause)}`;
      return new StreamError("incompatible-state", message, { cause });
    };
    this.rows.migrations = migrations;
    this.rows.definition = definition;
    rejectUnusedMigrations(this.rows);
    try {
      const own = restoredOwn(restored, codec);
      let isFilling = false;
      const check = (): void => {
        this.#checkFits(own[0]);
        this.#checkDeclared(own[0]?.names ?? []);
        this.#restoreExpiryDomains(own[0]);
      };
      const filled = function* (filling: Filling): Filling {
        try {
          yield* filling;
          check();
        } catch (cause) {
          throw failed(cause);
        }
      };
      const checkpointedMs = restoreKeyed(this.rows, this.timers, restored, codec, (filling) => {
        isFilling = true;
        this.context.restoring(filled(filling));
      });
      this.watermarkMs = resumedWatermarkMs(checkpointedMs, this.context.horizonMs);
      this.#restoreClosed(own, checkpointedMs === Infinity);
      this.#isWatermarkHeld = this.watermarkMs > -Infinity && own.some((one) => one.isFiring);
      if (this.#isWatermarkHeld) this.#stop();
      if (!isFilling) check();
      if (own.some(({ more }) => more !== undefined)) this.restoreOwn(own.map(({ more }) => more));
    } catch (cause) {
      throw failed(cause);
    }
  }

  /** Rejects state that another kind of operator wrote. Empty state is always compatible. */
  #checkFits(own: OwnState | undefined): void {
    const { definition, migrations } = this.rows;
    if (!own || !definition || this.rows.size === 0) return;
    // `keeps` is the kind of the stored values. A migration may change it, so it is then ignored.
    const { keeps, ...rest } = definition;
    const isMigrated =
      JSON.stringify(own.versions ?? {}) !== JSON.stringify(versionsOf(migrations));
    const current = isMigrated || keeps === undefined ? rest : definition;
    const mismatch = misfit(own.definition, current, this.context.isNamed);
    if (mismatch) throw new Error(mismatch);
  }

  /** `storedNames` are those of the last layer. Older ones may have states that were dropped. */
  #checkDeclared(storedNames: readonly string[]): void {
    const { names, discardedStates, paged, size } = this.rows;
    // Rows on disk are read only when they are used, so any of them may have a value.
    const isLost = (name: string): boolean =>
      discardedStates.has(name) || (paged !== undefined && size > 0 && !names.includes(name));
    const lost = storedNames.filter((name) => isLost(name) && !name.endsWith(EXPIRY_SUFFIX));
    if (lost.length === 0 || this.context.mayDropState) return;
    throw new Error(
      `the checkpoint has the state ${lost.join(", ")}, which the program does not declare; ` +
        "declare it again, or discard it by listing the operator in allowDropped",
    );
  }

  /** Expiry times of one clock mean nothing on the other, so values would expire early or never. */
  #restoreExpiryDomains(own: OwnState | undefined): void {
    const { names, expiryDomains, size } = this.rows;
    for (const [name, stored] of own?.expiryDomains ?? []) {
      // The records of a join retain their expiry times while it has no time to live.
      if (!names.includes(name) || expiryDomains.getOrInsert(name, stored) === stored) continue;
      if (size === 0) continue;
      throw new Error(
        `the checkpoint has expiry times in ${stored} time for the state ` +
          `${name.replace(EXPIRY_SUFFIX, "")}; keep the domain "${stored}" in its time to live, ` +
          "or discard the state: rename the state, or for a join the operator, and list the operator's old name in allowDropped",
      );
    }
  }

  /** Until all subtasks have reached the end, records of the same input may still be in flight. */
  #restoreClosed(own: readonly OwnState[], hadEnded: boolean): void {
    const allMs = own.map(({ closedThroughMs = -Infinity }) => closedThroughMs);
    const { subtask, subtasks } = this.context;
    if (hadEnded) this.closed.extend(Math.max(...allMs));
    else this.closed.extend(own.length === subtasks ? allMs[subtask]! : Math.min(...allMs));
  }

  /** Fires the timers that the watermark has reached. Returns false if that was interrupted. */
  protected fireDue(): boolean {
    return this.timers.fire("event", this.watermarkMs, this.#fire, this.context.flow);
  }

  /** Returns the unkeyed state, if any. Every checkpoint stores it in full. */
  protected own(): unknown {
    return undefined;
  }

  /** Receives the result of `own` from each subtask of the checkpoint. */
  protected restoreOwn(_own: readonly unknown[]): void {}

  /** Pauses the input and holds the watermark until `continueWork` returns true. */
  protected startWork(): void {
    this.#isWatermarkHeld = true;
    this.#stop();
  }

  /** Does a piece of the work that `startWork` announced. Returns true if none is left. */
  protected continueWork(): boolean {
    return true;
  }

  /** Called with the timer's key as the current key. */
  protected abstract onTimer(timer: KeyTimer<K>): void;

  #tick(nowMs: number): void {
    this.#tickMs = nowMs;
    if (this.#isStopped) return;
    if (!this.timers.fire("processing", nowMs, this.#fire, this.context.flow)) this.#stop();
  }

  #stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.context.stop(this.#resume);
  }

  /** Resumes firing. Returns true when all due timers have fired. */
  #continue(): boolean {
    if (!this.continueWork()) return false;
    const { flow } = this.context;
    if (this.#isWatermarkHeld) {
      if (!this.fireDue()) return false;
      this.#isWatermarkHeld = false;
      this.next.watermark(this.watermarkMs);
      if (this.#isIdleHeld) this.next.idle();
    }
    if (!this.timers.fire("processing", this.#tickMs, this.#fire, flow)) return false;
    this.#isStopped = false;
    return true;
  }
}
