import { is, required } from "@quorate/runtime/options/internal";
import { TIME_DOMAIN } from "../../base/check-values.ts";
import { validate } from "../../base/stream-error.ts";
import type { TimeDomain } from "./key-timer.ts";
import type { KeyTimers } from "./key-timers.ts";
import type { Cell } from "./cell.ts";
import type { KeyedRows } from "./keyed-rows.ts";

/** Controls when a key's state expires. A list or map expires as a whole. */
export interface TimeToLive {
  /** Lifetime after the last write (or read, see `refreshOn`), in ms. Must be greater than 0. */
  readonly ttlMs: number;
  /**
   * The clock to use: the machine's clock or event time. In event time, state expires when the
   * watermark is `ttlMs` past the timestamp of the record or timer that wrote it. A restore fails
   * with `incompatible-state` if the checkpoint was written with the other clock.
   *
   * @default "processing"
   */
  readonly domain?: TimeDomain;
  /** The kinds of access that restart the lifetime. @default "write" */
  readonly refreshOn?: "write" | "read-and-write";
}

const TIME_TO_LIVE = is.options<TimeToLive>({
  ttlMs: required(is.positiveNumber),
  domain: TIME_DOMAIN,
  refreshOn: is.oneOf("write", "read-and-write"),
});

/** @throws {StreamError} `invalid-option` */
export function validTimeToLive(name: string, options: TimeToLive): Required<TimeToLive> {
  validate.argument(`state ${name}: ttl`, options, TIME_TO_LIVE);
  const { ttlMs, domain = "processing", refreshOn = "write" } = options;
  return { ttlMs, domain, refreshOn };
}

/** The parts of an operator that expiring cells use. */
export interface ExpiryHost {
  readonly rows: KeyedRows<unknown>;
  readonly timers: KeyTimers<unknown>;
  /** The current time. State that expires at or before this time is gone. */
  nowMs(domain: TimeDomain): number;
  /** The time of the current record or timer, from which a lifetime is measured. */
  touchedAtMs(domain: TimeDomain): number;
}

/**
 * A cell whose value expires. The expiry time has its own slot, so a later version of the program
 * can add or remove the time to live.
 *
 * Each cell has at most one timer. A refresh does not move it; instead, a timer that fires too
 * early is set again. Reads check the expiry time too, so an expired value is never returned.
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
      this.#clear();
      return undefined;
    }
    if (this.#options.refreshOn === "read-and-write") this.touch();
    return value;
  }

  put(value: unknown): void {
    if (value === undefined) return this.#clear();
    this.#host.rows.put(this.#slot, value);
    this.touch();
  }

  touch(): void {
    const { rows, timers } = this.#host;
    const { domain, ttlMs } = this.#options;
    const atMs = this.#host.touchedAtMs(domain) + ttlMs;
    // An out-of-order record must not shorten the lifetime.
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
    if (expiresAtMs <= this.#host.nowMs(domain)) this.#clear();
    else if (!timers.has(this.#namespace)) timers.set(domain, expiresAtMs, this.#namespace);
  }

  /** A value that was written without a time to live has no expiry time. */
  get #expiresAtMs(): number {
    return (this.#host.rows.row?.slots[this.#expirySlot] as number | undefined) ?? Infinity;
  }

  /** Negative, so that it differs from namespace 0 of the user's timers. */
  get #namespace(): number {
    return -1 - this.#slot;
  }

  #clear(): void {
    this.#host.rows.put(this.#slot, undefined);
    this.#host.rows.put(this.#expirySlot, undefined);
  }
}

/** Ends the name of the slot that holds the expiry time of a state. Checkpoints store it. */
export const EXPIRY_SUFFIX = ": expires at";
