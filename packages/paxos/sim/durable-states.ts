import type { Write } from "../src/core/persistence.ts";
import { isSameBallot } from "../src/core/ballot.ts";
import type { KeyState, RegisterRecord } from "../src/register/core/register-record.ts";
import type { RegisterStorage } from "../src/register/index.ts";

/** The states that one disk must contain. */
class Expected {
  /** The last durable state of each key. An absent key has no state. */
  readonly durable = new Map<string, KeyState>();
  /** Writes in flight, oldest first. A crash may keep or lose each of them. */
  pending: Write<RegisterRecord>[] = [];
}

/**
 * Records what each storage reported as durable, and verifies it after every restart: promises and
 * acceptances must survive, and removed keys must stay removed. Client histories rarely reveal that
 * a single acceptor lost state.
 */
export class DurableStates {
  readonly #byDisk = new Map<string, Expected>();

  /** Records that a disk was wiped. */
  lost(disk: string): void {
    this.#byDisk.delete(disk);
  }

  /** Throws if a freshly loaded storage is missing durable state. */
  async check(disk: string, storage: RegisterStorage): Promise<void> {
    const expected = this.#byDisk.get(disk);
    if (!expected) return;
    const { durable, pending } = expected;
    const records = pending.flatMap((write) => write.records);
    if (records.some(({ kind }) => kind === "reset")) return this.lost(disk);
    for (const [key, state] of durable) {
      const later = records.flatMap((record) =>
        record.kind === "key" && record.key === key ? [record.state] : [],
      );
      const found = await storage.read(key);
      if (![state, ...later].some((each) => isSame(each, found))) {
        throw new Error(`${disk} lost the state of ${key}: ${show(state)}, now ${show(found)}`);
      }
      durable.set(key, found);
    }
    expected.pending = [];
  }

  started(disk: string, write: Write<RegisterRecord>): void {
    this.#of(disk).pending.push(write);
  }

  done(disk: string, write: Write<RegisterRecord>): void {
    const expected = this.#of(disk);
    // The restarted process has already verified this write, and may have written more since.
    if (!expected.pending.includes(write)) return;
    expected.pending = expected.pending.filter((each) => each !== write);
    for (const record of write.records) {
      if (record.kind === "reset") expected.durable.clear();
      if (record.kind === "key") expected.durable.set(record.key, record.state);
    }
  }

  #of(disk: string): Expected {
    const known = this.#byDisk.get(disk) ?? new Expected();
    this.#byDisk.set(disk, known);
    return known;
  }
}

function isSame(a: KeyState, b: KeyState): boolean {
  if (!a || !b) return a === b;
  const mine = a.accepted?.ballot;
  const other = b.accepted?.ballot;
  const isAccepted = mine && other ? isSameBallot(mine, other) : mine === other;
  return isAccepted && isSameBallot(a.promised, b.promised);
}

function show(state: KeyState): string {
  return JSON.stringify({ promised: state?.promised, accepted: state?.accepted?.ballot });
}
