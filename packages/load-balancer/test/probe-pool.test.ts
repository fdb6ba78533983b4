import * as fc from "fast-check";
import { expect, it } from "vitest";
import { ProbePool } from "../src/core/probe-pool.ts";

const SIZE = 5;
const MAX_AGE_MS = 10;
const SLOTS = 6;

interface Entry {
  readonly slot: number;
  readonly atMs: number;
  readonly latencyMs: number;
  inFlight: number;
  uses: number;
}

/** A reference implementation: an array, oldest first, that is sorted for every query. */
class NaivePool {
  entries: Entry[] = [];

  add(slot: number, atMs: number, inFlight: number, latencyMs: number): void {
    this.entries.push({ slot, atMs, inFlight, latencyMs, uses: 0 });
    if (this.entries.length > SIZE) this.entries.shift();
  }

  choose(hotAbove: number, isCandidate: Uint8Array): Entry | undefined {
    if (this.entries.length < 2) return undefined;
    const ranked = this.entries
      .filter(({ slot }) => isCandidate[slot] === 1)
      .map((entry) => {
        const cold = entry.inFlight <= hotAbove;
        return { entry, cold, cost: cold ? entry.latencyMs : entry.inFlight };
      });
    // The sort is stable, so the oldest wins a tie.
    return ranked.sort((a, b) => Number(b.cold) - Number(a.cold) || a.cost - b.cost)[0]?.entry;
  }

  use(entry: Entry, maxUses: number): void {
    entry.inFlight++;
    if (++entry.uses >= maxUses) this.#remove(entry);
  }

  removeOne(oldest: boolean, hotAbove: number): void {
    const badness = ({ inFlight, latencyMs }: Entry): number =>
      inFlight > hotAbove ? 1e6 + inFlight : latencyMs;
    const [worst] = this.entries.toSorted((a, b) => badness(b) - badness(a));
    this.#remove(oldest ? this.entries[0] : worst);
  }

  #remove(gone: Entry | undefined): void {
    this.entries = this.entries.filter((entry) => entry !== gone);
  }
}

const small = fc.integer({ min: 0, max: 4 });
const slots = fc.integer({ min: 0, max: SLOTS - 1 });
const operation = fc.oneof(
  fc.record({ kind: fc.constant("add" as const), slot: slots, inFlight: small, latencyMs: small }),
  fc.record({ kind: fc.constant("wait" as const), ms: small }),
  fc.record({ kind: fc.constant("forget" as const), slot: slots }),
  fc.record({ kind: fc.constant("remove" as const), oldest: fc.boolean(), hotAbove: small }),
  fc.record({
    kind: fc.constant("use" as const),
    hotAbove: small,
    excluded: slots,
    maxUses: fc.integer({ min: 1, max: 3 }),
  }),
);

it("the pool picks, expires and evicts the same responses as a sorted array", async () => {
  await fc.assert(
    fc.property(fc.array(operation, { maxLength: 60 }), (operations) => {
      const pool = new ProbePool(SIZE, MAX_AGE_MS);
      const naive = new NaivePool();
      const everyone = new Uint8Array(SLOTS).fill(1);
      let nowMs = 0;
      for (const step of operations) {
        if (step.kind === "add") {
          pool.add(step.slot, nowMs, step.inFlight, step.latencyMs + 1);
          naive.add(step.slot, nowMs, step.inFlight, step.latencyMs + 1);
        } else if (step.kind === "wait") {
          nowMs += step.ms;
          pool.expire(nowMs);
          naive.entries = naive.entries.filter(({ atMs }) => nowMs - atMs <= MAX_AGE_MS);
        } else if (step.kind === "forget") {
          pool.removeSlot(step.slot);
          naive.entries = naive.entries.filter(({ slot }) => slot !== step.slot);
        } else if (step.kind === "remove") {
          pool.setCriteria(step.hotAbove, everyone);
          if (step.oldest) pool.removeOldest();
          else pool.removeWorst();
          naive.removeOne(step.oldest, step.hotAbove);
        } else {
          const isCandidate = new Uint8Array(SLOTS).fill(1);
          isCandidate[step.excluded] = 0;
          pool.setCriteria(step.hotAbove, isCandidate);
          const expected = naive.choose(step.hotAbove, isCandidate);
          expect(pool.use(step.maxUses)).toBe(expected?.slot ?? -1);
          if (expected !== undefined) naive.use(expected, step.maxUses);
        }
        expect(pool.size).toBe(naive.entries.length);
      }
    }),
    { numRuns: 500 },
  );
});
