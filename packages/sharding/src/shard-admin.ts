import { type BytesLike, scan } from "@quorate/kv";
import { ENVIRONMENT_RULES } from "@quorate/kv/internal";
import { type Clock, systemClock } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { adopt } from "./core/adopt.ts";
import { nextStep } from "./core/balance.ts";
import { drain } from "./core/drain.ts";
import { MAX_CONFLICTS, type Procedure } from "./core/effects.ts";
import { type MoveOutcome, moveRange } from "./core/move.ts";
import type { Key, Ownership } from "./core/ownership.ts";
import { initialize, listRanges, merge, requireNotLost, split } from "./core/ranges.ts";
import { tidy } from "./core/tidy.ts";
import { Directory } from "./directory.ts";
import { execute, type ExecutorOptions } from "./executor.ts";
import { groupOf, GROUPS, type Groups, STEP_TIMEOUT_MS, validateGroups } from "./groups.ts";
import { bytesOf, keyArgument, keyOf, requireUserKey, userKeys } from "./keys.ts";
import { requireNoOverlap } from "./overlap.ts";
import { ShardedKv } from "./sharded-kv.ts";
import { ShardingError, validate } from "./sharding-error.ts";

/** A range of keys, and the group that owns it. */
export interface ShardRange {
  /** The first key. Empty for the first range. */
  readonly start: Uint8Array;
  /** The exclusive end. Empty for the last range. */
  readonly end: Uint8Array;
  readonly group: string;
  /** The number of keys in the range. */
  readonly keys: number;
}

/** Options for `ShardAdmin.move`. */
export interface MoveOptions {
  /** The name of the target group. */
  readonly to: string;
  /**
   * Maximum number of keys copied per second, which limits the load on both stores.
   *
   * @default 10_000
   */
  readonly keysPerSecond?: number;
}

/** The result of `ShardAdmin.tidy`. */
export interface TidyResult {
  /**
   * The copies of ranges that were not deleted, because their move may still be running or because
   * no configured group proves that they are obsolete.
   */
  readonly kept: readonly Omit<ShardRange, "keys">[];
}

/** Maximum number of keys that `balance` lists to find a split point. */
const MAX_LISTED_KEYS = 50_000;
const LISTED_PAGE_KEYS = 1_000;

const MOVE_RULES: OptionRules<MoveOptions> = {
  to: required(is.string),
  keysPerSecond: {
    expected: "a number above 0",
    accepts: (rate) => typeof rate === "number" && rate > 0,
  },
};

/**
 * Creates an admin for a key space. It holds no resources and needs no `stop`.
 *
 * @param options.groups A client for each store, by group name.
 * @throws {ShardingError} `invalid-option`.
 */
export function createShardAdmin(
  options: { readonly groups: Groups },
  dependencies: { readonly clock?: Clock } = {},
): ShardAdmin {
  return new ShardAdmin(options, dependencies);
}

/**
 * Assigns ranges of keys to groups. Any number of admins can run concurrently, and each can crash
 * at any time without losing data.
 *
 * Every method can reject with `invalid-option`, with `unavailable`, or with the `KvError` of a
 * store's client. It is safe to call the method again.
 */
export class ShardAdmin {
  readonly #groups: Groups;
  readonly #clock: Clock;

  constructor(options: { readonly groups: Groups }, dependencies: { readonly clock?: Clock }) {
    // Programs share one options object between the admin and `createShardedKv`.
    const rules = { groups: GROUPS, timeoutMs: is.anything };
    const [{ groups }, { clock = systemClock }] = validate.withDependencies(
      "createShardAdmin",
      options,
      rules,
      dependencies,
      ENVIRONMENT_RULES,
    );
    validateGroups(groups);
    this.#groups = groups;
    this.#clock = clock;
  }

