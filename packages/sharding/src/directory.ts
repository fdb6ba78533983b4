import { modRevision } from "@quorate/kv";
import { type Clock, pause, timeOrderedId } from "@quorate/runtime";
import {
  type Groups,
  groupOf,
  LAST_KEY,
  type OwnedRange,
  type Place,
  type Said,
  saidIn,
  swap,
} from "./groups.ts";
import { areApart, isWithin, type Key, ownershipKey, ownershipsUpTo } from "./ownership.ts";
import { ShardingError } from "./sharding-error.ts";

/** What is said of a range, and by whom. */
export type Answer = Said & Pick<OwnedRange, "group">;

const RETRY_MS = 10;
/** A move that has frozen a range for so long is taken for dead, and given up. */
const FROZEN_MS = 1_000;

/**
 * Who serves which keys, as this process knows it. It may be old: each call compares it with what the group says, and
 * `renew` has the groups asked again. What a move has left behind when it died is ended here, by whoever needs the keys.
 */
export class Directory {
  readonly groups: Groups;
  readonly #clock: Clock;
  /** Rising, and apart from each other. */
  #ranges: OwnedRange[] = [];
  readonly #renewed = new WeakMap<OwnedRange, Promise<unknown>>();
  /** By the record of a frozen range: when it was first seen. */
  readonly #frozen = new Map<string, number>();

  constructor(groups: Groups, clock: Clock) {
    this.groups = groups;
    this.#clock = clock;
  }

  /** The range that has the key. @throws {ShardingError} `unavailable`: nobody serves it before `atMs`. */
  async find(key: Key, atMs: number): Promise<OwnedRange> {
    for (;;) {
      const known = this.known(key);
      if (known) return known;
      const said = await this.#ask(key);
      if (this.known(key)) continue;
      await this.#end(said);
      if (this.#clock.now() >= atMs) {
        throw new ShardingError("unavailable", "no group serves the key now");
      }
      await pause(this.#clock, RETRY_MS, []);
    }
  }

  /** Forgets a range that may be old, and asks whose it is: once for all who find that out together. */
  async renew(old: OwnedRange): Promise<void> {
    if (this.#ranges.includes(old)) {
      this.#ranges = this.#ranges.filter((range) => range !== old);
      this.#renewed.set(old, this.#ask(old.start));
    }
    await this.#renewed.get(old);
  }

  /** The range that has the key, if it was found before. */
  known(key: Key): OwnedRange | undefined {
    let [from, to] = [0, this.#ranges.length];
    while (from < to) {
      const middle = (from + to) >> 1;
      if (this.#ranges[middle]!.start <= key) from = middle + 1;
      else to = middle;
    }
    const range = this.#ranges[from - 1];
    return range && isWithin(key, range.start, range.end) ? range : undefined;
  }

  #learn({ group, start, end, record, revision }: Answer): void {
    // Shorter than to compare what it says, and as good: it has said it since.
    const guard = modRevision(ownershipKey(start), "=", revision);
    const learned: OwnedRange = { group, start, end, record, guard };
    const others = this.#ranges.filter((range) => areApart(range, learned));
    const at = others.findIndex((range) => range.start > start);
    others.splice(at < 0 ? others.length : at, 0, learned);
    this.#ranges = others;
  }

  /** Learns who serves the key, and waits for no other group then. If none does: what those say that can be reached. */
  #ask(key: Key): Promise<readonly Answer[]> {
    return new Promise((resolve, reject) => {
      const answers = Object.entries(this.groups).map(async ([group, kv]) => {
        const found = await kv.range(ownershipsUpTo(key), LAST_KEY).catch(() => undefined);
        const said = found?.kvs[0] && { ...saidIn(found.kvs[0]), group };
        if (!said || !isWithin(key, said.start, said.end)) return [];
        if (said.state === "serving") {
          this.#learn(said);
          resolve([said]);
        }
        return [said];
      });
      Promise.all(answers).then((said) => resolve(said.flat()), reject);
    });
  }

  /** Goes on where a move has ended in the middle. */
  async #end(said: readonly Answer[]): Promise<void> {
    for (const { state, group, start, end, record, id, to } of said) {
      const own = { group: groupOf(this.groups, group), clock: this.#clock };
      if (state === "moved" && to !== undefined) {
        await activate({ group: groupOf(this.groups, to), clock: this.#clock }, start, end, id);
      } else if (state === "frozen") {
        const sinceMs = this.#frozen.get(record) ?? this.#clock.now();
        this.#frozen.set(record, sinceMs);
        if (this.#clock.now() - sinceMs < FROZEN_MS) continue;
        this.#frozen.delete(record);
        await swap(own, start, [record, { state: "serving", end, id: timeOrderedId() }]);
      }
    }
  }
}

/** Once the one group has said that the range moved: has the other serve it. */
export async function activate(target: Place, start: Key, end: Key, move: string): Promise<void> {
  await swap(target, start, [
    { state: "importing", end, id: move },
    { state: "serving", end, id: move },
  ]);
}
