import { Entries, type Run } from "@quorate/replication/internal";

/** A write-ahead log in memory, whose changes become durable one record at a time, on request. */
export class RecordLog {
  readonly recovery = { segments: 1 };
  logId = 2;
  firstIndex: number;
  lastIndex: number;
  /** While false, every change is durable immediately. */
  isHeld = false;
  #first: number;
  #records: Uint8Array[];
  readonly #calls: { readonly changes: (() => unknown)[]; readonly resolve: () => void }[] = [];

  constructor(first: number = 1, records: Uint8Array[] = []) {
    this.#first = first;
    this.#records = records;
    this.firstIndex = first;
    this.lastIndex = first + records.length - 1;
  }

  /** Returns the log that a crash would leave now. */
  crashed(): RecordLog {
    return new RecordLog(this.#first, [...this.#records]);
  }

  /** Makes the oldest change durable. Returns false if none is pending. */
  advance(): boolean {
    const [call] = this.#calls;
    call?.changes.shift()?.();
    if (call?.changes.length === 0) this.#calls.shift()!.resolve();
    return call !== undefined;
  }

  async append(records: readonly Uint8Array[]): Promise<number> {
    const last = (this.lastIndex += records.length);
    await this.#enqueue(...records.map((record) => () => this.#records.push(record)));
    return last;
  }

  appendPacked(runs: readonly Run[]): Promise<number> {
    return this.append(Array.from(new Entries(runs), ({ record }) => record));
  }

  async truncateAfter(index: number): Promise<void> {
    requireWithin(index, this.firstIndex - 1, this.lastIndex);
    this.lastIndex = index;
    await this.#enqueue(() => this.#records.splice(index + 1 - this.#first));
  }

  async dropBefore(index: number): Promise<void> {
    requireWithin(index, -Infinity, this.lastIndex + 1);
    if (index <= this.firstIndex) return;
    this.firstIndex = index;
    await this.#enqueue(() => (this.#first += this.#records.splice(0, index - this.#first).length));
  }

  async reset(nextIndex: number): Promise<void> {
    this.firstIndex = nextIndex;
    this.lastIndex = nextIndex - 1;
    await this.#enqueue(() => {
      this.#first = nextIndex;
      this.#records = [];
    });
  }

  read(from: number): { readonly index: number; readonly record: Uint8Array }[] {
    if (from < this.firstIndex) return [];
    return this.#records
      .slice(from - this.#first)
      .map((record, at) => ({ index: from + at, record }));
  }

  async close(): Promise<void> {}

  #enqueue(...changes: (() => unknown)[]): Promise<void> {
    return new Promise((resolve) => {
      this.#calls.push({ changes, resolve });
      if (!this.isHeld) while (this.advance());
    });
  }
}

function requireWithin(index: number, min: number, max: number): void {
  if (index < min || index > max) throw new Error(`record ${index} is not within ${min} to ${max}`);
}