  /**
   * Creates the key space, and assigns all keys to one group. The keys that its store already has
   * become part of the key space. The first call needs every group to be reachable. Later calls do
   * nothing, even if the ranges have moved since.
   *
   * @throws {ShardingError} `invalid-option` if the key space was initialized with another group,
   *   if it would overlap another key space, or if another store shows that this group has lost its data. Of several concurrent calls with
   *   different groups, only one succeeds.
   */
  async initialize(group: string): Promise<void> {
    await requireNoOverlap(this.#groups, groupOf(this.#groups, group));
    await this.#execute(initialize(this.#names, group));
  }

  /**
   * Adds the keys of a store that was filled outside the key space: each is written to the group
   * that serves it, and then deleted from the store. Do not write or delete these keys until a call
   * has resolved. If a call is interrupted, call it again.
   *
   * @returns The number of keys that this call transferred.
   * @throws {ShardingError} `invalid-option` if a key has a lease or already exists with another
   *   value. That key stays where it is.
   */
  async adopt(group: string): Promise<number> {
    groupOf(this.#groups, group);
    const db = new ShardedKv({ groups: this.#groups }, { clock: this.#clock });
    return this.#execute(adopt(group), { route: (transaction) => db.transaction(transaction) });
  }

  /**
   * Returns all ranges in key order, including those that are being moved.
   *
   * @throws {ShardingError} `unavailable` if some keys have no owner among the groups.
   */
  async ranges(): Promise<readonly ShardRange[]> {
    const ranges = await this.#execute(listRanges(this.#names));
    return Promise.all(
      ranges.map(async (range) => {
        const kv = groupOf(this.#groups, range.group);
        const { count } = await kv.range(userKeys(range), { countOnly: true });
        return { ...publicRange(range), keys: count };
      }),
    );
  }

  /**
   * Splits a range so that a new one starts at the key `at`.
   *
   * @returns False if another process changed the range concurrently.
   */
  async split(at: BytesLike): Promise<boolean> {
    const key = keyArgument("at", at);
    if (key !== "") requireUserKey(key);
    return this.#execute(split(await this.#find(key), key));
  }

  /**
   * Joins the range that starts at the key `at` to the range before it. Does nothing if no range
   * starts there.
   *
   * @returns False if another process changed one of the ranges concurrently.
   * @throws {ShardingError} `cross-shard` if the two ranges are in different groups.
   */
  async merge(at: BytesLike): Promise<boolean> {
    const key = keyArgument("at", at);
    const range = await this.#find(key);
    return range.start !== key || key === "" || this.#execute(merge(range));
  }

  /**
   * Moves the range that contains `key` to another group, while it is read and written.
   *
   * The outcome is `moved`, or `given-up` if another process changed the range first.
   *
   * @throws {ShardingError} `invalid-option` if a key in the range has a lease or is too large to
   *   copy, or if the target has keys in the range that were not adopted. `no-space` if the range
   *   does not fit into the target; if the copy filled the target, it is deleted, and the target is
   *   compacted and disarmed. After `unavailable`, the range may be in either group.
   */
  async move(key: BytesLike, options: MoveOptions): Promise<MoveOutcome> {
    const { to, keysPerSecond } = validate.options("move", options, MOVE_RULES);
    groupOf(this.#groups, to);
    const range = await this.#find(keyArgument("key", key));
    if (range.group === to) return { kind: "moved", keys: 0, frozenMs: 0 };
    return this.#execute(moveRange(this.#names, range, to), { keysPerSecond });
  }

  /**
   * Moves all ranges of a group to the others: the largest first, each to the group with the fewest
   * keys that has space. Interrupted moves from or to the group are completed or aborted. Once this
   * resolves, the store can be shut down, provided that no other process moves ranges to it.
   *
   * @throws Same as `move`. The store must then keep running.
   */
  async drain(group: string): Promise<void> {
    groupOf(this.#groups, group);
    if (this.#names.length === 1) {
      throw new ShardingError("invalid-option", `cannot drain ${group}: it is the only group`);
    }
    await this.#execute(requireNotLost(this.#names, group));
    await this.#execute(drain(this.#names, group));
  }

  /**
   * Splits large ranges and moves ranges until the groups have similar numbers of keys. Call it
   * periodically from one process; concurrent calls undo each other's work.
   *
   * @param options.maxKeys Ranges with more keys are split. At least 2; the default is 100,000.
   * @throws Same as `move`.
   */
  async balance(options: { readonly maxKeys?: number } = {}): Promise<void> {
    const rules = { maxKeys: is.number({ min: 2, max: Infinity }) };
    const { maxKeys = 100_000 } = validate.options("balance", options, rules);
    for (let conflicts = 0; conflicts <= MAX_CONFLICTS;) {
      const step = nextStep(await this.ranges(), this.#names, maxKeys);
      if (!step) return;
      const isDone =
        step.kind === "move"
          ? (await this.move(step.range.start, { to: step.to })).kind === "moved"
          : await this.#splitInHalf(step.range);
      conflicts = isDone ? 0 : conflicts + 1;
    }
    throw new ShardingError(
      "unavailable",
      "cannot balance: other processes keep changing the ranges",
    );
  }

  /**
   * Completes decided moves, and deletes the copies that interrupted moves left behind. A copy is
   * deleted only if another group proves that it is obsolete. If a store is unreachable, the others
   * are tidied before the call rejects.
   *
   * @param options.abortMoves Also aborts undecided moves. A running move cannot be distinguished
   *   from a crashed one, so it is aborted too. The default is false.
   */
  async tidy(options: { readonly abortMoves?: boolean } = {}): Promise<TidyResult> {
    const { abortMoves = false } = validate.options("tidy", options, { abortMoves: is.boolean });
    const kept = await this.#execute(tidy(this.#names, abortMoves));
    return { kept: kept.map(publicRange) };
  }

  async #splitInHalf({ start, end, group, keys }: ShardRange): Promise<boolean> {
    const range = userKeys({ start: keyOf(start), end: keyOf(end) });
    const middle = Math.min(MAX_LISTED_KEYS, Math.ceil(keys / 2));
    const pageKeys = Math.min(middle + 1, LISTED_PAGE_KEYS);
    const pages = { keysOnly: true, pageKeys, revision: "latest" } as const;
    let listed = 0;
    for await (const { key } of scan(groupOf(this.#groups, group), range, pages)) {
      if (listed++ === middle) return this.split(key);
    }
    return false;
  }

  get #names(): string[] {
    return Object.keys(this.#groups);
  }

  #execute<Result>(
    procedure: Procedure<Result>,
    options?: Partial<ExecutorOptions>,
  ): Promise<Result> {
    return execute(procedure, { groups: this.#groups, clock: this.#clock, ...options });
  }

  /** Finds the range that contains `key`, without a cache. */
  #find(key: Key): Promise<Ownership> {
    return new Directory(this.#groups, this.#clock).find(key, this.#clock.now() + STEP_TIMEOUT_MS);
  }
}

function publicRange({ start, end, group }: Ownership): Omit<ShardRange, "keys"> {
  return { start: bytesOf(start), end: bytesOf(end), group };
}
