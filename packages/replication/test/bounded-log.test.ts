import { integerBetween, pick, seededRandom } from "@quorate/runtime";
import { expect, it } from "vitest";
import { BoundedLog } from "../src/core/bounded-log.ts";
import { Entries } from "../src/core/entries.ts";
import { createEntry, type Entry, type LogPosition, payloadOf } from "../src/core/entry.ts";

/** Makes the protected methods public. */
class OpenLog extends BoundedLog {
  override push = super.push.bind(this);
  override set = super.set.bind(this);
  override cutAfter = super.cutAfter.bind(this);
  override cutUpTo = super.cutUpTo.bind(this);
  override inMemory = super.inMemory.bind(this);
}

/** The same log, with one array element per position. */
class NaiveLog {
  base: LogPosition = { index: 0, term: 0 };
  entries: (Entry | undefined)[] = [];
  firstInMemory = 1;

  get lastIndex(): number {
    return this.base.index + this.entries.length;
  }

  at(index: number): Entry | undefined {
    return this.entries[index - this.base.index - 1];
  }

  sizeOf(from: number, to: number): number {
    let bytes = 0;
    for (let index = from; index <= to; index++) bytes += this.at(index)?.record.length ?? 0;
    return bytes;
  }

  keepInMemory(maxBytes: number, upTo: number): void {
    const bytes = (): number => this.sizeOf(this.firstInMemory, this.lastIndex);
    if (bytes() <= 1.25 * maxBytes) return;
    while (this.firstInMemory <= upTo && bytes() > maxBytes) this.firstInMemory++;
  }
}

function textOf(entry: Entry | undefined): string | undefined {
  return entry && `${entry.term} ${entry.kind} ${Buffer.from(entry.record).toString("latin1")}`;
}

it.each([1, 2, 3, 4, 5, 6])(
  "matches an array of entries through random changes, seed %i",
  (seed) => {
    const random = seededRandom(seed);
    const between = (min: number, max: number): number => integerBetween(random, min, max);
    const [log, naive] = [new OpenLog(), new NaiveLog()];
    const randomEntry = (): Entry => {
      const payload = new Uint8Array(between(0, pick(random, [5, 5, 5, 300, 6_000])));
      return createEntry(
        pick(random, [1, 1, 1, 2 ** 40]),
        "command",
        payload.fill(between(0, 255)),
      );
    };
    const push = (): void => {
      const entry = randomEntry();
      const payload = payloadOf(entry);
      log.push(entry.term, entry.kind, payload.subarray(2), payload.subarray(0, 2));
      naive.entries.push(entry);
    };
    const set = (): void => {
      const first = between(
        Math.max(naive.firstInMemory, naive.lastIndex - 8),
        naive.lastIndex + 3,
      );
      const entries = Array.from({ length: between(1, 6) }, randomEntry);
      log.set(first, Entries.of(entries.slice(0, 2)).concat(Entries.of(entries.slice(2))));
      for (const [at, entry] of entries.entries()) {
        naive.entries[first + at - naive.base.index - 1] = entry;
      }
    };
    const cutAfter = (): void => {
      const index = between(Math.max(naive.base.index, naive.lastIndex - 6), naive.lastIndex);
      log.cutAfter(index);
      naive.entries.length = index - naive.base.index;
      naive.firstInMemory = Math.min(naive.firstInMemory, index + 1);
    };
    const cutUpTo = (): void => {
      const count = between(0, 12);
      naive.base = { index: naive.base.index + count, term: 7 };
      naive.entries.splice(0, count);
      naive.firstInMemory = Math.max(naive.firstInMemory, naive.base.index + 1);
      log.cutUpTo(naive.base);
    };
    const evict = (): void => {
      const maxBytes = pick(random, [0, 30, 3_000]);
      const upTo = between(naive.base.index, naive.lastIndex);
      for (const each of [log, naive]) each.keepInMemory(maxBytes, upTo);
    };
    const taken: { entries: Entries; texts: unknown[] }[] = [];

    for (let step = 0; step < 500; step++) {
      pick(random, [push, push, push, push, set, set, set, cutAfter, cutUpTo, evict])();
      const { base, lastIndex, firstInMemory } = naive;
      expect([log.lastIndex, log.firstInMemory]).toEqual([lastIndex, firstInMemory]);
      if (lastIndex === base.index) continue;
      const from = between(base.index + 1, lastIndex);
      const to = between(from, lastIndex);
      const entry = from < firstInMemory ? undefined : naive.at(from);
      expect(log.termAt(from)).toBe(naive.at(from)?.term ?? 0);
      expect([textOf(log.entryAt(from)), log.kindAt(from)]).toEqual([textOf(entry), entry?.kind]);
      expect(log.sizeOf(from, to)).toBe(naive.sizeOf(from, to));
      const maxBytes = naive.sizeOf(from, between(from, to)) - between(0, 1);
      let reach = from;
      while (reach < to && naive.sizeOf(from, reach + 1) <= maxBytes) reach++;
      expect(log.reachWithin(from, to, maxBytes)).toBe(reach);
      const texts = [];
      for (let index = Math.max(from, firstInMemory); index <= to && naive.at(index); index++) {
        texts.push(textOf(naive.at(index)));
      }
      taken.push({ entries: log.inMemory(from, to), texts });
    }
    // Messages and writes in flight refer to these, so no later change may affect them.
    for (const { entries, texts } of taken) expect(Array.from(entries, textOf)).toEqual(texts);
  },
);

function retainedBytes(log: OpenLog): number {
  const { runs } = log.inMemory(1, log.lastIndex);
  const buffers = new Set(runs.map(({ bytes }) => bytes.buffer));
  return buffers.values().reduce((sum, { byteLength }) => sum + byteLength, 0);
}

it.each([
  [100, 256],
  [10_000, 10_004],
  [40_000, 50_000],
])("an entry of %i bytes retains %i of a received buffer of 50,000", (size, retained) => {
  const { bytes } = Entries.of([createEntry(1, "command", new Uint8Array(size - 7))]).runs[0]!;
  const received = new Uint8Array(50_000).subarray(12, 12 + bytes.length);
  received.set(bytes);
  const log = new OpenLog();
  log.set(1, new Entries([{ bytes: received, count: 1 }]));
  expect(retainedBytes(log)).toBe(retained);
});

it("the spare entries of an idle log retain no large buffer", () => {
  const payload = new Uint8Array(250);
  const [leader, follower] = [new OpenLog(), new OpenLog()];
  for (let count = 0; count < 4_000; count++) leader.push(1, "command", payload);
  follower.set(1, Entries.of([...leader.inMemory(1, 4_000)]));
  for (const log of [leader, follower]) {
    log.keepInMemory(64 * 1_024, 4_000);
    expect(retainedBytes(log)).toBeLessThanOrEqual(128 * 1_024);
  }
});
