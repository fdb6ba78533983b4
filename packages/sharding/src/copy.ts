import {
  ALL_KEYS,
  type Compare,
  type Delete,
  type KvWatch,
  type Put,
  put,
  remove,
  type RangeResult,
  KvError,
} from "@quorate/kv";
import { type Clock, pause } from "@quorate/runtime";
import { discard } from "./discard.ts";
import {
  create,
  type GroupKv,
  LAST_KEY,
  MAX_OPERATIONS,
  type Place,
  saidBy,
  swap,
  written,
} from "./groups.ts";
import {
  after,
  areApart,
  encodeOwnership,
  type Extent,
  FIRST,
  isWithin,
  type Key,
  keyOf,
  keysBetween,
  type Ownership,
} from "./ownership.ts";
import { ShardingError } from "./sharding-error.ts";

/** Somebody else has done something to the range. */
export class GivenUp extends Error {}

type Change = Put | Delete;

const MAX_BYTES = 1_000_000;
/** Writes that are under way at once. */
const WINDOW = 4;
/** Pages are small, since the stores answer nobody else meanwhile, and grow where these are too far away for the pace. */
const MIN_PAGE_KEYS = MAX_OPERATIONS;
const MAX_PAGE_KEYS = 1_000;
/** Changes that go with each key of a page at most, so that the pages get on however much is written. */
const CHANGES_A_KEY = WINDOW - 1;

/** What a move writes into the other group, as long as that says that it imports the range for this move. */
export class Copy {
  readonly #target: GroupKv;
  readonly #start: Key;
  readonly #importing: Ownership;
  readonly #clock: Clock;
  #source: GroupKv | undefined;
  #changes: KvWatch | undefined;
  /** What they have told since the last look. */
  #news = new Map<Key, Change>();
  /** What is to be written of that. */
  readonly #due = new Map<Key, Change>();
  /** The revision up to which they have told all. */
  #told = 0;
  /** Fewer where values are large. */
  #fittingKeys = MAX_PAGE_KEYS;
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
    // All keys: what the move itself writes is among them, and shows how far the changes have been told.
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
    const said = await saidBy(target.group);
    // If the range is still its own now, what was found is of moves that can no longer decide. Otherwise it may be a newer
    // one's, with all keys in it.
    const asked = { compares: [claim], success: [], failure: [] };
    if (!(await this.#source!.read(asked)).succeeded) throw new GivenUp();
    for (const { start, end, state, record } of said) {
      if (areApart({ start, end }, own) || record === encodeOwnership(this.#importing)) continue;
      if (state === "serving" || state === "frozen") throw new GivenUp();
      if (!(await discard(target, start, record))) return false;
    }
    return true;
  }

  /**
   * Copies the range page by page, each with changes to the pages before it: so few are left for the end. Resolves with
   * how many keys it read.
   */
  async all(keysPerSecond: number): Promise<number> {
    this.#listening = this.#listen();
    const beganMs = this.#clock.now();
    // Keys behind the last one come as changes. Pages would never reach the end of keys that rise faster than they go.
    const [last] = (await this.#source!.range(this.#keys, { ...LAST_KEY, keysOnly: true })).kvs;
    if (!last) return 0;
    const end = after(last.key);
    let [keys, writing] = [0, Promise.resolve()];
    for (let start = this.#start; start !== end;) {
      const lateMs = this.#clock.now() - beganMs - (1_000 * keys) / keysPerSecond;
      if (lateMs < 0) await pause(this.#clock, -lateMs, []);
      const owed = lateMs > 0 ? Math.floor((lateMs * keysPerSecond) / 1_000) : 0;
      const limit = Math.min(Math.max(owed, MIN_PAGE_KEYS), MAX_PAGE_KEYS);
      const { kvs, more } = await this.#page({ start, end }, limit);
      start = more ? after(kvs.at(-1)!.key) : end;
      await writing;
      this.#takeNews({ start, end });
      const unchanged = kvs.filter(({ key }) => !this.#due.has(keyOf(key)));
      const page = unchanged.map(({ key, value }) => put(key, value));
      writing = this.#write([...page, ...this.#takeDue(CHANGES_A_KEY * limit)]);
      writing.catch(() => {}); // it is awaited when the next page is there
      keys += kvs.length;
    }
    await writing;
    return keys;
  }

  /** Writes what has changed since, up to this revision at least: of each key what it was last. */
  async follow(revision: number): Promise<void> {
    // Not until nothing is left: while others go on writing, there is always something.
    for (let isThrough = false; !isThrough;) {
      isThrough = this.#told >= revision;
      this.#takeNews();
      await this.#write(this.#takeDue(Infinity));
      if (this.#news.size === 0 && this.#told < revision && !this.#failure) await this.#more();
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
          this.#news.set(key, kind === "put" ? put(kv.key, kv.value) : remove(kv.key));
        }
        if (!isFragment) this.#told = revision;
        this.#heard();
      }
    } catch (error) {
      this.#failure = error as Error;
      this.#heard();
    }
  }

  async #page({ start, end }: Extent, most: number): Promise<RangeResult> {
    for (;;) {
      const limit = Math.min(most, this.#fittingKeys);
      try {
        return await this.#source!.range(keysBetween(start, end), { limit });
      } catch (error) {
        const isTooLarge = error instanceof KvError && error.code === "result-too-large";
        if (!isTooLarge || limit === 1) throw error;
        this.#fittingKeys = Math.ceil(limit / 4);
      }
    }
  }

  /** @param unread keys of pages that are not asked for yet, which will have what was told of them so far */
  #takeNews(unread?: Extent): void {
    if (this.#failure) throw this.#failure;
    for (const [key, change] of this.#news) {
      if (!unread || !isWithin(key, unread.start, unread.end)) this.#due.set(key, change);
    }
    this.#news = new Map();
  }

  #takeDue(most: number): Change[] {
    const taken: Change[] = [];
    for (const [key, change] of this.#due) {
      if (taken.length === most) break;
      taken.push(change);
      this.#due.delete(key);
    }
    return taken;
  }

  #more(): Promise<void> {
    return new Promise((resolve) => (this.#heard = resolve));
  }

  get #keys() {
    return keysBetween(this.#start, this.#importing.end);
  }

  /** In any order: no two are of one key, and the call before is over. @throws {GivenUp}. */
  async #write(changes: readonly Change[]): Promise<void> {
    const record = encodeOwnership(this.#importing);
    const left = parts(changes);
    const writer = async (): Promise<void> => {
      for (const part of left) {
        if (!(await written(this.#target, this.#start, record, part))) throw new GivenUp();
      }
    };
    await Promise.all(Array.from({ length: WINDOW }, writer));
  }
}

function* parts(changes: readonly Change[]): Generator<readonly Change[]> {
  let [part, bytes] = [[] as Change[], 0];
  for (const change of changes) {
    const size = change.key.length + (change.kind === "put" ? change.value.length : 0);
    if (part.length === MAX_OPERATIONS || bytes + size > MAX_BYTES) {
      yield part;
      [part, bytes] = [[], 0];
    }
    part.push(change);
    bytes += size;
  }
  if (part.length > 0) yield part;
}
