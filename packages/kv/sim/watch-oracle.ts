import type { Entry } from "../src/history/entry.ts";
import type { KeyRange, WatchEvent } from "../src/index.ts";
import { isInRange, toByteString } from "../src/byte-string.ts";

interface Watched extends KeyRange {
  readonly noPuts?: boolean;
  readonly noDeletes?: boolean;
}

/** The events that a watch delivered for a range of revisions. */
interface Delivered {
  readonly from: number;
  readonly upTo: number;
  readonly events: readonly WatchEvent[];
}

/** Records the writes of every revision, and checks watches, caches and backups against them. */
export class WatchOracle {
  readonly #entries = new Map<number, readonly Entry[]>();
  readonly #byKey = new Map<string, Entry[]>();
  #revision = 1;

  /** The latest revision that any replica has applied. */
  get revision(): number {
    return this.#revision;
  }

  wrote(revision: number, entries: readonly Entry[]): void {
    if (this.#entries.has(revision)) return;
    this.#entries.set(revision, entries);
    this.#revision = Math.max(this.#revision, revision);
    for (const entry of entries) {
      const versions = this.#byKey.get(entry.key) ?? [];
      this.#byKey.set(entry.key, [...versions, entry]);
    }
  }

  /** @throws If the delivered events differ from the writes. */
  check(name: string, watched: Watched, { from, upTo, events }: Delivered): void {
    const expected: string[] = [];
    const key = toByteString(watched.key);
    const rangeEnd = toByteString(watched.rangeEnd);
    for (let revision = from; revision <= upTo; revision++) {
      for (const entry of this.#entries.get(revision) ?? []) {
        const isWanted = entry.version === 0 ? !watched.noDeletes : !watched.noPuts;
        if (isWanted && isInRange(entry.key, key, rangeEnd)) expected.push(formatEntry(entry));
      }
    }
    const received = events.map(({ kv }) => formatEntry({ ...kv, ...textOf(kv) }));
    if (expected.join() !== received.join()) {
      const range = `revisions ${from} to ${upTo}`;
      throw new Error(
        `for ${range}, ${name} received\n${received.join()}\ninstead of\n${expected.join()}`,
      );
    }
    for (const event of events) this.#checkPrevKv(name, event);
  }

  /** @throws If `found` differs from the entries under `prefix` at `revision`, in key order. */
  checkState(name: string, revision: number, found: readonly Entry[], prefix: string = ""): void {
    const expected = [...this.#byKey.values()]
      .map((versions) => versions.findLast(({ modRevision }) => modRevision <= revision))
      .filter((entry) => entry !== undefined && entry.version > 0 && entry.key.startsWith(prefix))
      .toSorted((a, b) => (a!.key < b!.key ? -1 : 1))
      .map((entry) => formatEntry(entry!));
    const has = found.map(formatEntry);
    if (has.join() === expected.join()) return;
    throw new Error(
      `at revision ${revision}, ${name} has\n${has.join()}\nand not\n${expected.join()}`,
    );
  }

  #checkPrevKv(name: string, { kv, prevKv }: WatchEvent): void {
    if (!prevKv) return;
    const versions = this.#byKey.get(textOf(kv).key) ?? [];
    const before = versions.findLast(({ modRevision }) => modRevision < kv.modRevision);
    const received = formatEntry({ ...prevKv, ...textOf(prevKv) });
    if (before && formatEntry(before) === received) return;
    throw new Error(`at revision ${kv.modRevision}, ${name} received the wrong prevKv ${received}`);
  }
}

export function textOf({ key, value }: WatchEvent["kv"]): Pick<Entry, "key" | "value"> {
  return { key: toByteString(key), value: toByteString(value) };
}

function formatEntry({ key, value, modRevision, version, lease }: Entry): string {
  return `${key}=${value}@${modRevision}(${version},${lease})`;
}
