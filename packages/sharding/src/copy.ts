import {
  ALL_KEYS,
  type Compare,
  type KvWatch,
  type Operation,
  put,
  remove,
  scan,
  utf8,
} from "@quorate/kv";
import { type Clock, pause, timeOrderedId } from "@quorate/runtime";
import { create, type GroupKv, MAX_OPERATIONS, type Place, swap, written } from "./groups.ts";
import {
  areApart,
  decodeOwnership,
  encodeOwnership,
  FIRST,
  isWithin,
  type Key,
  keyOf,
  keysBetween,
  type Ownership,
  ownershipsUpTo,
  startOf,
} from "./ownership.ts";
import { ShardingError } from "./sharding-error.ts";

/** Somebody else has done something to the range. */
export class GivenUp extends Error {}

const MAX_BYTES = 1_000_000;
/** Writes that are under way at once. */
const WINDOW = 4;
/** Keys that are read or deleted at once: the store answers nobody else meanwhile. */
const PAGE_KEYS = 200;

/** What a move writes into the other group, as long as that says that it imports the range for this move. */
export class Copy {
  readonly #target: GroupKv;
  readonly #start: Key;
  readonly #importing: Ownership;
  readonly #clock: Clock;
  #source: GroupKv | undefined;
  #changes: KvWatch | undefined;
  /** What is not written yet of what the changes tell. */
  readonly #changed = new Map<Key, Operation>();
  /** The revision up to which they have told all. */
  #told = 0;
  #failure: Error | undefined;
  #listening: Promise<void> | undefined;
  #heard: () => void = () => {};

  constructor(target: GroupKv, start: Key, importing: Ownership, clock: Clock) {
    this.#target = target;
    this.#start = start;
    this.#importing = importing;
    this.#clock = clock;
  }

