import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { checkFunction } from "../../base/check-function.ts";
import { TIME_DOMAIN } from "../../base/check-values.ts";
import { validate } from "../../base/stream-error.ts";
import { rejectingPromises } from "../../base/check-results.ts";
import type { CoProcessFactory } from "../operators/co-process.ts";
import type { ProcessContext } from "../operators/function-operator.ts";
import type { Key } from "../state/key-groups.ts";
import type { BufferState, OperatorStates } from "../state/states.ts";
import type { TimeToLive } from "../state/time-to-live.ts";
import { PairEmitter } from "./pair-emitter.ts";

/** Selects the records that one side of `tableJoin` stores for later matches. */
export interface TableJoinSide {
  /**
   * - `"all"` stores every record.
   * - `"last"` stores only the newest record of each key, as in a table with a primary key. A
   *   record with an older event time than the stored one is ignored.
   *
   * @default "all"
   */
  readonly keep?: "all" | "last";
  /**
   * The lifetime of each stored record. Records expire one by one, even if their key stays busy.
   *
   * @default records never expire
   */
  readonly ttl?: Pick<TimeToLive, "ttlMs" | "domain">;
}

/** Options for `tableJoin`. */
export interface TableJoinOptions {
  /** The stream on which `tableJoin` is called. @default all records are stored forever */
  readonly left?: TableJoinSide;
  /** The stream that is passed to `tableJoin`. @default all records are stored forever */
  readonly right?: TableJoinSide;
}

const SIDE = is.options<TableJoinSide>({
  keep: is.oneOf("all", "last"),
  ttl: is.options<NonNullable<TableJoinSide["ttl"]>>({
    ttlMs: required(is.positiveNumber),
    domain: TIME_DOMAIN,
  }),
});

const RULES: OptionRules<TableJoinOptions> = {
  left: SIDE,
  right: SIDE,
};

/**
 * Number of times per lifetime that a key's expired records are removed. Each removal reads the
 * whole list, so one per record would take quadratic time.
 */
const SWEEPS_PER_TTL = 4;

interface StoredRecord<T> {
  readonly value: T;
  readonly timestampMs: number;
  /** Absent if the side had no time to live when the record was stored. */
  readonly expiresAtMs?: number;
}

/**
 * Joins each record with the stored records of the other side, and then stores it. A result has the
 * later timestamp of its pair, so that it does not depend on which record arrived first.
 *
 * Modeled on Flink's regular inner join, without retractions.
 */
export function tableJoin<K extends Key, Left, Right, Out>(
  join: (left: Left, right: Right) => Out,
  options: TableJoinOptions,
): CoProcessFactory<K, Left, Right, Out> {
  checkFunction("the function of tableJoin", join);
  join = rejectingPromises("the function of tableJoin", join);
  const sides = validate.options("tableJoin", options, RULES);
  return (context) => {
    const lefts = new Table<Left>(context, "left records", sides.left);
    const rights = new Table<Right>(context, "right records", sides.right);
    return {
      onLeft(left, timestampMs) {
        if (lefts.isOutdated(timestampMs)) return;
        const pairs = new PairEmitter(context);
        for (const right of rights.records()) {
          pairs.emit(join, left, rights.expose(right), Math.max(timestampMs, right.timestampMs));
        }
        lefts.add(left, timestampMs);
        pairs.throwIfFailed();
      },
      onRight(right, timestampMs) {
        if (rights.isOutdated(timestampMs)) return;
        const pairs = new PairEmitter(context);
        for (const left of lefts.records()) {
          pairs.emit(join, lefts.expose(left), right, Math.max(timestampMs, left.timestampMs));
        }
        rights.add(right, timestampMs);
        pairs.throwIfFailed();
      },
      onTimer() {
        lefts.removeExpired();
        rights.removeExpired();
      },
    };
  };
}

/** One side's records for the current key, in arrival order. */
class Table<T> {
  readonly #context: ProcessContext<Key, never>;
  readonly #list: BufferState<StoredRecord<T>>;
  readonly #keepsLast: boolean;
  readonly #ttl: Required<NonNullable<TableJoinSide["ttl"]>> | undefined;

  constructor(context: ProcessContext<Key, never>, name: string, side: TableJoinSide = {}) {
    const { keep, ttl } = side;
    this.#context = context;
    const state = context.state as OperatorStates;
    this.#list = state.buffer(name);
    this.#keepsLast = keep === "last";
    this.#ttl = ttl && { ttlMs: ttl.ttlMs, domain: ttl.domain ?? "processing" };
    if (this.#ttl) state.declareExpiry(name, this.#ttl.domain);
  }

  /** Returns the records that have not expired. */
  records(): StoredRecord<T>[] {
    const stored = this.#list.get() ?? [];
    if (!this.#ttl) return stored;
    const { watermarkMs, processingTimeMs } = this.#context;
    const nowMs = this.#ttl.domain === "event" ? watermarkMs : processingTimeMs;
    return stored.filter(({ expiresAtMs }) => expiresAtMs === undefined || expiresAtMs > nowMs);
  }

  /** Returns a record's value for the user's function, which may modify it. */
  expose(record: StoredRecord<T>): T {
    return this.#list.expose(record).value;
  }

  /** Whether a record with this timestamp has already been replaced. */
  isOutdated(timestampMs: number): boolean {
    return this.#keepsLast && this.records().some((stored) => stored.timestampMs > timestampMs);
  }

  add(value: T, timestampMs: number): void {
    let record: StoredRecord<T> = { value, timestampMs };
    if (this.#ttl) {
      const { ttlMs, domain } = this.#ttl;
      const startMs = domain === "event" ? timestampMs : this.#context.processingTimeMs;
      const expiresAtMs = startMs + ttlMs;
      const sweepMs = Math.ceil(ttlMs / SWEEPS_PER_TTL);
      this.#context.setTimer(domain, Math.ceil(expiresAtMs / sweepMs) * sweepMs);
      record = { value, timestampMs, expiresAtMs };
    }
    const stored = (!this.#keepsLast && this.#list.get()) || [];
    stored.push(record);
    this.#list.set(stored);
  }

  removeExpired(): void {
    if (!this.#ttl) return;
    const live = this.records();
    if (live.length === (this.#list.get()?.length ?? 0)) return;
    if (live.length > 0) this.#list.set(live);
    else this.#list.clear();
  }
}
