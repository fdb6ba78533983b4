import { type BytesLike, put, remove } from "@quorate/kv";
import { type Clock, systemClock, timeOrderedId } from "@quorate/runtime";
import { adopt } from "./adopt.ts";
import { nextStep } from "./balance.ts";
import { GivenUp } from "./copy.ts";
import { activate, type Answer, Directory } from "./directory.ts";
import { discard } from "./discard.ts";
import {
  create,
  type Groups,
  groupOf,
  type OwnedRange,
  type Place,
  saidBy,
  saying,
  swap,
} from "./groups.ts";
import { type MoveOptions, type MoveOutcome, moveRange } from "./move.ts";
import {
  bytesOf,
  CREATED,
  encodeOwnership,
  type Key,
  keyOf,
  keysBetween,
  type Ownership,
  ownershipKey,
} from "./ownership.ts";
import { ShardingError } from "./sharding-error.ts";

/** A range of keys that a group serves. */
export interface ShardRange {
  /** Its first key; empty for the first range. */
  readonly start: Uint8Array;
  /** The first key behind it; empty for the last range. */
  readonly end: Uint8Array;
  readonly group: string;
  readonly keys: number;
}

const TIMEOUT_MS = 10_000;
/** Keys that are read at once to find the middle of a range. */
const MAX_LISTED = 50_000;

export function createShardAdmin(
  options: { readonly groups: Groups },
  dependencies: { readonly clock?: Clock } = {},
): ShardAdmin {
  return new ShardAdmin(options, dependencies);
}

/** Says which group has which keys. Any number of these may work at once, and each may die at any time. */
export class ShardAdmin {
  readonly #groups: Groups;
  readonly #clock: Clock;

  constructor(
    { groups }: { readonly groups: Groups },
    { clock = systemClock }: { readonly clock?: Clock },
  ) {
    this.#groups = groups;
    this.#clock = clock;
  }

  /**
   * Gives all keys to one group, with those that its store has already. Once for each key space; again it does nothing,
   * also when the keys have moved since.
   *
   * @throws {ShardingError} `invalid-option`, when another group has keys.
   */
  async found(group: string): Promise<void> {
    const place = this.#at(group);
    const said = await this.#said();
    if (said.some((each) => each.group !== group)) {
      // What was its own may have moved there since.
      const own = await place.group.range({ key: CREATED, rangeEnd: "" }, { countOnly: true });
      if (own.count > 0) return;
      throw new ShardingError("invalid-option", "another group has keys already");
    }
    if (said.length > 0) return;
    const onlyFirst = async (isFirst: boolean): Promise<boolean> => {
      if (!isFirst) throw new GivenUp();
      return true;
    };
    await create(place, "", serving(""), onlyFirst).catch((error: unknown) => {
      if (!(error instanceof GivenUp)) throw error; // somebody else has done it in this moment
    });
  }