  /**
   * Makes room: what the target has of the range is left from moves that are over.
   *
   * @param claim holds as long as the range is this move's
   * @param revision from which on it is
   * @throws {GivenUp}.
   */
  async begin(source: GroupKv, claim: Compare, revision: number): Promise<void> {
    this.#source = source;
    // All keys: the range's own record is among them, and shows how far the changes have been told.
    this.#changes = source.watch(ALL_KEYS, { startRevision: revision + 1 });
    const target = { group: this.#target, clock: this.#clock };
    await create(target, this.#start, this.#importing, () => this.#makeRoom(target, claim));
    const { count } = await this.#target.range(this.#keys, { countOnly: true });
    if (count === 0) return;
    await swap(target, this.#start, [this.#importing, undefined]);
    const message = `the group it is to move to has ${count} keys of others in the range`;
    throw new ShardingError("invalid-option", message);
  }

  /** False when somebody else has been at what is in the way: it may still be there. */
  async #makeRoom(target: Place, claim: Compare): Promise<boolean> {
    const own = { start: this.#start, end: this.#importing.end };
    const { kvs } = await target.group.range(ownershipsUpTo());
    // If the range is still its own now, what was found is of moves that can no longer decide. Otherwise it may be a newer
    // one's, with all keys in it.
    const asked = { compares: [claim], success: [], failure: [] };
    if (!(await this.#source!.read(asked)).succeeded) throw new GivenUp();
    for (const { key, value } of kvs) {
      const [start, record] = [startOf(key), utf8(value)];
      const { end, state } = decodeOwnership(record);
      if (areApart({ start, end }, own) || record === encodeOwnership(this.#importing)) continue;
      if (state === "serving" || state === "frozen") throw new GivenUp();
      if (!(await discard(target, start, record))) return false;
    }
    return true;
  }

  /** Copies the range as it is, page by page. Resolves with how many keys it had. */
  async all(keysPerSecond: number): Promise<number> {
    const beganMs = this.#clock.now();
    const writing = new Set<Promise<void>>();
    let [part, bytes, keys] = [[] as Operation[], 0, 0];
    const write = async (): Promise<void> => {
      const one = this.#write(part);
      writing.add(one);
      void one.then(
        () => writing.delete(one),
        () => {},
      );
      [part, bytes] = [[], 0];
      if (writing.size >= WINDOW) await Promise.race(writing);
      const aheadMs = beganMs + (1_000 * keys) / keysPerSecond - this.#clock.now();
      if (aheadMs > 0) await pause(this.#clock, aheadMs, []);
    };
    for await (const { key, value } of scan(this.#source!, this.#keys, { pageKeys: PAGE_KEYS })) {
      const size = key.length + value.length;
      if (part.length === MAX_OPERATIONS || bytes + size > MAX_BYTES) await write();
      part.push(put(key, value));
      [bytes, keys] = [bytes + size, keys + 1];
    }
    await write();
    await Promise.all(writing);
    return keys;
  }

  /** Writes what has changed since, up to this revision at least: of each key what it was last. */
  async follow(revision: number): Promise<void> {
    this.#listening ??= this.#listen();
    // Not until nothing is left: while others go on writing, there is always something.
    for (let isThrough = false; !isThrough;) {
      if (this.#failure) throw this.#failure;
      isThrough = this.#told >= revision;
      const changed = [...this.#changed.values()];
      this.#changed.clear();
      const left = parts(changed);
      const writer = async (): Promise<void> => {
        for (const part of left) await this.#write(part);
      };
      await Promise.all(Array.from({ length: WINDOW }, writer));
      if (this.#changed.size === 0 && this.#told < revision) await this.#news();
    }
  }

  /** Leaves nothing of it in the target. */
  async drop(): Promise<void> {
    const target = { group: this.#target, clock: this.#clock };
    await discard(target, this.#start, encodeOwnership(this.#importing));
  }

  async end(): Promise<void> {
    await this.#changes?.return?.();
    await this.#listening;
  }

  async #listen(): Promise<void> {
    const { end } = this.#importing;
    try {
      for await (const { revision, events, isFragment } of this.#changes!) {
        for (const { kind, kv } of events) {
          const key = keyOf(kv.key);
          if (!isWithin(key, this.#start || FIRST, end)) continue;
          this.#changed.set(key, kind === "put" ? put(kv.key, kv.value) : remove(kv.key));
        }
        if (!isFragment) this.#told = revision;
        this.#heard();
      }
    } catch (error) {
      this.#failure = error as Error;
      this.#heard();
    }
  }

  #news(): Promise<void> {
    return new Promise((resolve) => (this.#heard = resolve));
  }

  get #keys() {
    return keysBetween(this.#start, this.#importing.end);
  }

  /** @throws {GivenUp}. */
  async #write(part: readonly Operation[]): Promise<void> {
    const record = encodeOwnership(this.#importing);
    if (!(await written(this.#target, this.#start, record, part))) throw new GivenUp();
  }
}

function* parts(operations: readonly Operation[]): Generator<readonly Operation[]> {
  let [part, bytes] = [[] as Operation[], 0];
  for (const operation of operations) {
    const size = operation.kind === "put" ? operation.value.length : 0;
    if (part.length === MAX_OPERATIONS || bytes + size > MAX_BYTES) {
      yield part;
      [part, bytes] = [[], 0];
    }
    part.push(operation);
    bytes += size;
  }
  if (part.length > 0) yield part;
}

/**
 * Removes what a group has of a range that it does not serve, unless it says something else of it by now. Resolves with
 * whether it is surely gone.
 */
export async function discard(place: Place, start: Key, record: string): Promise<boolean> {
  const { end } = decodeOwnership(record);
  // First of all, so that no write of a move comes in between.
  const dropped: Ownership = { state: "dropped", end, id: timeOrderedId() };
  if ((await swap(place, start, [record, dropped])) === undefined) return false;
  await purge(place.group, start, end, encodeOwnership(dropped));
  return (await swap(place, start, [dropped, undefined])) !== undefined;
}

/** Deletes all keys of a range, as long as the group says so of it: some at a time, since others wait meanwhile. */
async function purge(group: GroupKv, start: Key, end: Key, record: string): Promise<void> {
  for (;;) {
    const page = { limit: PAGE_KEYS, keysOnly: true };
    const { kvs, more } = await group.range(keysBetween(start, end), page);
    if (kvs.length === 0) return;
    // The last one of a page goes with the next.
    const upTo = more ? keyOf(kvs.at(-1)!.key) : end;
    if (!(await written(group, start, record, [remove(keysBetween(start, upTo))]))) return;
  }
}
