import { critical, is, required } from "@quorate/runtime/options";
import { TIME_DOMAIN } from "../../check-values.ts";
import { validate } from "../../stream-error.ts";
import type { TimeDomain } from "../time/key-timer.ts";
import type { KeyTimers } from "../time/key-timers.ts";
import type { Cell } from "./cell.ts";
import type { KeyedRows } from "./keyed-rows.ts";

/** When a state of a key is forgotten. A list or map expires as a whole. */
export interface TimeToLive {
  /** Milliseconds after its last write (or read, see `refreshOn`). Above 0. */
  readonly ttlMs: number;
  /**
   * Which clock counts: that of the machine, or event time: from the timestamp of the record or timer
   * that wrote, until the watermark has come `ttlMs` further.
   *
   * @default "processing"
   */
  readonly domain?: TimeDomain;
  /** What begins the time anew. @default "write" */
  readonly refreshOn?: "write" | "read-and-write";
}

const TIME_TO_LIVE = is.options<TimeToLive>({
  ttlMs: required(is.positiveNumber),
  domain: critical(TIME_DOMAIN),
  refreshOn: critical(is.oneOf("write", "read-and-write")),
});

/** @throws {StreamError} `invalid-option` */
export function validTimeToLive(name: string, options: TimeToLive): Required<TimeToLive> {
  validate.argument(`state ${name}: ttl`, options, TIME_TO_LIVE);
  const { ttlMs, domain = "processing", refreshOn = "write" } = options;
  return { ttlMs, domain, refreshOn };
}

/** What cells that expire know of their operator. */
export interface ExpiryHost {
  readonly rows: KeyedRows<unknown>;
  readonly timers: KeyTimers<unknown>;
  /** How far a clock has come: what expires at this time or before is gone. */
  nowMs(domain: TimeDomain): number;
  /** Where what is worked on stands on a clock. */
  touchedAtMs(domain: TimeDomain): number;
}

/**
 * A cell whose value expires. When is in a slot beside it, so a state may get or lose its time to live
 * in a later version. There is at most one timer a cell, not moved when the time begins anew: once it
 * fires it is set again if it came too early. So an expired value is never returned, and none stays.
 */
export class ExpiringCell implements Cell {
  readonly #host: ExpiryHost;
  readonly #slot: number;
  readonly #expirySlot: number;
  readonly #options: Required<TimeToLive>;

  constructor(host: ExpiryHost, slot: number, expirySlot: number, options: Required<TimeToLive>) {
    this.#host = host;
    this.#slot = slot;
    this.#expirySlot = expirySlot;
    this.#options = options;
  }

  get(): unknown {
    const { rows } = this.#host;
    const value = rows.row?.slots[this.#slot];
    if (value === undefined) return undefined;
    if (this.#expiresAtMs <= this.#host.nowMs(this.#options.domain)) {
      this.#empty();
      return undefined;
    }
    if (this.#options.refreshOn === "read-and-write") this.touch();
    return value;
  }

  put(value: unknown): void {
    if (value === undefined) return this.#empty();
    this.#host.rows.put(this.#slot, value);
    this.touch();
  }

  touch(): void {
    const { rows, timers } = this.#host;
    const { domain, ttlMs } = this.#options;
    const atMs = this.#host.touchedAtMs(domain) + ttlMs;
    // A record that comes late does not shorten what an earlier one gave.
    const before = rows.row?.slots[this.#expirySlot] as number | undefined;
    const expiresAtMs = before === undefined ? atMs : Math.max(before, atMs);
    if (expiresAtMs === before) return rows.touch();
    rows.put(this.#expirySlot, expiresAtMs);
    if (!timers.has(this.#namespace)) timers.set(domain, expiresAtMs, this.#namespace);
  }

  /**
   * Called when any expiry timer of the current key fires. Removes the value if it has expired, and
   * otherwise ensures that it has a timer. The timer's namespace does not identify the cell,
   * because a restored timer may come from a version that declared its states in another order.
   */
  expire(): void {
    const { rows, timers } = this.#host;
    const { domain } = this.#options;
    if (rows.row?.slots[this.#expirySlot] === undefined) return;
    const expiresAtMs = this.#expiresAtMs;
    if (expiresAtMs <= this.#host.nowMs(domain)) this.#empty();
    else if (!timers.has(this.#namespace)) timers.set(domain, expiresAtMs, this.#namespace);
  }

  /** Without one, the value was written by a version whose state did not expire. */
  get #expiresAtMs(): number {
    return (this.#host.rows.row?.slots[this.#expirySlot] as number | undefined) ?? Infinity;
  }

  /** Below those of users and windows, which have timers in operators of their own. */
  get #namespace(): number {
    return -1 - this.#slot;
  }

  #empty(): void {
    this.#host.rows.put(this.#slot, undefined);
    this.#host.rows.put(this.#expirySlot, undefined);
  }
}