  /**
   * Takes over a store that was filled by itself: its keys move to the groups that serve them. Only this key space may
   * write to it meanwhile. A call that was broken off is made again.
   *
   * @returns how many keys moved
   * @throws {ShardingError} `invalid-option` for a key that is there already with another value; `unavailable`.
   */
  async adopt(group: string): Promise<number> {
    return adopt(this.#groups, group, this.#clock);
  }

  /** All ranges, in the order of their keys. @throws {KvError} `unavailable`. */
  async ranges(): Promise<readonly ShardRange[]> {
    const served = (await this.#said()).filter(({ state }) => state === "serving");
    const sorted = served.toSorted((a, b) => (a.start < b.start ? -1 : 1));
    return Promise.all(
      sorted.map(async ({ start, end, group }) => {
        const count = { countOnly: true };
        const { count: keys } = await this.#groups[group]!.range(keysBetween(start, end), count);
        return { start: bytesOf(start), end: bytesOf(end), group, keys };
      }),
    );
  }

  /** Has a range begin at the key; false when somebody else has changed the range meanwhile. */
  async split(at: BytesLike): Promise<boolean> {
    const key = keyOf(at);
    const { group, start, end, record } = await this.#find(key);
    if (start === key) return true;
    const second = put(ownershipKey(key), encodeOwnership(serving(end)));
    return (await swap(this.#at(group), start, [record, serving(key)], [second])) !== undefined;
  }

  /**
   * Joins the range that begins at the key to the one before it; false as `split`.
   *
   * @throws {ShardingError} `cross-shard` when these are of two groups: move one first.
   */
  async merge(at: BytesLike): Promise<boolean> {
    const key = keyOf(at);
    const second = await this.#find(key);
    if (second.start !== key || key === "") return true;
    const said = await saidBy(groupOf(this.#groups, second.group));
    const first = said.find(({ state, end }) => state === "serving" && end === key);
    if (!first) {
      throw new ShardingError("cross-shard", "the range before it is another group's: move one");
    }
    const joined = encodeOwnership(serving(second.end));
    const outcome = await groupOf(this.#groups, second.group).transaction({
      compares: [saying(first.start, first.record), second.guard],
      success: [put(ownershipKey(first.start), joined), remove(ownershipKey(key))],
      failure: [],
    });
    return outcome.kind === "committed" && outcome.result.succeeded;
  }

  /**
   * Moves the range that has the key to another group, while it is read and written.
   *
   * @throws as `moveRange`.
   */
  async move(key: BytesLike, options: MoveOptions): Promise<MoveOutcome> {
    const { to, keysPerSecond = 1 } = options;
    if (!(keysPerSecond > 0)) {
      throw new ShardingError("invalid-option", "keysPerSecond must be above 0");
    }
    const range = await this.#find(keyOf(key));
    if (range.group === to) return { kind: "moved", keys: 0, frozenMs: 0 };
    return moveRange(this.#groups, range, options, this.#clock);
  }

  /** Moves all ranges of a group to the others, the largest first, each to whoever has the fewest keys. */
  async drain(group: string): Promise<void> {
    const others = Object.keys(this.#groups).filter((name) => name !== group);
    if (others.length === 0) throw new ShardingError("invalid-option", "there is no other group");
    for (;;) {
      const ranges = await this.ranges();
      const keysOf = (name: string): number =>
        ranges.filter((range) => range.group === name).reduce((sum, { keys }) => sum + keys, 0);
      const [largest] = ranges
        .filter((range) => range.group === group)
        .toSorted((a, b) => b.keys - a.keys);
      if (!largest) return;
      const [to] = others.toSorted((a, b) => keysOf(a) - keysOf(b));
      await this.move(largest.start, { to: to! });
    }
  }

  /**
   * Makes the groups' shares more equal: splits ranges of more than `maxKeys`, and moves some, until nothing more is
   * worth it. To be called now and then, by one process: two would undo each other's work.
   *
   * @throws as `move`.
   */
  async balance({ maxKeys = 100_000 }: { readonly maxKeys?: number } = {}): Promise<void> {
    if (!(maxKeys >= 2)) throw new ShardingError("invalid-option", "maxKeys must be 2 or more");
    for (;;) {
      const step = nextStep(await this.ranges(), Object.keys(this.#groups), maxKeys);
      if (!step) return;
      const { start, end, group, keys } = step.range;
      if (step.kind === "move") {
        await this.move(start, { to: step.to });
        continue;
      }
      const half = { keysOnly: true, limit: Math.min(MAX_LISTED, Math.ceil(keys / 2)) + 1 };
      const span = keysBetween(keyOf(start), keyOf(end));
      const { kvs } = await groupOf(this.#groups, group).range(span, half);
      const middle = kvs.at(-1);
      if (middle) await this.split(middle.key);
    }
  }

  /**
   * Removes what moves have left behind whose process has died.
   *
   * @param endsMoves whether moves that may still be under way are given up, since nobody can tell them from others
   * @throws as `ranges`.
   */
  async tidy({ endsMoves = false }: { readonly endsMoves?: boolean } = {}): Promise<void> {
    const said = await this.#said();
    // A move says so at its source before it does at its target: what was begun is in a second look.
    const later = await this.#said();
    for (const { state, group, start, end, id, to, record } of said) {
      const own = this.#at(group);
      if (state === "moved") await activate(this.#at(to!), start, end, id);
      if (state === "serving" || state === "frozen") continue;
      const source = later.find((each) => each.id === id && each.group !== group);
      if (state === "importing" && source) {
        if (!endsMoves || source.state === "moved") continue;
        const at = this.#at(source.group);
        if ((await swap(at, source.start, [source.record, serving(source.end)])) === undefined)
          continue;
      }
      await discard(own, start, record);
    }
  }

  #at(group: string): Place {
    return { group: groupOf(this.#groups, group), clock: this.#clock };
  }

  /** As it is now: nothing that was known before is gone by. */
  #find(key: Key): Promise<OwnedRange> {
    const directory = new Directory(this.#groups, this.#clock);
    return directory.find(key, this.#clock.now() + TIMEOUT_MS);
  }

  async #said(): Promise<readonly Answer[]> {
    const all = Object.entries(this.#groups).map(async ([group, kv]) =>
      (await saidBy(kv)).map((said) => ({ ...said, group })),
    );
    return (await Promise.all(all)).flat();
  }
}

function serving(end: Key): Ownership {
  return { state: "serving", end, id: timeOrderedId() };
}
