import type { Random } from "../random.ts";
import { SparseContent } from "./sparse-content.ts";

export interface Write {
  readonly kind: "write";
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** A change to a file that is not yet durable. */
export type Change = Write | { readonly kind: "truncate"; readonly size: number };

/** The unit of atomic writes. A torn write persists some sectors and not others. */
export const SECTOR_BYTES = 512;

/** The effect of a power loss on an unsynced change. A truncation cannot tear, and survives instead. */
export type CrashOutcome = "survived" | "vanished" | "torn";

/** Picks the outcome of a change from `roll`, a random number in [0, 1). */
export type OutcomeRule = (roll: number, change: Change) => CrashOutcome;

interface Pending {
  readonly number: number;
  readonly change: Change;
}

/** A file's content, both as programs see it and as it would be after a power loss. */
export class DiskFile {
  readonly #visible = new SparseContent();
  readonly #durable = new SparseContent();
  /** Changes submitted but not completed. A power loss treats them like unsynced changes. */
  readonly #inFlight = new Set<Change>();
  #pending: Pending[] = [];
  #changes = 0;

  get size(): number {
    return this.#visible.size;
  }

  get usedBytes(): number {
    return this.#visible.usedBytes;
  }

  /** The number of changes applied so far. A `sync` that starts now covers these. */
  get changes(): number {
    return this.#changes;
  }

  read(into: Uint8Array, position: number): number {
    return this.#visible.read(into, position);
  }

  /** Applies a write, which is not durable yet. */
  write(bytes: Uint8Array, position: number): void {
    this.apply({ kind: "write", position, bytes });
  }

  /** Applies a truncation, which is not durable yet. */
  truncate(size: number): void {
    this.apply({ kind: "truncate", size });
  }

  /** Registers a submitted change. It ends with `apply`, `abandon` or a crash. */
  begin(change: Change): void {
    this.#inFlight.add(change);
  }

  abandon(change: Change): void {
    this.#inFlight.delete(change);
  }

  apply(change: Change): void {
    this.#inFlight.delete(change);
    applyTo(this.#visible, change);
    this.#pending.push({ number: this.#changes++, change: copied(change) });
  }

  /** Makes the first `changes` changes durable, and by default all. */
  sync(changes: number = this.#changes): void {
    for (const { number, change } of this.#pending) {
      if (number < changes) applyTo(this.#durable, change);
    }
    this.#pending = this.#pending.filter(({ number }) => number >= changes);
  }

  /** Models a failed sync: unsynced changes stay readable, but no later sync persists them. */
  dropPending(): void {
    this.#pending = [];
  }

  /** Applies a write that is durable at once. */
  applyDurably(change: Write): void {
    this.#inFlight.delete(change);
    this.#visible.write(change.bytes, change.position);
    this.#changes++;
    this.syncWrite(change.bytes, change.position);
  }

  /** Makes one applied write durable. Earlier unsynced writes stay pending only outside its range. */
  syncWrite(bytes: Uint8Array, position: number): void {
    const pending = this.#pending;
    this.#pending = [];
    for (const { number, change: earlier } of pending) {
      // A journaling file system persists size changes in order.
      if (earlier.kind === "truncate") this.#truncateDurably(earlier.size);
      else {
        for (const part of outside(earlier, position, position + bytes.length)) {
          this.#pending.push({ number, change: part });
        }
      }
    }
    this.#durable.write(bytes, position);
  }

  /**
   * Models a power loss: each unsynced change survives, vanishes or tears. Without `random`, all
   * vanish. Returns the number of changes with each outcome.
   */
  crash(random: Random | undefined, rule: OutcomeRule): Record<CrashOutcome, number> {
    const outcomes = { survived: 0, vanished: 0, torn: 0 };
    const pending = [...this.#pending.map(({ change }) => change), ...this.#inFlight];
    for (const change of pending)
      outcomes[random ? this.#applyAtCrash(change, random, rule) : "vanished"]++;
    this.#pending = [];
    this.#inFlight.clear();
    this.#visible.copyFrom(this.#durable);
    return outcomes;
  }

  /** Models a killed process: each change in flight is applied completely or not at all. */
  kill(random: Random): void {
    for (const change of Array.from(this.#inFlight)) {
      if (random.next() < 0.5) this.apply(change);
    }
    this.#inFlight.clear();
  }

  /** Flips bit `bit` (0 to 7) of the byte at `position`, if it exists. The corruption is durable. */
  flipBit(position: number, bit: number): void {
    this.#visible.flipBit(position, bit);
    this.#durable.flipBit(position, bit);
  }

  /** Applies a durable write at the wrong position. */
  misdirect(bytes: Uint8Array, position: number): void {
    this.#visible.write(bytes, position);
    this.#durable.write(bytes, position);
  }

  /** Also shortens pending writes, so that a later sync does not restore the removed bytes. */
  #truncateDurably(size: number): void {
    this.#durable.truncate(size);
    this.#pending = this.#pending.flatMap(({ number, change }) => {
      const parts = change.kind === "write" ? outside(change, size, Infinity) : [];
      return parts.map((part) => ({ number, change: part }));
    });
  }

  #applyAtCrash(change: Change, random: Random, rule: OutcomeRule): CrashOutcome {
    const outcome = rule(random.next(), change);
    if (outcome === "vanished") return "vanished";
    if (outcome === "survived" || change.kind === "truncate") {
      applyTo(this.#durable, change);
      return "survived";
    }
    for (const { position, bytes } of sectorsOf(change)) {
      if (random.next() < 0.5) this.#durable.write(bytes, position);
    }
    return "torn";
  }
}

/** Splits a write at sector boundaries. */
export function* sectorsOf({ position, bytes }: Write): Generator<Write> {
  for (let at = 0; at < bytes.length;) {
    const end = Math.min(bytes.length, at + SECTOR_BYTES - ((position + at) % SECTOR_BYTES));
    yield { kind: "write", position: position + at, bytes: bytes.subarray(at, end) };
    at = end;
  }
}

function applyTo(content: SparseContent, change: Change): void {
  if (change.kind === "truncate") content.truncate(change.size);
  else content.write(change.bytes, change.position);
}

function copied(change: Change): Change {
  return change.kind === "truncate" ? change : { ...change, bytes: new Uint8Array(change.bytes) };
}

/** The parts of `write` that lie outside the range from `start` to `end`. */
function outside(write: Write, start: number, end: number): Write[] {
  const { position, bytes } = write;
  const before = bytes.subarray(0, Math.max(0, start - position));
  const after = bytes.subarray(Math.max(0, end - position));
  return [
    { ...write, bytes: before },
    { ...write, position: Math.max(position, end), bytes: after },
  ].filter((part) => part.bytes.length > 0);
}
